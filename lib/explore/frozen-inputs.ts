/*
 * The search freezes the clocks, and gives each random choice one outcome. A node whose behavior depends on either has runs that
 * the search never sees. To find out, a handler that used them is repeated with other values. That is a sample, so it can miss
 * a dependence on one particular value.
 */
import { canonical, MisuseError, type PendingEvent } from "#lib/sim";
import type { HandlerInputs, NodeInstance } from "./node-instance.ts";

const clockTrials = [1_000_000_007, 37, 1, 250, 4_999, 100_000].map((clockMs) => ({ clockMs }));
/** The extremes come first, because they reveal even a very unlikely branch. */
const randomTrials = [0, 0.999_999_999, 0.1, 0.3, 0.5, 0.7, 0.9].map((draw) => ({ draw }));
/** After this many handlers, only the first two trials of each kind are used. */
const thoroughHandlerCount = 2000;

/** Checks that handlers use the clock and randomness only for the delays of timers and for logging. */
export class FrozenInputCheck {
  #handlerCount = 0;

  /**
   * @param used The object that has just handled `event`.
   * @param rebuild Returns a new object in the state before `event`.
   * @throws MisuseError if other values change the node's fields, messages, writes or choice of timers.
   */
  check(used: NodeInstance, event: PendingEvent, rebuild: () => NodeInstance): void {
    if (!used.hasReadClock && !used.hasDrawn) return;
    const count = this.#handlerCount++ < thoroughHandlerCount ? undefined : 2;
    const observe = (inputs?: HandlerInputs) => describeOutcome(rebuild(), event, inputs);
    const expected = observe();
    const isChangedBy = (trials: readonly HandlerInputs[]) =>
      // If even the same values give another outcome, the cause is hidden state, which the search reports.
      trials.slice(0, count).some((inputs) => observe(inputs) !== expected) && observe() === expected;
    if (used.hasReadClock && isChangedBy(clockTrials))
      throw createError(
        event,
        "the clock, which the model checker freezes",
        "set a timer instead of reading the clock",
      );
    if (used.hasDrawn && isChangedBy(randomTrials))
      throw createError(
        event,
        "ctx.random, of which the model checker tries one outcome",
        "make that choice without randomness",
      );
  }
}

function describeOutcome(instance: NodeInstance, event: PendingEvent, inputs?: HandlerInputs): string {
  const handled = instance.handle(event, inputs);
  if ("failure" in handled) return handled.failure.message;
  const effects = handled.effects
    .filter(({ effect }) => effect !== "log")
    .map((effect) => (effect.effect === "setTimer" ? effect.key : effect));
  return canonical([effects, instance.snapshot.fields]);
}

function createError({ kind, node }: PendingEvent, cause: string, remedy: string): MisuseError {
  const handler = kind === "message" ? "onMessage" : kind === "timer" ? "onTimer" : "onStart";
  return new MisuseError(
    `A pass would prove nothing: what ${node} stores or sends in ${handler} depends on ${cause}. ` +
      `Only the delay of a timer may depend on that. Use fuzzCluster, or ${remedy}.`,
  );
}
