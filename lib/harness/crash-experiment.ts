/*
 * Tests a suspicion that a node has acted on state that isn't durable. A check can't tell that from the disk, whose
 * layout is the submission's own, so it restarts the node and asks it.
 */
import {
  type Anomaly,
  type DiskImage,
  type DiskWrite,
  DurableDisk,
  type Effect,
  type Invariant,
  type Node,
  NodeHarness,
  type NodeId,
  runUnobserved,
} from "#lib/sim";
import { describeUnsyncedWrites, Trace } from "#lib/trace";
import { NodeRecorder } from "./node-recorder.ts";
import { RestartedNode } from "./restarted-node.ts";

/** Something that a crash may make a node forget, and a way to find out whether it does. */
export interface CrashSuspicion<Message> {
  readonly anomaly: Anomaly;
  /** Says what the node has just done, as in "n1 voted for n2 in term 3". */
  readonly action: string;
  /** The unsynced writes that the crash keeps: the changes to the log, or all that it can. By default, it loses them all. */
  readonly keeps?: "log" | "all";
  /** Questions the restarted node. If its answers prove a loss, returns a clause such as "it voted for n3 in the same term". */
  describeLoss(node: RestartedNode<Message>): string | undefined;
}

/** Follows one node across its restarts, and points out the effects after which a crash is worth trying. */
export interface DurabilityWatcher<Message> {
  /** Runs at each start, with the durable contents of the disk. */
  onStart(disk: DiskImage): void;
  onReceive(from: NodeId, message: Message): void;
  /** Runs before the effects of each timer, in a simulation. */
  onTimer?(timer: unknown): void;
  /** Runs for each effect before it is applied. A needless suspicion costs only time, and a missing one lets a bug through. */
  onEffect(effect: Effect): readonly CrashSuspicion<Message>[] | undefined;
}

/** A node whose handler has returned, but whose effects haven't been applied yet. */
export interface ExperimentSubject<Message> {
  readonly self: NodeId;
  readonly peers: readonly NodeId[];
  readonly nowMs: number;
  readonly watcher: DurabilityWatcher<Message>;
  readDisk(): Pick<DurableDisk, "durable" | "unsynced">;
  createNode(): Node<Message, unknown>;
}

/** A suspicion that an experiment has confirmed. */
export interface ConfirmedLoss<Message> {
  readonly suspicion: CrashSuspicion<Message>;
  /** The number of the handler's effects that precede the crash. */
  readonly effectCount: number;
  /** A bit mask of the unsynced writes that survive it. */
  readonly survivingWrites: number;
  /** The failure's message. */
  readonly text: string;
  /** Returns a harness whose node is down, with the disk as it was just before the crash. */
  copyNode(): NodeHarness<Message, unknown>;
}

/** Shows a handler's effects to the watcher, and returns the first suspicion that proves true. The run itself is unaffected. */
export function findLoss<Message>(
  subject: ExperimentSubject<Message>,
  effects: readonly Effect[],
): ConfirmedLoss<Message> | undefined {
  for (const [i, effect] of effects.entries())
    for (const suspicion of subject.watcher.onEffect(effect) ?? []) {
      const loss = runUnobserved(() => tryCrash(subject, effects.slice(0, i + 1), suspicion));
      if (loss) return loss;
    }
  return undefined;
}

function tryCrash<Message>(
  { self, peers, nowMs, readDisk, createNode }: ExperimentSubject<Message>,
  effects: readonly Effect[],
  suspicion: CrashSuspicion<Message>,
): ConfirmedLoss<Message> | undefined {
  const { durable, unsynced } = readDisk();
  const before = Object.assign(new DurableDisk(), { durable: durable.copy(), unsynced: [...unsynced] });
  for (const each of effects) {
    if (each.effect === "write") before.write(each.change);
    else if (each.effect === "sync") before.sync();
  }
  const isKept = ({ write }: DiskWrite) =>
    suspicion.keeps === "all" || (suspicion.keeps === "log" && write !== "set" && write !== "delete");
  const survivingWrites = before.unsynced.reduce(
    (mask, write, i) => (isKept(write) ? mask | (1 << i) : mask),
    0,
  );
  const options = { self, peers, nowMs, startsDown: true, disk: before };
  const copyNode = () => new NodeHarness<Message, unknown>({ onMessage() {} }, options);
  const harness = copyNode();
  harness.crash(survivingWrites);
  const loss = restartAndAsk(harness, createNode, suspicion);
  if (loss === undefined) return undefined;
  const crash = `The test crashed it right then${describeUnsyncedWrites(before.unsynced, survivingWrites)}`;
  const text = `${suspicion.action}. ${crash}. After the restart, ${loss}`;
  return { suspicion, effectCount: effects.length, survivingWrites, text, copyNode };
}

/** Performs a confirmed experiment again, on a harness that stands just before the crash, so that the trace shows it. */
export function showLoss<Message>(
  { suspicion, survivingWrites }: ConfirmedLoss<Message>,
  harness: NodeHarness<Message, unknown>,
  createNode: () => Node<Message, unknown>,
  recorder: NodeRecorder | undefined,
): void {
  harness.crash(survivingWrites);
  recorder?.addCrash("", harness.lostWrites, harness.disk);
  restartAndAsk(harness, createNode, suspicion, recorder);
}

/** Returns what the node has forgotten, or undefined if nothing shows. */
function restartAndAsk<Message>(
  harness: NodeHarness<Message, unknown>,
  createNode: () => Node<Message, unknown>,
  suspicion: CrashSuspicion<Message>,
  recorder?: NodeRecorder,
): string | undefined {
  let node: RestartedNode<Message> | undefined;
  try {
    node = new RestartedNode(harness, createNode(), recorder);
    return suspicion.describeLoss(node);
  } catch (error) {
    // Unwritten and endless code have verdicts of their own.
    if (["NotImplemented", "RunawayLoop"].includes(Object(error).name)) throw error;
    // A node may object to a question that no correct peer would ask, which says nothing about its disk.
    return node?.wasAsked ? undefined : `it threw ${String(error)}`;
  }
}

/**
 * Returns an invariant that tests the suspicions of each node's watcher in a simulation. After the crash,
 * the other nodes stand still, and the test asks its question in the name of one of them.
 *
 * @param peers Every ID that a node or a question may use.
 */
export function confirmDurability<Message>(
  anomaly: Anomaly,
  watchers: ReadonlyMap<NodeId, DurabilityWatcher<Message>>,
  peers: readonly NodeId[],
): Invariant {
  let found: { loss: ConfirmedLoss<Message>; createNode: () => Node<Message, unknown> } | undefined;
  return {
    anomaly,
    interrupt({ node: self, kind, from, message, timer, ms: nowMs }, effects, host) {
      const watcher = watchers.get(self);
      if (!watcher) return undefined;
      if (kind === "message") watcher.onReceive(from as NodeId, message as Message);
      else if (kind === "timer") watcher.onTimer?.(timer);
      else watcher.onStart(host.disk.durable);
      const createNode = () => host.createNode?.(host.incarnation) as Node<Message, unknown>;
      const loss = findLoss({ self, peers, nowMs, watcher, readDisk: () => host.disk, createNode }, effects);
      found = loss && { loss, createNode };
      return loss?.effectCount;
    },
    onEvent({ node }, { recorder: trace }) {
      if (!found) return undefined;
      const { loss, createNode } = found;
      const harness = loss.copyNode();
      const recorder =
        trace instanceof Trace ? new NodeRecorder(trace, node, () => harness.nowMs) : undefined;
      runUnobserved(() => showLoss(loss, harness, createNode, recorder));
      return { anomaly: loss.suspicion.anomaly, text: `${loss.text}.`, ms: harness.nowMs };
    },
  };
}
