import type { Operation } from "#lib/history";
import { canonical } from "#lib/sim";
import type { Model } from "./model.ts";

/**
 * Checks linearizability directly from the definition, as a test oracle. It tries every order that respects real time,
 * with every subset of the `optional` operations and those whose outcome is unknown. It is practical for up to about
 * eight operations.
 */
export function isLinearizableByBruteForce<Input, Output, State>(
  operations: readonly Operation<Input, Output>[],
  model: Model<Input, Output, State>,
  optional: readonly Operation<Input, Output>[] = [],
): boolean {
  type Op = Operation<Input, Output>;
  const isOk = (operation: Op) => operation.outcome === "ok";
  const isRequired = (operation: Op) => isOk(operation) && !optional.includes(operation);
  function canLinearize(remaining: readonly Op[], states: ReadonlyMap<string, State>): boolean {
    if (!remaining.some(isRequired)) return true;
    return remaining.some((chosen) => {
      const isTooEarly = remaining.some(
        (other) => isRequired(other) && (other.returnedAt as number) < chosen.invokedAt,
      );
      if (isTooEarly) return false;
      const key = model.partitionKey?.(chosen.input) ?? "";
      const before = states.has(key) ? (states.get(key) as State) : model.initial;
      const { state, output } = model.step(before, chosen.input);
      if (isOk(chosen) && output !== undefined && canonical(output) !== canonical(chosen.output))
        return false;
      const rest = remaining.filter((other) => other !== chosen);
      return canLinearize(rest, new Map(states).set(key, state));
    });
  }
  return canLinearize(
    [...operations, ...optional].filter((operation) => operation.outcome !== "fail"),
    new Map(),
  );
}
