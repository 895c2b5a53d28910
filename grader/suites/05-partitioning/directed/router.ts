/* Directed runs for the router's steps. Each passes on a router that lacks the later steps. */
import { assertThat, checkNodeRun, receiveAndSettle, vary, waitFor } from "#engine/testkit/index.ts";
import { app, NodeHarness, type NodeId } from "#lib/sim";
import { type Exercise, type RouterMessage, type ShardMap, shardOf } from "#protocol/05-partitioning";
import { RouterModel } from "../model/router.ts";
import { maxLagMs, reassign, shardIds } from "../model/setup.ts";
import { anomalies } from "../rules.ts";

const retryMs = 1_000;

/** Its successor has version 10, which is the smaller one as a string. */
const firstMap: ShardMap = { version: 9, owners: Object.fromEntries(shardIds.map((shard) => [shard, "n1"])) };

/** Runs a router whose commands all read one key, and counts its messages. */
class RouterRun {
  readonly key = vary("k");
  readonly node: NodeHarness<RouterMessage, unknown>;

  constructor(work: Exercise) {
    this.node = new NodeHarness(new work.Router({ directory: "d", retryMs }), {
      self: "r1",
      peers: ["d", "n1", "n2"],
    });
  }

  deliver(from: NodeId, message: RouterMessage): void {
    receiveAndSettle(this.node, from, message);
  }

  execute(seq: number): void {
    this.deliver(app, { type: "Execute", seq, op: "get", key: this.key, value: null });
  }

  countSent(type: string): number {
    return this.node.sent.filter(({ message }) => message.type === type).length;
  }

  /** Checks the messages since the previous call against their limits. A type without a limit isn't checked. */
  assertAtMost(limits: { readonly GetMap?: number; readonly Request?: number }, when: string): void {
    for (const [type, limit] of Object.entries(limits)) {
      const count = this.countSent(type);
      assertThat(
        count <= limit,
        type === "GetMap" ? anomalies.needlessLookup : anomalies.needlessRetransmission,
        `the number of ${type}s ${when}: expected ${limit === 0 ? "none" : `at most ${limit}`}, got ${count}`,
      );
    }
    this.node.clearSent();
  }
}

/** Starts a router that has `firstMap`, and has sent command 1 according to it. */
function startWithMap(work: Exercise): RouterRun {
  const run = new RouterRun(work);
  run.execute(1);
  run.deliver("d", { type: "MapReply", map: firstMap });
  run.node.clearSent();
  return run;
}

/** Submits several commands before the first map, including falsy fields, and then repeats every Done. */
export function checkEarlyCommands(work: Exercise): void {
  checkNodeRun<RouterMessage, RouterModel>(
    (random, node) => new RouterModel(work, random, node, { hasMoves: false }),
    (_, node) => {
      for (const [seq, key] of ["", vary("k"), vary("k")].entries())
        node.deliver(app, { type: "Execute", seq, op: "put", key, value: "" });
      node.runHealthy(4 * maxLagMs);
      for (const envelope of node.network.delivered.filter(({ message }) => message.type === "Done"))
        node.transmit(envelope);
    },
  );
}

export function checkMapIsCached(work: Exercise): void {
  const run = startWithMap(work);
  run.execute(2);
  run.assertAtMost({ GetMap: 0, Request: 1 }, "for one new command, with the map cached");
}

export function checkRetransmissionBudget(work: Exercise): void {
  const run = new RouterRun(work);
  run.execute(1);
  run.node.advance(0.6 * retryMs);
  // A router may ask for the map at its start, as well as for its first command.
  run.assertAtMost({ GetMap: 2 }, "for one command, before retryMs had passed");
  run.deliver("d", { type: "MapReply", map: firstMap });
  run.deliver("n1", { type: "Done", seq: 1, value: null });
  run.node.clearSent();
  run.node.advance(3 * retryMs);
  // A stray GetMap may fit the budget per 1,000 operations, but one every retryMs doesn't.
  assertThat(
    run.countSent("GetMap") < 3,
    anomalies.needlessLookup,
    "the router has a map that no server has rejected, but keeps sending GetMaps. Expected the MapReply to stop them",
  );
  run.assertAtMost({ Request: 0 }, "after every message had been answered");
  run.execute(2);
  run.node.advance(0.9 * retryMs);
  run.assertAtMost({ Request: 1 }, "for one command, before retryMs had passed");
}

/** Leaves a GetMap, and then a Request, unanswered while other commands keep arriving. */
export function checkBusyRouter(work: Exercise): void {
  const withoutMap = new RouterRun(work);
  withoutMap.execute(1);
  withoutMap.node.clearSent();
  for (const [type, run] of [
    ["GetMap", withoutMap],
    ["Request", startWithMap(work)],
  ] as const) {
    const isResent = () =>
      run.node.sent.some(
        ({ message }) => message.type === type && (message.type !== "Request" || message.seq === 1),
      );
    let seq = 1;
    assertThat(
      waitFor(run.node, { until: isResent, paceMs: retryMs, disturb: () => run.execute(++seq) }),
      anomalies.missingRetransmission,
      `the router's ${type} for its first command was lost, and a new command then arrived every ${retryMs / 2} ms. ` +
        `Expected a retransmission after retryMs, ${retryMs} ms, got none`,
    );
  }
}

/** Loses the GetMap that follows a rejection. The server stays silent, so no second rejection prompts another. */
export function checkLostRefresh(work: Exercise): void {
  const run = startWithMap(work);
  run.deliver("n1", { type: "WrongShard", seq: 1, version: firstMap.version });
  const situation = `the router got WrongShard for its cached map, version ${firstMap.version}`;
  assertThat(
    run.countSent("GetMap") > 0,
    anomalies.missingLookup,
    `${situation}. Expected a GetMap, got none`,
  );
  run.node.clearSent();
  assertThat(
    waitFor(run.node, { until: () => run.countSent("GetMap") > 0, paceMs: retryMs }),
    anomalies.missingRetransmission,
    `${situation}, and sent a GetMap, which was lost. Expected another after retryMs, ${retryMs} ms, got none`,
  );
}

/** Delivers each kind of message that tells the router nothing new. */
export function checkOldNews(work: Exercise): void {
  const run = startWithMap(work);
  const reject = () => run.deliver("n1", { type: "WrongShard", seq: 1, version: firstMap.version });
  reject();
  run.assertAtMost({ Request: 0 }, "after a WrongShard for the cached map, before another map had arrived");
  run.deliver("d", { type: "MapReply", map: firstMap });
  const hasAskedAgain = run.countSent("GetMap") > 0;
  run.assertAtMost({ Request: 0 }, "in response to a map with the cached version");
  reject();
  assertThat(
    run.countSent("GetMap") > 0 || hasAskedAgain,
    anomalies.missingLookup,
    "the directory answered a GetMap with version 9, which the router already had, " +
      "and a server then rejected that version again. Expected another GetMap, got none",
  );
  run.deliver("d", { type: "MapReply", map: reassign(firstMap, shardOf(run.key), "n2") });
  assertThat(
    run.node.sent.some(({ to }) => to === "n2"),
    anomalies.missingRequest.of(run.key),
    "version 10 of the map moved a pending command's shard to n2. Expected a Request to n2 at once, got none",
  );
  run.node.clearSent();
  run.deliver("d", { type: "MapReply", map: firstMap });
  reject();
  assertThat(
    run.node.sent.every(({ to }) => to !== "n1"),
    anomalies.staleMap.of(run.key),
    "version 9 of the map arrived after version 10, and the router sent a Request to the old owner, n1",
  );
  run.assertAtMost(
    { GetMap: 0, Request: 1 },
    "after a late map and a late WrongShard of version 9, with version 10 cached",
  );
  run.deliver("n2", { type: "Done", seq: 1, value: null });
  reject();
  // n2 rejected a duplicate of the Request before it had learned that it owns the shard.
  run.deliver("n2", { type: "WrongShard", seq: 1, version: firstMap.version + 1 });
  run.assertAtMost({ GetMap: 0, Request: 0 }, "after a late WrongShard for a finished command");
}

/** Has commands pile up behind a GetMap that is never answered. */
export function checkSharedLookup(work: Exercise): void {
  const run = new RouterRun(work);
  for (const seq of [1, 2, 3]) run.execute(seq);
  run.assertAtMost({ GetMap: 1 }, "for three commands that arrived before the first map");
  run.node.advance(1.5 * retryMs);
  run.execute(4);
  run.assertAtMost({ GetMap: 1 }, "in the next 1.5 times retryMs, with no reply and one more command");
}
