import type { QuestionTemplate } from "#engine/course/question.ts";
import { linearizable, type RegisterInput, register } from "#lib/check";
import { History, type LogRow } from "#lib/history";
import type { Random } from "#lib/random";
import type { Json } from "#lib/sim";
import type { Exercise } from "#protocol/07-cap";
import { findCase } from "#quiz/choices.ts";

/** A request that got its result. Times are in seconds. */
interface ServedRequest {
  readonly node: string;
  readonly type: "read" | "write";
  readonly value: number;
  readonly from: number;
  readonly to: number;
}

const healTime = 60;

/**
 * Draws a write on the larger side, and reads on both. The smaller side returns the old value during the partition, and
 * does so before the write returns, so only the other side's read can make that wrong.
 */
function drawRequests(random: Random): ServedRequest[] {
  const value = random.between(2, 9);
  const times = random.shuffle(Array.from({ length: 20 }, (_, i) => 10 + i));
  const drawRead = (node: string, result: number): ServedRequest => {
    const ends = times.splice(0, 2);
    return { node, type: "read", value: result, from: Math.min(...ends), to: Math.max(...ends) };
  };
  return [
    { node: "n3", type: "write", value, from: random.between(2, 9), to: random.between(30, 35) },
    drawRead("n4", value),
    drawRead("n1", 0),
    drawRead("n2", 0),
    { node: "n1", type: "read", value, from: random.between(36, 40), to: healTime + random.between(1, 9) },
  ];
}

function isLinearizable(requests: readonly ServedRequest[]): boolean {
  const rows = requests.map(
    ({ type, value, from, to }, i): LogRow<RegisterInput, Json> =>
      // The model's register starts as null.
      type === "write" ? [`c${i}`, { type, value }, from, to] : [`c${i}`, { type }, from, to, value || null],
  );
  return linearizable(History.of(rows).operations, register).ok === true;
}

/** Asks which of the theorem's properties a run violates, where their everyday senses would mislead. */
const properties: QuestionTemplate<Exercise> = {
  name: "07.1/properties",
  needsCourse: true,
  picksHardCases: true,
  make(_, { random }) {
    const isConsistent = random.chance(0.5);
    const requests = findCase(() => {
      const drawn = drawRequests(random);
      return isLinearizable(drawn) === isConsistent ? drawn : undefined;
    });
    if (!requests) return undefined;
    const crashed = random.pick(["n2", "n5"]);
    const unserved = random.pick(["n2", "n5"]);
    const isAvailable = unserved === crashed;
    const hasError = !isAvailable && random.chance(0.5);
    const verdicts = ["both", "only availability", "only consistency", "neither"];
    return {
      setting:
        `A register that starts at 0 is replicated on five nodes. From second 1 to second ${healTime}, n1 and n2 are partitioned from ` +
        `the rest. ${crashed} crashes for good at second 45, and no other node fails. ` +
        "These are all the requests, from invocation to response:",
      run: [
        ...requests
          .toSorted((a, b) => a.from - b.from)
          .map(
            ({ node, type, value, from, to }) =>
              `at ${node}   ${`${from} to ${to} s`.padEnd(13)}` +
              (type === "read" ? `a read returns ${value}` : `a write of ${value} succeeds`),
          ),
        `at ${unserved}   ${hasError ? '43 to 44 s   a read gets the error "try again"' : "from 43 s    a read never gets a response"}`,
      ],
      question:
        "Which of consistency and availability, as the CAP theorem defines them, does this run violate?",
      answer: verdicts[2 * Number(isAvailable) + Number(isConsistent)] as string,
      distractors: verdicts,
      next: [],
      explanation:
        (isConsistent
          ? "The history is linearizable, since both reads of 0 began before the write or any read of its value had returned. "
          : "The history isn't linearizable, since a read of 0 began after n4 had returned the new value. ") +
        (isAvailable
          ? `Availability sets no deadline, and asks nothing of ${crashed}, which failed.`
          : `${unserved} never fails, so availability requires it to return a result.`),
    };
  },
};

export const templates: readonly QuestionTemplate<Exercise>[] = [properties];
