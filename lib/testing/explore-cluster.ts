import { linearizable } from "#lib/check";
import {
  type Counterexample,
  type EventBudget,
  type ExplorationResult,
  explore,
  type StateInvariant,
} from "#lib/explore";
import { History, type Operation } from "#lib/history";
import { faultKinds } from "#lib/nemesis";
import { app, copyAndFreeze, MisuseError, type NodeId } from "#lib/sim";
import { joinWords } from "#lib/text";
import { Trace } from "#lib/trace";
import { asyncNodeMark, rejectAsyncWork } from "./async-work.ts";
import { checkSnapshot, listActionProperties, notLinearizable, parseAnswer } from "./checks.ts";
import { ClusterFailure } from "./cluster-failure.ts";
import { SearchCoverage } from "./coverage.ts";
import { type ResolvedSpec, resolveSpec } from "./resolve-spec.ts";
import type { ClusterSpec, NodeFactories } from "./spec.ts";
import { checkInteger, checkKeys, rejectValue } from "./validation.ts";

/** The bounds of {@link exploreCluster}. */
export interface ExploreClusterOptions<Input = unknown> {
  /**
   * The operations of each client, which replace the random workload. They are requested in order, but at any time, since a
   * client may have timed out. Two or three in all are usually as many as can be checked.
   */
  readonly inputs?: { readonly [id: NodeId]: readonly Input[] };
  /**
   * The maximum number of crashes in a run.
   *
   * @default 1, or 0 if the description allows none.
   */
  readonly crashes?: number;
  /**
   * The maximum number of timers that fire in a run.
   *
   * @default 2
   */
  readonly timers?: number;
  /**
   * The number of states at which to give up.
   *
   * @default 200_000
   */
  readonly maxStates?: number;
}

/**
 * Checks the invariants and the model in every state that is reachable within the bounds, with `#lib/explore`. Any message may be
 * lost, duplicated or reordered, and any timer may fire at any time, so the rates and durations of faults play no part. Clocks
 * are frozen, and each random choice has one outcome, so nodes may use those only for the delays of their timers. A pass prints
 * what it covered.
 *
 * @throws {@link ClusterFailure} with a shortest run that fails, if there is one.
 * @throws `MisuseError` if the search is incomplete or proves nothing, or if the description has a liveness condition or an aim,
 *   lists a clock fault, or assumes a more reliable network, or if a node is asynchronous or depends on its clock or on randomness.
 * @example
 * exploreCluster(spec, { inputs: { n1: [{ type: "write", value: 1 }], n2: [{ type: "read" }] } });
 */
export function exploreCluster<Input, Output, State, Nodes extends NodeFactories>(
  description: ClusterSpec<Input, Output, State, Nodes>,
  options: ExploreClusterOptions<NoInfer<Input>> = {},
): ExplorationResult {
  checkKeys(options, "the options", ["inputs", "crashes", "timers", "maxStates"]);
  const coverage = new SearchCoverage(resolveSpec(description));
  const { spec } = coverage;
  rejectUnsupported(spec);
  const { maxStates = 200_000 } = options;
  checkInteger(maxStates, "maxStates");
  const { requests, owners } = numberRequests(spec, options.inputs);
  let hasSent = false;
  const stateInvariants = spec.snapshotProperties.map(
    (property): StateInvariant => ({
      name: property.name,
      check: (view) => checkSnapshot(property, spec.ids, view),
    }),
  );
  const activity: StateInvariant = {
    name: "a node sends a message",
    check(view) {
      hasSent ||= view.sent().length > 0 || spec.ids.some((id) => view.sentToApp(id).length > 0);
      return undefined;
    },
  };
  const result = rejectAsyncWork(() =>
    explore({
      nodes: spec.nodes,
      requests,
      ...(spec.workload && { isResponse: (message) => parseAnswer(message) !== undefined }),
      budgets: listBudgets(spec, options),
      survivors: spec.faults.includes("disk") ? "any" : "none",
      invariants: listActionProperties(spec),
      stateInvariants: [...stateInvariants, spec.workload ? checkHistories(coverage, owners) : activity],
      maxStates,
      rejectsFrozenInputs: true,
    }),
  );
  if (result.violation) throw explainViolation(spec, result.violation, owners);
  if (result.stopped !== "complete")
    throw new MisuseError(
      `The search is incomplete. ${result.summary} Use fewer nodes, inputs, crashes or timers, or raise maxStates.`,
    );
  const weakness =
    spec.workload || hasSent
      ? coverage.findWeakness("within the limit on timers")
      : "No message was sent. Add a workload, or have a node send something in onStart.";
  if (weakness) throw new MisuseError(`This test proves nothing. ${weakness}`);
  // A class's sandbox has no console, and a submission must get the same result there.
  globalThis.console?.log([result.summary, ...coverage.listGaps().map((gap) => `  - ${gap}`)].join("\n"));
  return result;
}

function rejectUnsupported({ nodes, eventually, faults, aim }: ResolvedSpec): void {
  for (const [id, create] of Object.entries(nodes)) {
    if (asyncNodeMark in create())
      throw new MisuseError(
        `${id} is asynchronous, and the model checker can't compare its pending work. Use fuzzCluster.`,
      );
  }
  if (aim)
    throw new MisuseError(
      "The model checker can't aim faults. List their kinds in faults, and pass { ...description, aim: undefined } here.",
    );
  if (eventually)
    throw new MisuseError(
      "The model checker can't check liveness. Leave that to fuzzCluster, and pass { ...description, eventually: undefined } here.",
    );
  const allowed = faults.includes("delay") ? [...faults, "reorder"] : faults;
  const missing = (["loss", "duplication", "reorder"] as const).filter((kind) => !allowed.includes(kind));
  if (missing.length > 0)
    throw new MisuseError(
      `The model checker always loses, duplicates and reorders messages. Add ${joinWords(missing)} to the faults, or use fuzzCluster.`,
    );
  const clockFaults = faults.filter((kind) => ["skew", "drift", "jump"].includes(kind));
  // The default, which is every kind, asks for no fault in particular.
  if (clockFaults.length > 0 && faults.length < faultKinds.length)
    throw new MisuseError(
      `The model checker's clocks are frozen. Remove ${joinWords(clockFaults)} from the faults, or use fuzzCluster.`,
    );
}

function listBudgets({ faults, immuneNodes }: ResolvedSpec, options: ExploreClusterOptions): EventBudget[] {
  const mayCrash = faults.includes("crash");
  const { crashes = mayCrash ? 1 : 0, timers = 2 } = options;
  checkInteger(crashes, "crashes", 0);
  checkInteger(timers, "timers", 0);
  if (crashes > 0 && !mayCrash)
    throw new MisuseError('The description allows no crashes. Add "crash" to its faults, or remove crashes.');
  return [{ crashes }, ...immuneNodes.map((node) => ({ crashes: 0, node })), { timers }];
}

/** Returns each node's requests, and the node of each request by ID. */
function numberRequests({ workload, clients }: ResolvedSpec, inputs: ExploreClusterOptions["inputs"]) {
  if (inputs && !workload)
    throw new MisuseError(
      "This cluster takes no requests. Add a workload to its description, or remove inputs.",
    );
  checkKeys(inputs ?? {}, "inputs", clients);
  const requests: { [id: NodeId]: unknown[] } = {};
  const owners: NodeId[] = [];
  for (const [node, list] of Object.entries(inputs ?? {})) {
    if (!Array.isArray(list)) rejectValue(list, `inputs.${node}`, "an array");
    const messages = list.map((input, i) => ({ type: "Request", id: owners.length + i, input }));
    requests[node] = copyAndFreeze(messages, "There is", () => `in inputs.${node}`);
    owners.push(...list.map(() => node));
  }
  if (workload && owners.length === 0)
    throw new MisuseError(
      "The model checker can't try all of a random workload. " +
        `Pass a few operations as its second argument: { inputs: { ${clients[0]}: […] } }.`,
    );
  return { requests, owners };
}

/** Builds a history from the requests and answers of a path. */
function buildHistory(entries: readonly { payload?: unknown; ms: number }[], owners: readonly NodeId[]) {
  const history = new History<unknown, unknown>();
  const operations = new Map<number, Operation<unknown, unknown>>();
  for (const { payload, ms } of entries) {
    const { type, id, input } = Object(payload);
    const answer = parseAnswer(payload);
    const operation = operations.get(id);
    if (answer && operation) history.complete(operation, answer.outcome, ms, answer.output);
    else if (type === "Request" && !operation)
      operations.set(id, history.invoke(owners[id] as NodeId, input, ms));
  }
  return history;
}

/** Checks each distinct history once, since most steps don't change it. */
function checkHistories(coverage: SearchCoverage, owners: readonly NodeId[]): StateInvariant {
  const { model } = coverage.spec;
  const passed = new WeakSet<object>();
  return {
    name: notLinearizable.rule.statement,
    anomaly: notLinearizable,
    check(view) {
      const messages = view.history();
      if (passed.has(messages)) return undefined;
      const { operations } = buildHistory(
        messages.map((payload) => ({ payload, ms: 0 })),
        owners,
      );
      const verdict = model && linearizable(operations, model);
      if (verdict?.ok === false) return verdict.witness.text;
      if (verdict?.ok === "unknown")
        throw new MisuseError(`A history was too hard to check: ${verdict.reason}. Use fewer inputs.`);
      coverage.addHistory(operations);
      passed.add(messages);
      return undefined;
    },
  };
}

function explainViolation(
  { model }: ResolvedSpec,
  violation: Counterexample,
  owners: readonly NodeId[],
): ClusterFailure {
  const draft = new Trace();
  violation.record(draft);
  const isApp = (name = "") => name.endsWith(`'s ${app}`);
  const rows = [...draft.rows()].filter(
    ({ kind, actor, peer }) => kind === "message" && (isApp(actor) || isApp(peer)),
  );
  const history = buildHistory(rows, owners);
  // The search knows no times, so the explanation is written again with those of the trace.
  const verdict =
    model && violation.anomaly === notLinearizable ? linearizable(history.operations, model) : undefined;
  const witness = verdict?.ok === false && {
    message: verdict.witness.text,
    operations: verdict.witness.operations,
  };
  const failure = { ...violation, ...witness };
  const trace = new Trace({ states: true });
  violation.record(trace, undefined, failure.message);
  return new ClusterFailure(trace, { failure, history });
}
