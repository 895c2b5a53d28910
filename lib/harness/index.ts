/**
 * Drives a cluster by hand, as `NodeHarness` in `#lib/sim` does one node. You play the network: every message waits
 * until you deliver, duplicate or drop it, and no timer fires and no node crashes unless you say so.
 *
 * A {@link ClusterHarness} wraps the same simulator that grades you, so nodes, disks and invariants behave as they do
 * there. Each decision is a {@link Move}, which is plain data. A move names a message by its sender, its receiver and its
 * type, so a list of moves can be saved with {@link formatMoves}, and played again after the code has changed. The
 * book's puzzles and its workbench use this module too.
 *
 * Nodes are never copied. To undo a move, play the earlier ones on a new cluster. A crash always loses all unsynced
 * writes, whereas the nemesis may keep some of them.
 *
 * The module also has the grader's crash experiments ({@link findLoss}), which restart a new instance of one node on a copy
 * of its disk, and ask it what it remembers.
 *
 * @example
 * ```ts example
 * import { ClusterHarness, formatMoves } from "#lib/harness";
 * import { app, type Context, type NodeId } from "#lib/sim";
 *
 * type Message = { type: "Buy" } | { type: "Sold"; total: number };
 * class Shop {
 *   total = 0;
 *   onMessage(ctx: Context<Message>, from: NodeId): void {
 *     ctx.send(from, { type: "Sold", total: ++this.total });
 *   }
 * }
 * class Buyer {
 *   onStart(ctx: Context<Message, string>): void {
 *     ctx.send("shop", { type: "Buy" });
 *     ctx.setTimer("retry", 100);
 *   }
 *   onTimer(ctx: Context<Message, string>): void {
 *     this.onStart(ctx);
 *   }
 *   onMessage(ctx: Context<Message, string>, from: NodeId, message: Message): void {
 *     ctx.send(app, message);
 *   }
 * }
 * const cluster = new ClusterHarness({ nodes: { shop: () => new Shop() }, clients: { ann: () => new Buyer() } });
 * cluster.deliver("ann", "shop", "Buy");
 * cluster.drop("shop", "ann", "Sold");
 * cluster.fire("ann", "retry");
 * cluster.deliver("ann", "shop", "Buy");
 * cluster.deliver("shop", "ann", "Sold");
 * console.log(JSON.stringify(cluster.sentToApp("ann"))); // → [{"type":"Sold","total":2}]
 * console.log(formatMoves(cluster.moves.slice(0, 3))); // → deliver.ann.shop.Buy+drop.shop.ann.Sold+fire.ann.retry
 * ```
 *
 * @module
 */
export { type ClaimReader, checkClaims, type DurabilityClaim } from "./claims.ts";
export { ClusterDriver, type DrivenRun, type WaitingItem } from "./cluster-driver.ts";
export {
  ClusterHarness,
  type ClusterHarnessOptions,
  listTakeoverFaults,
  type MoveOptions,
  type TakeOverOptions,
} from "./cluster-harness.ts";
export {
  type ConfirmedLoss,
  type CrashSuspicion,
  confirmDurability,
  type DurabilityWatcher,
  type ExperimentSubject,
  findLoss,
  showLoss,
} from "./crash-experiment.ts";
export {
  describeMove,
  findHandlingNode,
  formatMoves,
  getMoveType,
  type MidHandlerCrash,
  type Move,
  type MoveSelector,
  parseMoves,
} from "./moves.ts";
export { NodeRecorder } from "./node-recorder.ts";
export type { RestartedNode } from "./restarted-node.ts";
