/*
 * Faults that are aimed at a leader, a snapshot or a commit. Random faults seldom leave a whole stack running for long
 * enough to reach those. Each plan runs the clients through its fault, and leaves the cluster healthy.
 */
import { app, type NodeId, type SimEvent } from "#lib/sim";
import type { GroupId } from "#protocol/19-your-database";
import { anomalies } from "../rules.ts";
import type { Driver } from "./driver.ts";
import type { Load } from "./load.ts";
import type { Task } from "./tasks.ts";

/** The script of a scenario, or one step of it. */
export type Plan = (load: Load) => Task;

/** Records a change in a node's health, which restarts the deadlines. */
function setCondition(driver: Driver, node: NodeId, condition?: string): void {
  if (condition) driver.faultyNodes.set(node, condition);
  else driver.faultyNodes.delete(node);
  driver.stableFromMs = Math.max(driver.stableFromMs, driver.sim.now);
}

/** Crashes nodes, and returns a function that restarts them. */
export function crash(driver: Driver, ...nodes: readonly NodeId[]): () => void {
  const victims = nodes.filter((node) => !driver.sim.isDestroyed(node));
  if (driver.without === "restarts") {
    const heals = victims.map((node) => isolate(driver, node));
    return () => {
      for (const heal of heals) heal();
    };
  }
  for (const node of victims) {
    setCondition(driver, node, "down");
    driver.sim.crash(node);
  }
  return () => {
    for (const node of victims) {
      setCondition(driver, node);
      driver.sim.restart(node);
    }
  };
}

export function destroy(driver: Driver, node: NodeId): void {
  if (driver.without === "moves") return;
  setCondition(driver, node, "gone for good");
  driver.sim.destroy(node);
}

/** Cuts a node off from `peers`, and returns a function that reconnects it. */
export function isolate(driver: Driver, node: NodeId, peers = driver.config.nodes): () => void {
  const { sim } = driver;
  const others = peers.filter((peer) => peer !== node);
  const links = others.flatMap((peer) => [[node, peer] as const, [peer, node] as const]);
  const condition = peers === driver.config.nodes ? "cut off" : `cut off from ${others.join(" and ")}`;
  setCondition(driver, node, condition);
  sim.note("", `${node} is ${condition}`);
  for (const [from, to] of links) sim.blockLink(from, to);
  return () => {
    setCondition(driver, node);
    sim.note("", `${node} is reachable again`);
    for (const [from, to] of links) sim.unblockLink(from, to);
  };
}

/** Returns the winner of a group's latest election, after waiting for another if that node is down. */
export function* findLeader(driver: Driver, group: GroupId): Task<NodeId> {
  const getLeader = () => driver.leaders.get(group)?.node ?? "";
  const isKnown = () => getLeader() !== "" && driver.sim.isUp(getLeader());
  if (!isKnown()) yield* driver.waitFor(isKnown, 3_000);
  if (isKnown()) return getLeader();
  const text = `${group} has needed a leader for 3 seconds, but no node has sent its application Elected with a new term.`;
  return yield* driver.fail(anomalies.noLeader.of(group), text);
}

function pickGroup({ random, config }: Driver): GroupId {
  return random.pick(Object.keys(config.groups));
}

function setClockBack({ sim, without }: Driver, node: NodeId, byMs: number): void {
  if (without === "clock jumps") return;
  sim.clock(node).jump(sim.now, -byMs);
  sim.note(node, `the clock of ${node} jumps back by ${byMs} ms`);
}

/** Waits until requests are in flight, and half of the time until one has just been acknowledged. */
function* waitForTraffic(driver: Driver): Task {
  yield* driver.sleep(20 + driver.random.int(100));
  if (driver.random.next() < 0.5)
    yield* driver.waitFor(({ inApp, kind }) => inApp && kind === "message", 200);
}

export function* restartAll(load: Load): Task {
  const { driver } = load;
  const running = load.run(2);
  yield* waitForTraffic(driver);
  const restart = crash(driver, ...driver.config.nodes);
  yield* driver.sleep(50);
  for (const node of driver.config.nodes) setClockBack(driver, node, 1_000);
  restart();
  yield* running;
  yield* load.audit();
}

export function* crashLeader(load: Load): Task {
  const { driver } = load;
  const running = load.run(2);
  yield* waitForTraffic(driver);
  const group = pickGroup(driver);
  const restart = crash(driver, yield* findLeader(driver, group));
  yield* running;
  yield* load.audit();
  yield* findLeader(driver, group);
  restart();
}

/**
 * Sets a node's clock back while it is waiting for a dead leader. This isn't for transactions, because chapter 14 lets a
 * gateway time its locks with that clock.
 */
export function* jumpClockDuringFailover(load: Load): Task {
  const { driver } = load;
  const node = driver.config.nodes.at(-1)!;
  yield* load.run(1, { node });
  const restart = crash(driver, yield* findLeader(driver, pickGroup(driver)));
  const running = load.run(1, { node });
  yield* driver.sleep(40);
  setClockBack(driver, node, 60_000);
  yield* running;
  restart();
}

/** Cuts a leader off, with its clocks as wrong as they may be, while clients keep asking it too. */
export function* deposeLeader(load: Load): Task {
  const { driver } = load;
  const { sim, config } = driver;
  const running = load.run(3);
  yield* waitForTraffic(driver);
  const leader = yield* findLeader(driver, pickGroup(driver));
  for (const node of config.nodes) sim.clock(node).drift(sim.now, node === leader ? 0.95 : 1.05);
  sim.note(leader, `the clock of ${leader} runs 5% slow, and the others 5% fast`);
  setClockBack(driver, leader, 2_000);
  const heal = isolate(driver, leader);
  // A leader with a lease may answer all of those requests, so send more once it has a successor.
  const elected = driver.spawn(waitForElection(driver));
  yield* running;
  yield* elected;
  yield* load.run(2);
  // The old leader now has proposals whose places in the log have gone to other entries.
  const rest = load.run(1);
  yield* driver.sleep(20);
  heal();
  yield* rest;
}

function waitForElection(driver: Driver): Task {
  return driver.waitFor(
    ({ inApp, message }) => inApp && (message as { type?: string })?.type === "Elected",
    600,
  );
}

/** Runs the clients for a while, and lets `heal` end a fault on time even if they are stuck. */
function* runThroughFault(load: Load, durationMs: number, heal: () => void): Task {
  const { driver } = load;
  const endMs = driver.sim.now + durationMs;
  driver.stableFromMs = Math.max(driver.stableFromMs, endMs);
  driver.sim.at(endMs, heal);
  while (driver.sim.now <= endMs) {
    yield* load.run(2, { thinkMs: 60 });
    yield* driver.sleep(10);
  }
}

/** Cuts a leader off from its followers only, so that other nodes can still send it requests. */
export function* splitLeader(load: Load): Task {
  const { driver } = load;
  const { groups, nodes } = driver.config;
  const group = pickGroup(driver);
  yield* load.audit(nodes.at(-1));
  const heal = isolate(driver, yield* findLeader(driver, group), groups[group]);
  // To any other group, this is a partial partition, in which Raft without PreVote needn't make progress.
  if (Object.keys(groups).length > 1) return yield* runThroughFault(load, 1_500, heal);
  yield* waitForElection(driver);
  yield* load.run(2, { node: groups[group]!.find((id) => !driver.faultyNodes.has(id))! });
  yield* load.audit(nodes.at(-1));
  heal();
}

/** Deposes a leader while old acknowledgments are still on their way to it. */
export function* delayAcknowledgments(load: Load): Task {
  const { driver } = load;
  const { sim, config } = driver;
  const leader = yield* findLeader(driver, pickGroup(driver));
  setCondition(driver, leader, "slow to receive messages");
  sim.note(leader, `messages to ${leader} take 900 ms longer`);
  sim.slowDown(leader, 900);
  sim.at(sim.now + 500, () => {
    sim.note(leader, `messages from ${leader} are lost`);
    for (const node of config.nodes) if (node !== leader) sim.blockLink(leader, node);
  });
  yield* runThroughFault(load, 1_800, () => {
    sim.slowDown(leader, 0);
    for (const node of config.nodes) if (node !== leader) sim.unblockLink(leader, node);
    sim.note("", `${leader} is reachable again`);
    setCondition(driver, leader);
  });
}

/** Keeps a replica away until it needs a snapshot, and then deposes leaders until it is elected. */
export function* promoteLaggard(load: Load): Task {
  const { driver } = load;
  const group = pickGroup(driver);
  // A former leader has the most state that a snapshot must replace.
  const laggard = yield* findLeader(driver, group);
  const heal = isolate(driver, laggard);
  yield* waitForElection(driver);
  yield* load.run(4);
  const rest = load.run(1);
  heal();
  yield* rest;
  yield* driver.sleep(200);
  for (let attempt = 0; attempt < 6; attempt++) {
    const leader = yield* findLeader(driver, group);
    if (leader === laggard) break;
    const reconnect = isolate(driver, leader);
    yield* waitForElection(driver);
    if ((yield* findLeader(driver, group)) === laggard) yield* load.run(1);
    reconnect();
    yield* driver.sleep(100);
  }
  yield* load.audit();
}

/** Restarts a node twice at the same time of day, and gives the second incarnation the first one's messages. */
export function* redeliverAfterRestart(load: Load): Task {
  const { driver } = load;
  const { sim, config } = driver;
  const node = config.nodes.at(-1)!;
  const delivered: Pick<SimEvent, "ms" | "from" | "message">[] = [];
  const startMs = sim.now;
  const record = ({ node: to, inApp, ms, from, message }: SimEvent) => {
    if (to === node && !inApp && from && from !== app && from !== node) delivered.push({ ms, from, message });
  };
  crash(driver, node)();
  driver.observers.add(record);
  yield* load.run(1, { node, thinkMs: 0 });
  driver.observers.delete(record);
  yield* load.run(1, { node: config.nodes[0]! });
  const elapsedMs = sim.now - startMs;
  crash(driver, node)();
  setClockBack(driver, node, elapsedMs);
  sim.note(node, `the network duplicates the messages that ${node} received ${elapsedMs} ms ago`);
  // Each duplicate arrives 5 ms before a fresh reply would.
  for (const { ms, from, message } of delivered)
    sim.at(ms + elapsedMs - 15, () => sim.redeliver(from!, node, message));
  yield* load.run(1, { node, thinkMs: 0 });
}

/** Crashes the clients' node at each phase of a transaction in turn. */
export function* crashGateway(load: Load): Task {
  const { driver } = load;
  const node = driver.config.nodes.at(-1)!;
  for (let delayMs = 100 + driver.random.int(40); delayMs < 300; delayMs += 40) {
    const running = load.run(1, { node, thinkMs: 0 });
    yield* driver.sleep(delayMs);
    const restart = crash(driver, node);
    yield* driver.sleep(driver.random.pick([1, 150]));
    restart();
    yield* running;
    yield* load.audit();
  }
}

/** Takes every group's majority away for a long time, while the clients' node stays up. */
export function* loseMajorities(load: Load, durationMs = 15_000): Task {
  const { driver } = load;
  const { nodes } = driver.config;
  // Let the last transaction release its locks, so that these get as far as their commits.
  yield* driver.sleep(100);
  const running = load.run(1, { node: nodes.at(-1)!, thinkMs: 0 });
  yield* driver.sleep(40 + driver.random.int(160));
  const restart = crash(driver, ...nodes.slice(0, -1));
  driver.stableFromMs = driver.sim.now + durationMs;
  yield* driver.sleep(durationMs);
  restart();
  yield* running;
  // A transaction that was reported as failed may still be running.
  yield* driver.sleep(800);
}

/** Sends requests to each node in turn. */
export function* visitEveryNode(load: Load): Task {
  for (const node of load.driver.config.nodes) yield* load.run(1, { node });
}

/** Takes each replica's node down in turn, as a rolling upgrade does. */
export function* restartInTurn(load: Load): Task {
  const { driver } = load;
  const { nodes } = driver.config;
  for (const node of nodes.slice(0, -1)) {
    const restart = crash(driver, node);
    // This empties the leader cache of the clients' node.
    crash(driver, nodes.at(-1)!)();
    yield* load.run(1, { node: nodes.at(-1)! });
    restart();
  }
}

/** Slows down one node's replies, so that its requests overlap with newer answers elsewhere. */
export function* slowDownGateway(load: Load): Task {
  const { driver } = load;
  const { sim, config } = driver;
  const node = config.nodes.at(-1)!;
  sim.note(node, `messages to ${node} take 250 ms longer`);
  sim.slowDown(node, 250);
  setCondition(driver, node, "slow to receive messages");
  yield* load.run(4);
  sim.slowDown(node, 0);
  setCondition(driver, node);
}

/** Strands a transaction at each of its phases in turn, and lets it go on once its client has long moved on. */
export function* strandGateway(load: Load): Task {
  const { driver } = load;
  const node = driver.config.nodes.at(-1)!;
  for (let delayMs = 50 + driver.random.int(40); delayMs < 210; delayMs += 40) {
    const running = load.run(1, { node, thinkMs: 0 });
    yield* driver.sleep(delayMs);
    const heal = isolate(driver, node);
    yield* running;
    yield* load.run(1);
    heal();
    yield* driver.sleep(700);
    yield* load.audit();
  }
}
