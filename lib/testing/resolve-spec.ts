import { type FaultKind, type FaultTuning, faultKinds } from "#lib/nemesis";
import {
  type AnyNode,
  app,
  describeFact,
  MisuseError,
  type NodeId,
  type SafetyProperty,
  validateProperty,
} from "#lib/sim";
import { guardModel, type UntypedModel } from "./guard-model.ts";
import type { ClusterSpec, FaultPlan, NodeFactories, SnapshotProperty, SoughtSituation } from "./spec.ts";
import { checkFunction, checkInteger, checkKeys, checkNames, isRecord, rejectValue } from "./validation.ts";

/** A description that has been validated, with its defaults filled in. */
export interface ResolvedSpec extends Pick<ClusterSpec, "workload" | "eventually" | "aim"> {
  readonly ids: readonly NodeId[];
  readonly nodes: { readonly [id: NodeId]: (impl?: unknown) => AnyNode };
  readonly clients: readonly NodeId[];
  readonly maxOperations: number;
  readonly timeoutMs: number;
  readonly model: UntypedModel | undefined;
  readonly actionProperties: readonly SafetyProperty[];
  /** Those of `actionProperties` that compare facts, and so should derive some from a correct run. */
  readonly factProperties: readonly SafetyProperty[];
  readonly snapshotProperties: readonly SnapshotProperty[];
  readonly situations: readonly SoughtSituation[];
  readonly faults: readonly FaultKind[];
  readonly tuning: FaultTuning;
  readonly immuneNodes: readonly NodeId[];
  readonly faultsMs: number;
  /** Whether the description sets `timeoutMs`, so that it isn't stretched. */
  readonly hasFixedTimeout: boolean;
  /** Whether the description sets `faults.durationMs`, so that it isn't stretched. */
  readonly hasFixedDuration: boolean;
}

const workloadOptions = ["clients", "maxOperations", "timeoutMs", "model"] as const;
const specOptions = ["nodes", "workload", ...workloadOptions, "invariants", "eventually", "faults", "aim"];

/**
 * Validates a {@link ClusterSpec}.
 *
 * @throws `MisuseError` if it is malformed or checks nothing.
 */
export function resolveSpec(description: object): ResolvedSpec {
  const runOption = ["runs", "seed", "maxEvents", "replay"].find((name) => name in Object(description));
  if (runOption)
    throw new MisuseError(
      `${runOption} belongs in the second argument, as in fuzzCluster(description, { ${runOption}: … }).`,
    );
  checkKeys(description, "the description", specOptions);
  const spec = description as ClusterSpec;
  const nodes = resolveNodes(spec.nodes);
  const ids = Object.keys(nodes);
  const { workload, model, invariants = [], eventually, aim } = spec;
  const { clients = workload ? ids : [], maxOperations = 20, timeoutMs = 500 } = spec;
  if (workload !== undefined)
    checkFunction(workload, "workload", '({ unique }) => ({ type: "write", value: unique })');
  if (eventually !== undefined)
    checkFunction(eventually, "eventually", "({ nodes }) => nodes.every((node) => node.isDone)");
  if (aim !== undefined) checkFunction(aim, "aim", "(random) => ({ message }) => …");
  const unused = !workload && workloadOptions.find((name) => spec[name] !== undefined);
  if (unused)
    throw new MisuseError(
      `Without a workload, ${unused} has no effect. Add a workload, or remove ${unused}.`,
    );
  checkNames(clients, "clients", ids);
  if (workload && clients.length === 0)
    throw new MisuseError("clients is empty. List the nodes that get requests.");
  checkInteger(maxOperations, "maxOperations");
  checkInteger(timeoutMs, "timeoutMs");
  const properties = resolveInvariants(invariants);
  if (model === undefined && invariants.length === properties.situations.length && !eventually)
    throw new MisuseError(
      "The description checks nothing. Add a model, eventually, or an invariant such as always or never.",
    );
  return {
    ids,
    nodes,
    workload,
    clients,
    maxOperations,
    timeoutMs,
    hasFixedTimeout: spec.timeoutMs !== undefined,
    model: model === undefined ? undefined : guardModel(model),
    eventually,
    aim,
    ...properties,
    ...resolveFaults(spec.faults ?? {}, ids),
  };
}

function resolveNodes(factories: NodeFactories): ResolvedSpec["nodes"] {
  if (!isRecord(factories) || Object.keys(factories).length === 0)
    rejectValue(
      factories,
      "nodes",
      "replicas(3, (ids) => new Replica(ids)), or an object such as { server: () => new Server() }",
    );
  const ids = Object.freeze(Object.keys(factories));
  const created = new WeakSet<AnyNode>();
  const entries = Object.entries(factories).map(([id, create]) => {
    // Replay strings use punctuation and these words to join IDs.
    if (id === app || !/^[A-Za-z][\w-]*$/.test(id) || /-(to|and|from)\b/.test(id))
      throw new MisuseError(
        `"${id}" can't be the ID of a node. Use letters and digits, as in n1, but not "app".`,
      );
    checkFunction(create, `nodes.${id}`, "() => new Server()");
    const createChecked = (impl?: unknown) => {
      const node = create(ids, impl as undefined);
      if (typeof node?.onMessage !== "function") rejectValue(node, id, "a node with an onMessage method");
      if (created.has(node))
        throw new MisuseError(
          `${id}'s factory reused an object, whose memory would survive a crash. Create a new one on every call.`,
        );
      created.add(node);
      return node;
    };
    return [id, createChecked];
  });
  return Object.fromEntries(entries);
}

function resolveInvariants(invariants: NonNullable<ClusterSpec["invariants"]>) {
  if (!Array.isArray(invariants)) rejectValue(invariants, "invariants", "an array");
  const actionProperties: SafetyProperty[] = [];
  const factProperties: SafetyProperty[] = [];
  const snapshotProperties: SnapshotProperty[] = [];
  const situations: SoughtSituation[] = [];
  for (const [i, invariant] of invariants.entries()) {
    const where = `invariants[${i}]`;
    if (typeof invariant?.name === "string" && typeof invariant.holds === "function") {
      snapshotProperties.push(invariant);
      continue;
    }
    if (typeof invariant?.name === "string" && typeof invariant.isReached === "function") {
      situations.push(invariant);
      continue;
    }
    if (!invariant?.deriveFacts)
      rejectValue(
        invariant,
        where,
        'always("a statement", ({ nodes }) => …), or the result of never, agreement, precedence or sometimes',
      );
    const property = validateProperty(invariant, where, "You can also use always");
    actionProperties.push(property);
    // That is the check of `never`, for which every fact is a violation.
    if (invariant.check !== describeFact) factProperties.push(property);
  }
  return { actionProperties, factProperties, snapshotProperties, situations };
}

/** The kinds of faults that each duration applies to. */
const kindsByDuration = {
  maxDelayMs: ["delay", "duplication"],
  maxDownMs: ["crash"],
  partitionMs: ["partition", "one-way", "partial"],
} as const;

function resolveFaults(given: NonNullable<ClusterSpec["faults"]>, ids: readonly NodeId[]) {
  const plan = (Array.isArray(given) ? { kinds: given } : given) as FaultPlan;
  checkKeys(plan, "faults", ["kinds", "rates", "immuneNodes", "durationMs", ...Object.keys(kindsByDuration)]);
  const { kinds = plan.rates ? [] : faultKinds, immuneNodes = [], durationMs = 2000, ...tuning } = plan;
  const { rates = {} } = tuning;
  checkNames(kinds, "faults", faultKinds);
  checkNames(immuneNodes, "faults.immuneNodes", ids);
  checkInteger(durationMs, "faults.durationMs");
  checkKeys(rates, "faults.rates", faultKinds);
  for (const [kind, rate] of Object.entries(rates)) {
    if (typeof rate !== "number" || !(rate >= 0 && rate <= 1))
      rejectValue(rate, `faults.rates.${kind}`, "a probability from 0 to 1");
  }
  const faults = faultKinds.filter((kind) =>
    rates[kind] === undefined ? kinds.includes(kind) : rates[kind] > 0,
  );
  for (const [name, affected] of Object.entries(kindsByDuration)) {
    const ms = tuning[name as keyof typeof kindsByDuration];
    if (ms === undefined) continue;
    checkInteger(ms, `faults.${name}`);
    if (!affected.some((kind) => faults.includes(kind)))
      throw new MisuseError(`faults.${name} has no effect. Remove it, or add the fault "${affected[0]}".`);
  }
  if (faults.includes("disk") && !faults.includes("crash"))
    throw new MisuseError('The fault "disk" occurs only in a crash. Remove it, or add "crash".');
  return {
    faults,
    tuning,
    immuneNodes,
    faultsMs: durationMs,
    hasFixedDuration: plan.durationMs !== undefined,
  };
}
