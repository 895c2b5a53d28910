import { assertThat } from "../../../testkit/index.ts";
import { plain, type ReplicaHarness, replyText } from "./replica-harness.ts";

export const { retryMs, timeoutMs } = plain;

/** A request has one answer, whatever comes after it. */
export function isAnsweredOnce(n1: ReplicaHarness, id: number, what: string): void {
  const answers = n1.answersTo(id);
  assertThat(
    answers.length === 1,
    `${what}, and its answers are ${answers.map(replyText).join(", then ") || "none"}: a request has one (invariant 8)`,
  );
}

/** timeoutMs is over: nothing more is sent for what was asked before. */
export function isOver(n1: ReplicaHarness, what: string): void {
  const before = n1.everSent.length;
  n1.advance(3 * timeoutMs);
  const late = n1.everSent
    .slice(before)
    .find(({ message: { type } }) => type === "Fetch" || type === "Store" || type === "Hint");
  assertThat(
    late === undefined,
    `${what}. After timeoutMs, ${timeoutMs}, n1 still sent ${late?.message.type} to ${late?.to}: an operation that is over sends nothing, and graceMs is only longer than that`,
  );
}
