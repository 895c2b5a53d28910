import { ClusterHarness, findHandlingNode, type Move } from "#lib/harness";
import { History, type Operation } from "#lib/history";
import type { FaultKind } from "#lib/nemesis";
import {
  app,
  type Invariant,
  type Json,
  MisuseError,
  type NodeId,
  type SimEvent,
  type Simulation,
} from "#lib/sim";
import { Trace } from "#lib/trace";
import { rejectAsyncWork } from "./async-work.ts";
import { ChainMonitor } from "./chain-monitor.ts";
import {
  checkLiveness,
  createInvariants,
  createModelInvariant,
  notLinearizable,
  notLive,
  parseAnswer,
  settleMs,
} from "./checks.ts";
import { ClusterFailure } from "./cluster-failure.ts";
import { type ResolvedSpec, resolveSpec } from "./resolve-spec.ts";
import type { ClusterSpec, NodeFactories } from "./spec.ts";
import { checkNames } from "./validation.ts";

/** A cluster that you drive by hand. It has all the moves of a `ClusterHarness`. */
export interface DrivenCluster<Input, Output> extends ClusterHarness {
  /** Sends a node a request. Returns the operation, whose `outcome` and `output` are set once the node answers. */
  invoke(node: NodeId, input: Input): Operation<Input, Output>;
}

/**
 * Starts a cluster in which you take the place of the workload and the network. The invariants and the model are checked after
 * every move, and `finish` also checks `eventually`. A move throws a {@link ClusterFailure} if a check fails, and a `MisuseError`
 * if it is impossible, or if it is a loss, a duplicate, a partition, a pause or a crash that the description doesn't allow.
 * A `sometimes` is about many runs, so it isn't checked here.
 *
 * @throws `MisuseError` if the description is malformed.
 * @example
 * const cluster = driveCluster(spec);
 * cluster.invoke("n1", { type: "write", value: 1 });
 * cluster.drop("n1", "n2", "Store");
 * cluster.finish();
 */
export function driveCluster<Input, Output, State, Nodes extends NodeFactories>(
  spec: ClusterSpec<Input, Output, State, Nodes>,
): DrivenCluster<Input, Output> {
  return rejectAsyncWork(() => new SpecHarness<Input, Output>(resolveSpec(spec)));
}

/** For each move that is a fault, the kinds of faults that allow it. */
const faultsByMove: { readonly [kind in Move["kind"]]?: readonly FaultKind[] } = {
  drop: ["loss", "partition", "one-way", "partial"],
  cut: ["partition", "partial", "loss"],
  duplicate: ["duplication"],
  pause: ["pause"],
  crash: ["crash"],
};

class SpecHarness<Input, Output> extends ClusterHarness implements DrivenCluster<Input, Output> {
  readonly #spec: ResolvedSpec;
  readonly #history: History<Input, Output>;
  readonly #trace: Trace;

  constructor(spec: ResolvedSpec) {
    const history = new History<Input, Output>();
    const recorder = new Trace({ states: true });
    const liveness = new LivenessMonitor(spec);
    const invariants = [
      new ChainMonitor(),
      ...createInvariants(spec),
      recordOperations(spec, history),
      liveness,
    ];
    super({ nodes: spec.nodes, invariants, recorder, finishMs: settleMs, throwsOnFailure: false });
    liveness.isFinishing = () => this.isOver;
    this.#spec = spec;
    this.#history = history;
    this.#trace = recorder;
    this.#reportFailure();
  }

  invoke(node: NodeId, input: Input): Operation<Input, Output> {
    if (!this.#spec.workload)
      throw new MisuseError("This cluster takes no requests. Add a workload to its description.");
    checkNames([node], "invoke", this.#spec.clients);
    const { operations } = this.#history;
    const id = operations.length;
    this.send(app, node, { type: "Request", id, input: input as Json });
    return operations[id] as Operation<Input, Output>;
  }

  override explainRefusal(move: Move): string | undefined {
    return super.explainRefusal(move) ?? this.#explainForbiddenFault(move) ?? this.#explainBadRequest(move);
  }

  override listMoves(): Move[] {
    return super.listMoves().filter((move) => this.#explainForbiddenFault(move) === undefined);
  }

  override play(move: Move): void {
    rejectAsyncWork(() => super.play(move));
    this.#reportFailure();
  }

  override runToEnd(): void {
    rejectAsyncWork(() => super.runToEnd());
    this.#reportFailure();
  }

  #explainForbiddenFault(move: Move): string | undefined {
    const kind = "crashAfter" in move ? "crash" : move.kind;
    for (const kinds of [faultsByMove[move.kind], faultsByMove[kind]]) {
      if (kinds && !kinds.some((each) => this.#spec.faults.includes(each)))
        return `the description's faults don't include "${kinds[0]}"`;
    }
    if (kind !== "crash" && kind !== "pause") return undefined;
    const victim = "node" in move ? move.node : findHandlingNode(move);
    return victim && this.#spec.immuneNodes.includes(victim)
      ? `${victim} is in faults.immuneNodes`
      : undefined;
  }

  #explainBadRequest(move: Move): string | undefined {
    if (move.kind !== "send" || move.from !== app) return undefined;
    const { type, id } = Object(move.message);
    if (type !== "Request") return undefined;
    if (id !== this.#history.operations.length)
      return "requests are numbered in order, so send them with invoke";
    return this.actors.some(({ name, isPaused }) => name === move.to && isPaused)
      ? `${move.to} is paused`
      : undefined;
  }

  #reportFailure(): void {
    const { failure } = this;
    if (failure) throw new ClusterFailure(this.#trace, { failure, history: this.#history });
  }
}

/** Records the history, and checks it after every answer, so that a test that omits `finish` still fails. */
function recordOperations({ model }: ResolvedSpec, history: History<unknown, unknown>): Invariant {
  const check = model && createModelInvariant(model, history);
  return {
    anomaly: notLinearizable,
    onEvent({ node, inApp, from, message, ms }, sim) {
      const { type, input } = Object(message);
      if (from === app && type === "Request") history.invoke(node, input, ms);
      const answer = inApp ? parseAnswer(message) : undefined;
      const operation = answer && history.operations[answer.id];
      if (!answer || operation?.process !== node) return undefined;
      history.complete(operation, answer.outcome, ms, answer.output);
      return check?.onEnd?.(sim);
    },
  };
}

/** Requires the liveness condition to hold at some point of `finish`, once all nodes are up. */
class LivenessMonitor implements Invariant {
  readonly anomaly = notLive;
  isFinishing = () => false;
  readonly #spec: ResolvedSpec;
  #hasHeld = false;

  constructor(spec: ResolvedSpec) {
    this.#spec = spec;
  }

  onEvent(_: SimEvent, sim: Simulation): undefined {
    if (this.#hasHeld || !this.isFinishing() || !sim.nodeIds.every((id) => sim.isUp(id))) return;
    this.#hasHeld = checkLiveness(this.#spec, sim) === undefined;
  }

  onEnd(sim: Simulation): string | undefined {
    return this.#hasHeld ? undefined : checkLiveness(this.#spec, sim, true);
  }
}
