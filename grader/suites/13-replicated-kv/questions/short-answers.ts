/* Questions for exams, with their model answers. No handout has this file. */

import { askWhichBreaks, type ShortAnswerTemplate } from "#quiz/short-answer.ts";

const readIndex: ShortAnswerTemplate = {
  name: "13.4/read-index",
  points: 3,
  make(draw) {
    const [a, b, c] = draw.nodes;
    const [ann, bob] = draw.people;
    const i = draw.random.between(20, 90);
    const followUp = {
      ask: `Exactly what does the index in a ReadState cover, and as of which moment?`,
      answer: `It covers every command that was committed when the ReadIndex was sent. It says nothing about commands
        that were committed while the ReadState was on its way, or about what the store has applied.`,
      marks: [
        `Committed commands, as of the sending of the ReadIndex, or of the moment when the leader received it.`,
      ],
    };
    return askWhichBreaks(
      draw,
      `A key-value store on ${a}, ${b} and ${c} serves gets with ReadIndex. ${a} leads, and its log ends at ${i}.`,
      [
        {
          change: `A get that arrives while a ReadIndex is outstanding uses that one's ReadState.`,
          run: [
            `A get makes ${a} send a ReadIndex. ${c} acknowledges the heartbeat, but its message is slow.`,
            `${b} is elected with ${c}'s vote, and acknowledges ${ann}'s write of x.`,
            `${bob} then asks ${a} for x, and joins the outstanding ReadIndex.`,
            `${c}'s message arrives, and ${a} returns the old x. That violates linearizability.`,
          ],
          marks: [
            `A majority's confirmation that is delayed, a new leader that completes a write, and a get that begins after
              that and shares the old confirmation.`,
          ],
          followUp,
          mistakes: `Blaming the first get, which overlaps the write, and may return the old value.`,
        },
        {
          change: `A server answers a get from its store as soon as the get's ReadState arrives.`,
          run: [
            `${a} commits ${ann}'s write of x as entry ${i + 1}, acknowledges it, and crashes.`,
            `${b} is elected. Its log has the entry, but its store has applied only ${i}.`,
            `${bob} asks ${b} for x. A majority confirms that ${b} leads, and it returns the old x. That violates
              linearizability.`,
          ],
          marks: [
            `A new leader whose log has an acknowledged write that its store hasn't applied, and a ReadState that it
              gets because a majority confirms that it leads.`,
          ],
          followUp,
          mistakes: `Using a leader that was deposed before it asked, which gets no ReadState.`,
        },
      ],
      [
        {
          change: `A server that has the ReadState for a get goes on to serve it in the usual way, even if it learns in
            the meantime that another server has become the leader.`,
          reason: `The read index covers every write that was acknowledged before the get began, and the server waits
            until it has applied that. Any write that it lacks overlaps the get, which may therefore be ordered first.`,
          mark: `The read index covers the writes from before the get, and any others are concurrent with it.`,
        },
      ],
    );
  },
};

const sessions: ShortAnswerTemplate = {
  name: "13.3/sessions",
  points: 2,
  make({ shared, random, nodes: [a, b], people: [ann] }) {
    const seq = random.between(5, 60);
    const [flaw, run] = shared.pick([
      [
        `only the leader consults the client sessions, when a Request arrives`,
        `${a} commits ${ann}'s request ${seq}, and crashes without replying. The retry reaches ${b}, the new leader,
          before it has applied that entry, so ${b} proposes it again, and every store executes it twice.`,
      ],
      [
        `a Restore replaces the keys and values, and leaves everything else as it is`,
        `${b} is down while request ${seq} is applied, and catches up from a snapshot. A duplicate of the request then
          commits. ${a} skips it, but ${b} executes it, and the replicas diverge.`,
      ],
    ] as const);
    return {
      setting: `A key-value store uses state machine replication, on servers that include ${a} and ${b}. ${ann}'s next
        request has seq ${seq}. In this version, ${flaw}.`,
      tasks: [
        {
          ask: `In the course's design, what does a client session hold, where does it live, and what are the three
            cases when it is consulted?`,
          answer: `It holds the client's latest seq and its result, inside the state machine and its snapshots. When a
            command is applied, a higher seq is executed, an equal one gets the recorded result, and a lower one changes
            nothing.`,
          marks: [`A number and a result that are replicated state, and all three cases.`],
        },
        {
          ask: `Give a run that breaks this version, although its log is correct.`,
          answer: run,
          marks: [
            `A request that is in the log twice, and a store that executes it a second time because of this flaw.`,
          ],
        },
      ],
      mistakes: `Expecting the log to deduplicate requests. It delivers each entry once, but one request can become two
        entries.`,
    };
  },
};

const chooseReads: ShortAnswerTemplate = {
  name: "13.4/choose-reads",
  points: 2,
  make({ random }) {
    const tripMs = 10 * random.between(3, 9);
    const isLease = random.chance(0.5);
    const clocks = isLease
      ? "can be hours apart, but their rates are within 1% of each other"
      : "usually agree to a millisecond, but one sometimes stands still for a minute";
    return {
      setting: `A key-value store runs on Raft, and a round trip between its servers takes ${tripMs} ms. Gets must be
        linearizable, and must not write to disk. The leader must answer a get within
        ${isLease ? tripMs / 5 : 3 * tripMs} ms of receiving it. The servers' clocks ${clocks}.`,
      tasks: [
        {
          ask: `Chapter 13 has three ways to serve a linearizable get. Choose one, and say why each of the other two
            fails here.`,
          answer: isLease
            ? `A lease, which needs only a bound on the clocks' rates. ReadIndex takes a round trip, and a get that goes
              through the log takes a round trip and a disk write.`
            : `ReadIndex, which takes one round trip and uses no clock. A leader whose clock stands still would trust a
              lease that has expired, and a get that goes through the log writes to disk.`,
          marks: [`The right choice, and a reason against each of the other two.`],
        },
        {
          ask: `Say what the leader has to establish before it answers a get in your design, and why the answer is then
            fresh.`,
          answer: isLease
            ? `A majority has undertaken not to vote for a rival for a time that hasn't run out, allowing for drift, so
              no other leader can have committed anything. Its store must also have caught up with what is committed.`
            : `A majority still accepts its term, in a round that began after the get arrived, so no other leader had
              committed anything by then. Its store must also have applied the read index.`,
          marks: [
            `Both a majority that rules out another leader, and a store that has caught up, for the student's own choice.`,
          ],
        },
      ],
      mistakes: `Thinking that a lease needs clocks that show the same time. Reading from the leader's memory with no
        check.`,
    };
  },
};

export const templates = [readIndex, sessions, chooseReads];
