import { History, type Operation } from "#lib/history";

/** One operation of a handwritten test history. */
export type HistoryLiteralRow<Input, Output> = readonly [
  process: string,
  input: Input,
  fromMs: number,
  toMs: number,
  /** The output of an `ok` operation, or another outcome in parentheses. */
  output?: Output | "(info)" | "(fail)" | "(open)",
];

/** Builds a history from rows. At equal times, invocations are ordered before responses. */
export function buildHistory<Input, Output>(
  ...rows: HistoryLiteralRow<Input, Output>[]
): Operation<Input, Output>[] {
  const history = new History<Input, Output>();
  const operations: Operation<Input, Output>[] = [];
  const events = rows.flatMap(([process, input, fromMs, toMs, output], i) => [
    {
      ms: fromMs,
      isEnd: 0,
      record: () => {
        operations[i] = history.invoke(process, input, fromMs);
      },
    },
    {
      ms: toMs,
      isEnd: 1,
      record() {
        const operation = operations[i] as Operation<Input, Output>;
        if (output === "(open)") return;
        if (output === "(info)" || output === "(fail)") {
          history.complete(operation, output === "(info)" ? "info" : "fail", toMs);
        } else history.complete(operation, "ok", toMs, output);
      },
    },
  ]);
  for (const event of events.sort((a, b) => a.ms - b.ms || a.isEnd - b.isEnd)) event.record();
  return history.operations;
}
