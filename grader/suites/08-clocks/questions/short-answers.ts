/* Questions for exams, with their model answers. No handout has this file. */

import { askWhichBreaks, type ShortAnswerTemplate } from "#quiz/short-answer.ts";

const happensBefore: ShortAnswerTemplate = {
  name: "08.1/happens-before",
  points: 1,
  make({ random, nodes }) {
    const [a, b] = random.shuffle(nodes);
    const [e, f] = random.shuffle([random.between(3, 9), random.between(20, 40)]) as [number, number];
    const [low, high] = e < f ? ["e", "f"] : ["f", "e"];
    return {
      setting: `The event e on ${a} has the Lamport timestamp ${e}, and the event f on ${b} has ${f}.`,
      tasks: [
        {
          ask: `Define "happens before". Which relations between e and f do these timestamps leave possible?`,
          answer: `One event happens before another if it is earlier on the same node, if it is the send of a message
            that the other receives, or if a chain of such steps leads from it to the other. Either ${low} happens
            before ${high}, or they are concurrent.`,
          marks: [
            `All three clauses of the definition, and exactly those two possibilities. Half a point for all three
              clauses.`,
          ],
        },
      ],
      mistakes: `A definition by the time of day. Concluding that ${low} happens before ${high}, which reverses the
        clock condition.`,
    };
  },
};

const causalPast: ShortAnswerTemplate = {
  name: "08.2/causal-past",
  points: 1,
  make({ random, nodes: [a, b, c] }) {
    const x = random.between(2, 4);
    const y = random.between(2, 4);
    const z = random.between(1, 3);
    const e = `{ ${a}: ${x + random.between(2, 4)}, ${b}: ${y}, ${c}: ${z} }`;
    const f = `{ ${a}: ${x}, ${b}: ${y + random.between(3, 5)}, ${c}: ${z + 2} }`;
    return {
      setting: `Three nodes have vector clocks. The event e on ${a} has the timestamp ${e}, and f on ${b} has ${f}.`,
      tasks: [
        {
          ask: `Say exactly what an entry of such a timestamp counts. How are e and f related, and how many events
            happen before e and also happen before f?`,
          answer: `It counts that node's events that are the stamped event or happen before it. Each vector is ahead in
            some entry, so e and f are concurrent. Their causal pasts share the lesser count of each node, which makes
            ${x} + ${y} + ${z} = ${x + y + z} events.`,
          marks: [
            `A node's events in the causal past, "concurrent", and ${x + y + z}. The count includes the event itself, but
              forgive its omission. Half a point for an entry that is defined by the causal past or by happens-before.`,
          ],
        },
      ],
      mistakes: `Counting messages, or all that a node has done so far. Ordering the events by the sums of their entries.`,
    };
  },
};

const chooseClock: ShortAnswerTemplate = {
  name: "08.2/choose-clock",
  points: 2,
  make({ shared, nodes: [a, b], people: [ann, bob] }) {
    const [need, choice, lamport] = shared.pick([
      [
        `When ${ann} and ${bob} edit a note at different replicas, the store must tell whether one had seen the other's
          edit, and keep both if not.`,
        `Version vectors, or vector clocks. One vector is less than another if and only if its event happens before the
          other's. They cost an entry per replica.`,
        `A smaller timestamp needn't be a cause. An edit with 2 and one with 3 look the same whether they are concurrent
          or not.`,
      ],
      [
        `If ${ann} commits at ${a} and then phones ${bob}, who commits at ${b}, the second commit must get the higher
          timestamp. The servers may not consult each other.`,
        `TrueTime with commit wait, which gives external consistency. It needs a known bound ε on each clock's error,
          and delays each commit by about 2ε.`,
        `No message carries the first timestamp to ${b}. If ${a} is at 40 and ${b} at 5, the later commit gets 6.`,
      ],
      [
        `An effect must get a higher timestamp than its cause, no write may wait, and ${ann} must be able to ask for the
          data as of about six o'clock.`,
        `A hybrid logical clock, which meets the clock condition and stays close to physical time. It can't detect
          concurrency, and needs a maximum offset so that one fast clock can't drag the rest ahead.`,
        `Its numbers count events, and say nothing about the time of day, so none of them corresponds to six o'clock.`,
      ],
    ] as const);
    return {
      setting: `The replicas ${a} and ${b} both accept writes, and their wall clocks disagree a little. ${need}`,
      tasks: [
        {
          ask: `Choose one of chapter 8's kinds of clock. State what it guarantees, and one cost or limitation.`,
          answer: choice,
          marks: [
            `The clock, its guarantee, and any real cost or limitation. Half a point for the clock's name together with
              its guarantee.`,
          ],
        },
        {
          ask: `State the clock condition, and explain why a Lamport clock, which meets it, won't do here.`,
          answer: `If a happens before b, then C(a) < C(b). ${lamport}`,
          marks: [
            `The implication in the right direction, and the reason. Half a point for the clock condition, in the right
              direction.`,
          ],
        },
      ],
      mistakes: `Wall clocks with NTP, which doesn't bound the skew. Stating the clock condition with "if and only if".`,
    };
  },
};

const commitWait: ShortAnswerTemplate = {
  name: "08.2/commit-wait",
  points: 3,
  make(draw) {
    const [a, b] = draw.nodes;
    const error = 5 * draw.random.between(2, 8);
    const start = `${a}'s clock is ${error} ms fast, and ${b}'s is ${error} ms slow. At true time 100, ${a}'s interval
      is [100, ${100 + 2 * error}].`;
    const common = {
      marks: [
        `Two clocks that are within ε of the true time, a T2 that starts after T1 is acknowledged, and a lower timestamp
          for T2 that follows from the intervals, in numbers or in terms of ε. Half a point for the right intervals on a
          fast clock and a slow one.`,
      ],
      followUp: {
        ask: `Name and define the guarantee that is at stake. Argue that the course's own rule provides it.`,
        answer: `External consistency: a transaction that starts after another has finished gets a higher timestamp.
          T1's server waits until earliest has passed its timestamp, so the true time has too. T2 later takes latest,
          which is at least the true time.`,
        marks: [
          `The guarantee's name and definition, and both comparisons with the true time. Accept linearizability or strict
            serializability as the name. Half a point for the name with the definition.`,
        ],
      },
      mistakes: `Transactions that overlap, which may get either order. A clock that is off by more than ε.`,
    };
    return askWhichBreaks(
      draw,
      `A database on ${a} and ${b} takes commit timestamps from TrueTime, with ε = ${error} ms.`,
      [
        {
          ...common,
          change: `A server takes earliest as the timestamp, and replies once earliest has passed the timestamp.`,
          run: [
            start,
            `T1 gets 100, and is acknowledged at 101.`,
            `At 105, T2 starts at ${b}, whose interval is [${105 - 2 * error}, 105], and gets ${105 - 2 * error}. That
              violates external consistency.`,
          ],
        },
        {
          ...common,
          change: `A server takes latest as the timestamp, and replies once the middle of its interval has passed the
            timestamp.`,
          run: [
            start,
            `T1 gets ${100 + 2 * error}, and is acknowledged at ${101 + error}.`,
            `At ${105 + error}, T2 starts at ${b}, whose latest is ${105 + error}, and gets that. That violates external
              consistency.`,
          ],
        },
      ],
      [
        {
          change: `A server takes the middle of its interval as the timestamp, and replies once earliest is more than ε
            past the timestamp.`,
          reason: `When T1 is acknowledged, the true time is more than ε past its timestamp. The middle of a later
            interval is at most ε behind the true time, so T2's timestamp is higher.`,
          mark: `Both bounds: on the true time at T1's reply, and on how far T2's timestamp can lag. Half a point for a T2
            whose timestamp is at most ε behind the true time.`,
        },
      ],
    );
  },
};

export const templates = [happensBefore, causalPast, chooseClock, commitWait];
