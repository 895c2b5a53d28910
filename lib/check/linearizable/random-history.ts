import { History, type Operation } from "#lib/history";
import type { Random } from "#lib/random";
import type { Model } from "./model.ts";

/** The parameters for generating random histories of one model. */
export interface ModelWorkload<Input, Output> {
  input(random: Random, index: number): Input;
  /** Returns a replacement for the correct output. It may happen to be correct too. */
  corruptOutput(random: Random, output: Output): Output;
  /** The probability that an output is replaced. */
  readonly corruptionRate: number;
  /**
   * The maximum number of operations in a history.
   *
   * @default 7
   */
  readonly maxOperations?: number;
}

/**
 * Generates a history of four clients by running `model`, with each operation taking effect between its invocation and
 * its response. Some operations fail, and some time out and take effect late or never. Corrupted outputs make some of
 * the histories non-linearizable.
 */
export function randomHistory<Input, Output, State>(
  model: Model<Input, Output, State>,
  { input, corruptOutput, corruptionRate, maxOperations = 7 }: ModelWorkload<Input, Output>,
  random: Random,
): Operation<Input, Output>[] {
  const history = new History<Input, Output>();
  const states = new Map<string, State>();
  const events: { readonly at: number; run(ms: number): void }[] = [];
  const idleSince = [0, 0, 0, 0];
  const count = random.between(2, maxOperations);
  for (let i = 0; i < count; i++) {
    const client = random.int(4);
    const outcome = random.chance(0.15) ? "info" : random.chance(0.05) ? "fail" : "ok";
    const start = (idleSince[client] as number) + 5 * random.next();
    const end = start + 8 * random.next();
    const latest = outcome === "info" ? end + 40 * random.next() : end;
    idleSince[client] = end;
    let operation: Operation<Input, Output>;
    let output: Output | undefined;
    events.push({
      at: start,
      run(ms) {
        operation = history.invoke(`c${client + 1}`, input(random, i), ms);
      },
    });
    events.push({ at: end, run: (ms) => history.complete(operation, outcome, ms, output) });
    if (outcome === "fail" || (outcome === "info" && random.chance(0.3))) continue;
    events.push({
      at: start + (latest - start) * random.next(),
      run() {
        const key = model.partitionKey?.(operation.input) ?? "";
        const before = states.has(key) ? (states.get(key) as State) : model.initial;
        const step = model.step(before, operation.input);
        states.set(key, step.state);
        output = step.output;
        if (output !== undefined && random.chance(corruptionRate)) output = corruptOutput(random, output);
      },
    });
  }
  events
    .sort((a, b) => a.at - b.at)
    .forEach(({ run }, i) => {
      run(10 * i);
    });
  return history.operations;
}
