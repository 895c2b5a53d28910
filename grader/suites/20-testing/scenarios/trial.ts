/* Runs a description through `#lib/testing`, next to our own oracle. */

import type { DeclaredAnomaly } from "#engine/course/rules.ts";
import { linearizable, type Model } from "#lib/check";
import type { Operation } from "#lib/history";
import type { Cluster, Scenario } from "#lib/nemesis";
import {
  ActionTracker,
  type Invariant,
  jsonEquals,
  type NodeAction,
  resolveInvariant,
  type SimEvent,
  type Simulation,
  type Violation,
} from "#lib/sim";
import { guardModel, toScenario } from "#lib/testing";
import { joinWords } from "#lib/text";
import type { Exercise } from "#protocol/20-testing";
import { anomalies } from "../rules.ts";
import { formatInput, type LearnerSpec, loadLearnerSpec } from "./learner-spec.ts";
import { designCount, type GuaranteeWatcher, type SuppliedSystem, type SystemVersion } from "./system.ts";

type Finding = Exclude<Violation, string>;
type Operations = readonly Operation<unknown, unknown>[];

/** What to run, and whom to tell about it. */
export interface TrialOptions {
  readonly system: SuppliedSystem;
  readonly flaw?: string | undefined;
  /** Leaves out the learner's checks, so that a run fails exactly if it shows the flaw. */
  readonly isSearch?: boolean;
  /** Explains a miss without calling the learner's model again, which would tell it that the run was wrong. */
  readonly isBlind?: boolean;
  /** Is called if our checker gives up on the history. */
  onUndecided?(): void;
  onReach?(situation: string): void;
  /** Is called if a run shows the flaw, and the test rejects it. */
  onExposed?(): void;
}

/** Returns the name of a trial's scenario, such as "20/bank-last-dollar", or "20/bank" for the correct versions. */
export function nameTrial({ system, flaw }: TrialOptions): string {
  return `20/${system.name}${flaw === undefined ? "" : `-${flaw}`}`;
}

/** Returns whether the learner writes the checks for a system, and not only the faults. */
export function hasLearnerChecks({ options }: SuppliedSystem): boolean {
  return options.includes("model") || options.includes("invariants");
}

/**
 * Creates a scenario that fails if the learner's test misjudges the run: by rejecting a run of a correct version, or by accepting
 * one that shows the flaw. Shrinking therefore keeps the misjudgment.
 */
export function createTrial(options: TrialOptions, submission: Exercise): Scenario<unknown> {
  const { system, flaw, isSearch, onReach: reach = () => {} } = options;
  const { faultsMs, healMs } = system;
  const describe = (version: SystemVersion, { drivers, checks }: LearnerSpec) =>
    toScenario(nameTrial(options), {
      ...system.describe(version),
      ...drivers,
      ...(!isSearch && checks),
      // A description has to check something, but a search doesn't, and neither may a test that is half written.
      eventually: () => true,
    }) as Scenario<unknown>;
  return {
    ...describe({ design: 0, flaw, reach }, loadLearnerSpec(system, submission)),
    faultsMs,
    healMs,
    noTakeover:
      "In this chapter the nodes are ours, and what is being judged is your test's verdict on this very run.",
    build(context) {
      const learner = loadLearnerSpec(system, submission);
      const design = context.random("the design").int(designCount);
      const cluster = describe({ design, flaw, reach }, learner).build(context);
      const referee = new Referee(options, learner, cluster);
      const check = () => referee.isOver || "the run hasn't ended";
      return { ...cluster, invariants: [referee], eventually: [{ anomaly: referee.anomaly, check }] };
    },
  };
}

/** A history that takes our checker longer than this doesn't count as showing a flaw, so the learner's model never gets it. */
const maxOracleSteps = 20_000;
/** The learner's model may have more states than ours, but in a class each step can be a call to another process. */
const maxLearnerSteps = 50_000;

/** Compares the verdict of the description's checks on one run with ours. */
class Referee implements Invariant {
  readonly anomaly = anomalies.unnoticedViolation;
  readonly #options: TrialOptions;
  readonly #learner: LearnerSpec;
  readonly #checks: readonly Invariant[];
  readonly #operations: Operations;
  readonly #tracker = new ActionTracker();
  readonly #watch: GuaranteeWatcher | undefined;
  readonly #actionsByEvent: (readonly NodeAction[])[] = [];
  #sim: Simulation | undefined;
  #objection: Finding | undefined;
  #isExposed = false;
  #undecidedModel: "ours" | "theirs" | undefined;

  constructor(options: TrialOptions, learner: LearnerSpec, { invariants = [], history }: Cluster<unknown>) {
    this.#options = options;
    this.#learner = learner;
    // The library's own checks must neither earn the learner an exposure nor cost them a false alarm.
    this.#checks = invariants.map(resolveInvariant).filter(({ anomaly }) => anomaly === anomalies.falseAlarm);
    this.#operations = history?.operations ?? [];
    this.#watch = options.system.flaws[options.flaw ?? ""]?.watch?.();
  }

  /** Whether the run may end. Until the flaw has shown, it waits for every late message. */
  get isOver(): boolean {
    const { faultsMs, healMs } = this.#options.system;
    return this.#isExposed || (this.#sim?.now ?? 0) >= faultsMs + healMs;
  }

  onEvent(event: SimEvent, sim: Simulation): Violation | undefined {
    this.#sim = sim;
    if (this.#isExposed) return undefined;
    for (const check of this.#checks) this.#objection ??= toFinding(check.onEvent?.(event, sim));
    const actions = this.#tracker.track(event, sim);
    this.#actionsByEvent.push(actions);
    return this.#compare(toFinding(this.#watch?.(event, actions)), sim);
  }

  onEnd(sim: Simulation): Violation | undefined {
    const violation = this.#judgeHistory(sim);
    if (this.#undecidedModel === "ours") {
      sim.note("", "this history is too hard to check, so the run doesn't count");
      this.#options.onUndecided?.();
    } else if (!violation && !this.#isExposed && this.#options.flaw !== undefined)
      sim.note("", "the flaw hasn't shown in this run, so your test has nothing to reject");
    return violation;
  }

  #judgeHistory(sim: Simulation): Violation | undefined {
    const { system, flaw, isSearch } = this.#options;
    if (this.#watch || !system.model) return undefined;
    const verdict = linearizable(this.#operations, system.model, { budget: maxOracleSteps });
    if (verdict.ok === false && flaw === undefined)
      throw new Error(`The correct ${system.name} has a bug. ${verdict.witness.text}`);
    if (verdict.ok === "unknown") this.#undecidedModel = "ours";
    if (verdict.ok !== (flaw === undefined)) return undefined;
    if (!isSearch) this.#objection ??= this.#applyLearnerModel();
    return this.#compare(verdict.ok === false ? verdict.witness : undefined, sim);
  }

  #applyLearnerModel(): Finding | undefined {
    const { model } = this.#learner.checks;
    if (!model) return undefined;
    const verdict = linearizable(this.#operations, guardModel(model), { budget: maxLearnerSteps });
    if (verdict.ok === "unknown") this.#undecidedModel = "theirs";
    return verdict.ok === false ? verdict.witness : undefined;
  }

  #compare(violation: Finding | undefined, sim: Simulation): Violation | undefined {
    const { system, flaw, isSearch, onExposed } = this.#options;
    if (flaw === undefined) return this.#objection && this.#explainFalseAlarm(this.#objection);
    if (!violation || isSearch) return violation;
    if (!this.#objection && hasLearnerChecks(system)) return this.#explainMiss(violation);
    this.#isExposed = true;
    sim.note("", `your test exposes the flaw. ${violation.text}`);
    onExposed?.();
    return undefined;
  }

  #explainMiss({ text, operations }: Finding): Violation {
    const lead = "This run shows the flaw, and";
    if (!operations)
      return { text: `${lead} no invariant of yours objected. ${text}`, ...this.#citeTopic(this.anomaly) };
    if (!this.#learner.checks.model)
      return { text: `${lead} your test has no model to see it with. ${text}`, operations };
    if (this.#undecidedModel === "theirs") {
      const advice =
        "Keep only what affects later outputs in its state, and add a partitionKey if keys are independent.";
      return {
        text: `${lead} the checker gave up on your model, which has too many states. ${advice} ${text}`,
        operations,
      };
    }
    const difference = this.#options.isBlind ? undefined : this.#compareModels();
    return { text: `${lead} your model accepted it. ${text} ${difference ?? ""}`.trim(), operations };
  }

  #explainFalseAlarm({ text, operations = [] }: Finding): Violation {
    const { system } = this.#options;
    const anomaly = anomalies.falseAlarm;
    const lead = `Your test rejected this run of a correct ${system.name}.`;
    const action = this.#learner.getRejectedAction();
    if (!action) {
      const reason =
        this.#compareModels() ?? `Its history is linearizable, but your model led to this: ${text}`;
      return { anomaly, text: `${lead} ${reason}`, operations };
    }
    const reason =
      system.justify?.(action) ?? `No guarantee forbids this "${action.kind}" action of ${action.node}.`;
    return { text: `${lead} ${text.replace(/\.?$/, ".")} ${reason}`, ...this.#citeTopic(anomaly) };
  }

  /** Selects the events about the same thing as the last one, such as a job. */
  #citeTopic(anomaly: DeclaredAnomaly): Pick<Finding, "anomaly" | "earlier"> {
    const { findTopic } = this.#options.system;
    const rejected = this.#learner.getRejectedAction();
    const topics = (rejected ? [rejected] : (this.#actionsByEvent.at(-1) ?? [])).flatMap(
      (each) => findTopic?.(each) ?? [],
    );
    const isRelated = (action: NodeAction) => topics.some((topic) => topic === findTopic?.(action));
    // A message that was lost belongs to no event, so it needs a citation of its own.
    const sent = this.#actionsByEvent
      .flat()
      .filter(isRelated)
      .flatMap((action) =>
        action.kind === "send"
          ? { ...(action.message as object), sender: action.node, receiver: action.to }
          : [],
      );
    return {
      // The last event's messages are still in flight, and are shown only if they mention a subject.
      anomaly: anomaly.citing(...sent).of(...topics),
      earlier: this.#actionsByEvent.flatMap((actions, index) => (actions.some(isRelated) ? index : [])),
    };
  }

  /** Runs the operations through both models, one at a time, and describes the first output on which they differ. */
  #compareModels(): string | undefined {
    const { system } = this.#options;
    const { model } = this.#learner.checks;
    if (!model || !system.model) return undefined;
    const inputs = this.#operations.map(({ input }) => input);
    const expected = listOutputs(system.model, inputs);
    const actual = listOutputs(model, inputs);
    const index = expected.findIndex((output, i) => !jsonEquals(output, actual[i]));
    if (index < 0) return undefined;
    const names = inputs.map((input) => `the ${formatInput(system, input)}`);
    const past =
      index > maxListedOperations ? `the first ${index} operations` : joinWords(names.slice(0, index));
    return (
      `${index === 0 ? "At the start" : `After ${past}`}, ${names[index]} must return ${JSON.stringify(expected[index])}, ` +
      `but your model ${actual[index] === undefined ? "has no output for it" : `says ${JSON.stringify(actual[index])}`}.`
    );
  }
}

const maxListedOperations = 6;

function listOutputs(model: Model<unknown, unknown, unknown>, inputs: readonly unknown[]): unknown[] {
  const states = new Map<string | undefined, unknown>();
  return inputs.map((input) => {
    const key = model.partitionKey?.(input);
    const { state, output } = model.step(states.has(key) ? states.get(key) : model.initial, input);
    states.set(key, state);
    return output;
  });
}

function toFinding(violation: Violation | undefined): Finding | undefined {
  return typeof violation === "string" ? { text: violation } : violation;
}
