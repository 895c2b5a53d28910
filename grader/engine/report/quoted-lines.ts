import type { QuotedLine, TestOutcome } from "../runner/worker/journal.ts";

/** A line that a verdict quotes, and the words that go before its location. */
export type IntroducedLine = QuotedLine & { readonly opening: string };

/** Lists the lines to quote for a failure: the one that threw and then its cause, each followed by its caller. */
export function listQuotedLines({
  thrownAt = [],
  cause,
}: { readonly [field in "thrownAt" | "cause"]?: TestOutcome[field] | undefined }): IntroducedLine[] {
  const introduce = (opening: string, lines: readonly (QuotedLine | undefined)[]) =>
    lines.flatMap((line, i) => (line ? { ...line, opening: i === 0 ? opening : "called from " } : []));
  return [...introduce("Thrown at ", thrownAt), ...introduce("", [cause, cause?.caller])];
}
