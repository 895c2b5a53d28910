import type { Random } from "#lib/random";
import type { Call, Exercise, Trip } from "#protocol/09-consistency-models";
import type { QuestionTemplate } from "../../course/question.ts";
import { shows, waitsFor } from "./questions/runs.ts";

function someCalls(random: Random): Call[] {
  let value = "null";
  return Array.from({ length: random.between(3, 4) }, (_, i): Call => {
    const from = 10 * i + random.int(10);
    const isWrite = i === 0 || random.chance(0.35);
    const old = value;
    if (isWrite) value = "abcd"[i] as string;
    const read = random.chance(0.35) ? old : value;
    return {
      id: i + 1,
      write: isWrite ? value : null,
      read: isWrite || read === "null" ? null : read,
      from,
      to: from + random.between(5, 35),
    };
  });
}

/** Could one register have given these answers? */
const order: QuestionTemplate<Exercise> = {
  name: "09.4/order",
  make(work, { random }) {
    const calls = someCalls(random).map((call, i, all) => {
      const earlier = all.slice(0, i).flatMap(({ write }) => (write === null ? [] : [write]));
      return call.write !== null || random.chance(0.5) ? call : { ...call, read: random.pick(earlier) };
    });
    if (calls.filter(({ write }) => write !== null).length < 2 || calls.every(({ write }) => write !== null))
      return undefined;
    const found = work.orderOf(calls);
    return {
      setting: "These are the calls of some clients to a register, and when each began and ended.",
      run: calls.map(
        ({ id, write, read, from, to }) =>
          `${id}  ${(write === null ? `reads ${read}` : `writes ${write}`).padEnd(10)}${" ".repeat(from)}├${"─".repeat((to ?? from) - from - 1)}┤`,
      ),
      question: "Is this linearizable?",
      answer: found ? "yes" : "no",
      distractors: ["yes", "no"],
      next: [
        found
          ? `One order is ${found.join(", ")}.`
          : "In each order that keeps to the times, a read returns something else.",
      ],
      explanation:
        "Each call must have happened at one moment between its beginning and its end. Only calls that overlap may change places.",
    };
  },
};

/** Does a read meet the write? */
const stale: QuestionTemplate<Exercise> = {
  name: "09.5/stale",
  make(work, { random }) {
    const trips = Array.from(
      { length: 3 },
      (): Trip => ({
        write: random.between(1, 40),
        ack: random.between(1, 10),
        ask: random.between(1, 10),
        answer: random.between(1, 20),
      }),
    );
    const [w, r, afterMs] = [random.chance(0.75) ? 1 : 2, 1, random.pick([0, 5, 10, 20])];
    const staleCount = work.staleReads([trips], w, r, afterMs);
    const roundTrips = trips.map(({ ask, answer }) => ask + answer);
    const quickest = trips.flatMap((trip, i) =>
      roundTrips[i] === Math.min(...roundTrips) ? [{ id: `n${i + 1}`, ...trip }] : [],
    );
    const [first] = quickest;
    // Of two answers that arrive at the same moment, a reader can't know which one counts.
    if (!first || quickest.length > 1) return undefined;
    const acks = trips.map(({ write, ack }) => write + ack).sort((a, b) => a - b);
    const readMs = (acks[w - 1] ?? 0) + afterMs;
    return {
      setting: `A write goes to three replicas, and is acknowledged when ${w === 1 ? "one has" : "two have"} confirmed it. ${afterMs} ms later, a read asks all three, and takes the first answer.`,
      run: [
        "      the write arrives after   its confirmation takes   the read takes   the answer takes",
        ...trips.map(
          ({ write, ack, ask, answer }, i) =>
            `n${i + 1}    ${`${write} ms`.padStart(21)}${`${ack} ms`.padStart(25)}${`${ask} ms`.padStart(17)}${`${answer} ms`.padStart(19)}`,
        ),
      ],
      question: "Does the read get the new value?",
      answer: staleCount === 0 ? "yes" : "no",
      distractors: ["yes", "no"],
      next: [`The write is acknowledged after ${acks[w - 1]} ms, so the read begins after ${readMs} ms.`],
      explanation: `${first.id}'s answer comes back first. The write reaches ${first.id} after ${first.write} ms, and the read after ${readMs + first.ask} ms.`,
    };
  },
};

export const templates: readonly QuestionTemplate<Exercise>[] = [waitsFor, shows, order, stale];
