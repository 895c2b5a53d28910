/*
 * Requests that are aimed at a leader whose state is behind its log, or whose log is about to be overwritten.
 *
 * A new leader has every committed entry, but applies the last ones only after a round trip. Anything that it decides
 * from its state in that window may be stale. These plans hold the window open, by dropping its followers' messages.
 */
import type { NodeId } from "#lib/sim";
import type { GroupId } from "#protocol/19-your-database";
import {
  blockLinks,
  crash,
  destroy,
  findLeader,
  hasSynced,
  isolate,
  type Plan,
  waitForElection,
} from "../faults.ts";
import { listGatewayOnlyNodes } from "../layouts.ts";
import { Load } from "../load.ts";
import { createWriterWorkload } from "../shard-workload.ts";
import type { Task } from "../tasks.ts";
import { move, split } from "./split.ts";

const founders = ["n1", "n2", "n3"];

/** The node that is helped to win: the last leader, one of its followers, or n1 whichever it was. */
type Winner = "leader" | "follower" | "n1";

interface WindowOptions {
  readonly group?: GroupId;
  readonly members?: readonly NodeId[];
  /** How long the window stays open. The default lets a router try every member. */
  readonly durationMs?: number;
  /** Sends the requests. By default, the workloads are audited through the leader's node and through the last node. */
  probe?(load: Load, leader: NodeId): Task;
}

function auditTwice(load: Load, leader: NodeId): Task {
  const nodes = [leader, ...listGatewayOnlyNodes(load.driver.config)];
  return load.driver.spawn(...nodes.map((node) => load.audit(node)));
}

/** Helps `candidate` to win an election before it learns about any more commits, and probes whoever does win. */
function* probeWindow(load: Load, candidate: NodeId, isRestarted: boolean, options: WindowOptions): Task {
  const { driver } = load;
  const { sim, config } = driver;
  const { group = "s1", members = founders, durationMs = 350, probe = auditTwice } = options;
  const others = members.filter((id) => id !== candidate);
  const outsiders = listGatewayOnlyNodes(config);
  const previous = driver.leaders.get(group)!;
  const readmit = blockLinks(driver, others, [candidate]);
  const restart = crash(driver, ...others);
  // The last node forgets its cached leaders and ranges.
  crash(driver, ...outsiders, ...(isRestarted ? [candidate] : []))();
  yield* driver.waitFor(
    (event) => event.node === candidate && event.kind === "timer" && hasSynced(event),
    400,
  );
  readmit();
  restart();
  yield* driver.waitFor(() => driver.leaders.get(group) !== previous, 3_000);
  const leader = yield* findLeader(driver, group);
  const followers = members.filter((id) => id !== leader);
  const closeWindow = blockLinks(driver, followers, [leader]);
  // After a split, the other half must not get to serve the requests.
  const reconnects = [blockLinks(driver, followers, outsiders), blockLinks(driver, outsiders, followers)];
  const history = isRestarted || leader !== candidate ? "had restarted" : "had led before";
  driver.injectedFault =
    `${leader} ${history}, and was elected in ${group} at ${sim.now} ms. The grader sent requests at once, ` +
    `and blocked its commits for ${durationMs} ms, so that its state would stay behind its log.`;
  sim.note(
    "",
    `messages from ${followers.join(" and ")} to ${leader}, the new leader of ${group}, are lost for ${durationMs} ms`,
  );
  driver.stableFromMs = sim.now + durationMs + 50;
  const probing = driver.spawn(probe(load, leader));
  yield* driver.sleep(durationMs);
  closeWindow();
  yield* driver.sleep(50);
  for (const reconnect of reconnects) reconnect();
  yield* probing;
}

/** Runs an operation at the leader's node, so that it ends before the followers know that its last entry is committed. */
function* runAtLeader(load: Load, group = "s1"): Task<NodeId> {
  const { driver } = load;
  const node = yield* findLeader(driver, group);
  driver.pin = { node, untilMs: driver.sim.now + 1_000 };
  yield* load.run(1, { node, thinkMs: 0 });
  driver.pin = undefined;
  return node;
}

/** Restarts the group at the instant of an acknowledgment. The leader would replay its own entries, and a follower another's. */
export function probeAfterRestart(winner: Winner, options: WindowOptions = {}): Plan {
  return function* (load) {
    const leader = yield* runAtLeader(load, options.group);
    const follower = (options.members ?? founders).find((id) => id !== leader)!;
    yield* probeWindow(load, { leader, follower, n1: "n1" }[winner], true, options);
  };
}

/** Sends a new leader new commands, instead of reads and duplicates. */
export function writeInWindow(winner: Winner, options: WindowOptions = {}): Plan {
  const probe = (load: Load) => load.run(1, { node: load.driver.config.nodes.at(-1)!, thinkMs: 0 });
  return probeAfterRestart(winner, { ...options, probe });
}

/** Takes the child off n1, so that a request which reaches only that node can be answered only by the parent. */
export function* separateChild(load: Load): Task {
  // A lock that stayed behind in the parent would make it refuse reads, instead of answering them wrongly.
  yield* load.driver.sleep(100);
  yield* split(load, { node: "n1" });
  yield* move(load, "s2", "n1", "n5");
  yield* load.driver.sleep(200);
  destroy(load.driver, "n5");
}

/** Elects a former leader, whose memory still has whatever it knew when it last led. */
export function probeFormerLeader(options: WindowOptions = {}): Plan {
  return function* (load) {
    const { driver } = load;
    const former = yield* runAtLeader(load, options.group);
    yield* driver.sleep(70);
    const heal = isolate(driver, former);
    yield* waitForElection(driver);
    heal();
    yield* driver.sleep(120);
    yield* runAtLeader(load, options.group);
    yield* probeWindow(load, former, false, options);
  };
}

/** Asks a leader that hasn't yet reapplied a move to move the new member on, and then relies on its acknowledgment. */
export function* moveInWindow(load: Load): Task {
  const { driver } = load;
  yield* move(load, "s1", "n1", "n4");
  destroy(driver, "n1");
  yield* driver.sleep(200);
  yield* load.run(1);
  yield* probeWindow(load, "n2", true, {
    members: ["n2", "n3", "n4"],
    probe: (_, leader) => driver.spawn(move(load, "s1", "n4", "n5", leader), auditTwice(load, leader)),
  });
  destroy(driver, "n4");
  crash(driver, "n3");
  // If a member has missed the move, Raft may need many elections.
  driver.stableFromMs = driver.sim.now + 7_000;
}

/** Sends a parent that hasn't yet reapplied a split a duplicate of it, and a split of the range that it gave away. */
export const splitInWindow = probeAfterRestart("follower", {
  probe: (load, node) =>
    load.driver.spawn(split(load, { node }), split(load, { key: "accounts/D", newGroup: "s3", node })),
});

/** Has a deposed leader accept requests, and then apply its successor's entries at the same indexes. */
export function overwriteProposals(group = "s1"): Plan {
  return function* (load) {
    const { driver } = load;
    const leader = yield* runAtLeader(load, group);
    yield* driver.sleep(70);
    const heal = isolate(driver, leader);
    driver.pin = { node: leader, untilMs: Number.POSITIVE_INFINITY };
    const waiting = load.audit(leader);
    const writer = new Load(driver, [createWriterWorkload(driver)]);
    const writing = writer.run(1, { node: leader, thinkMs: 0 });
    yield* waitForElection(driver);
    yield* load.audit();
    yield* new Load(driver, [createWriterWorkload(driver, "V")]).run(2);
    heal();
    driver.injectedFault = `${leader} was isolated until ${driver.sim.now} ms. It accepted requests, while its successor committed others.`;
    driver.pin = { node: leader, untilMs: driver.sim.now + 200 };
    yield* waiting;
    yield* writing;
    driver.pin = undefined;
  };
}
