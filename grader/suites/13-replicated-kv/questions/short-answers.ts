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
        `Committed commands, as of the sending of the ReadIndex, or of the moment when the leader received it. Half a
          point for either of those moments.`,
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
            `A majority's confirmation that is delayed, a new leader that completes a write, and a get that begins
              after that and shares the old confirmation. Half a point for saying that a confirmation proves only that
              the server led when it sent the ReadIndex.`,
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
              gets because a majority confirms that it leads. Half a point for a new leader whose store is behind its
              log.`,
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
          mark: `The read index covers the writes from before the get, and any others are concurrent with it. Half a
            point for saying that the read index covers every write that was acknowledged before the get began.`,
        },
      ],
    );
  },
};

const sessions: ShortAnswerTemplate = {
  name: "13.3/sessions",
  points: 2,
  make({ shared, random, nodes: [a, b], people: [ann, bob] }) {
    const seq = random.between(5, 60);
    const { flaw, run, mark } = shared.pick([
      {
        flaw: `a compare-and-swap that fails isn't recorded in its client's session`,
        run: `${bob} holds x. ${ann}'s request ${seq}, a compare-and-swap of x from null, fails, and ${ann} is told so.
          ${bob} deletes x. A delayed duplicate of request ${seq} then commits. Its seq is above the one in the session,
          so it is executed, and ${ann} holds x after being told otherwise.`,
        mark: `The key changes, a duplicate then commits and succeeds, and the reply that the client accepts is the failure.
          Half a point for a duplicate that is executed because the session's seq is still lower, if the run shows no
          harm, as when the first reply is lost.`,
      },
      {
        flaw: `a Restore replaces the keys and values, and leaves everything else as it is`,
        run: `${b} is down while ${ann}'s request ${seq} puts x = 1, and ${bob} then puts x = 2. ${b} catches up from a
          snapshot, and a delayed duplicate of request ${seq} commits. ${a} skips it, but ${b} executes it, so x is 2 on
          ${a} and 1 on ${b}.`,
        mark: `A duplicate commits after the snapshot. The other stores skip it, the restored one executes it, and their data
          or results differ. Half a point for one entry that the other stores skip and the restored one executes, if the
          run shows no difference.`,
      },
    ]);
    return {
      setting: `The key-value store of chapter 13 runs on servers that include ${a} and ${b}. Its clients are ${ann}, whose
        next request has seq ${seq}, and ${bob}. In this version, ${flaw}.`,
      tasks: [
        {
          ask: `In the course's design, what does a client session hold, and where does it live? At which point between a
            request and its reply is it consulted?`,
          answer: `It holds the client's latest seq and its result, and is part of the state machine on every server. A
            duplicate goes into the log like any other request, and each store consults the session when it applies the
            committed command.`,
          marks: [
            `The latest seq and its result, as part of the replicated state machine, and a check when the command is
              applied. Half a point for saying that every server checks when it applies the command.`,
          ],
        },
        {
          ask: `Give a run in which this version does harm, although its log is correct.`,
          answer: run,
          marks: [mark],
        },
      ],
      mistakes: `A table that the leader consults before it proposes. Expecting the log to deduplicate requests: it delivers
        each entry once, but one request can become two entries.`,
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
          marks: [
            `The right choice, and a reason against each of the other two. Half a point for identifying all three ways:
              the log, ReadIndex and a lease.`,
          ],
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
            `Both a majority that rules out another leader, and a store that has caught up, for the student's own
              choice. Half a point for the store that has caught up, or for exactly what the majority shows: that it
              accepted the term after the get arrived, or that it won't vote until the lease ends.`,
          ],
        },
      ],
      mistakes: `Thinking that a lease needs clocks that show the same time. Reading from the leader's memory with no
        check.`,
    };
  },
};

export const templates = [readIndex, sessions, chooseReads];
