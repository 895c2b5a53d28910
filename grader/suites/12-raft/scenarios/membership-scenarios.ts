import type { NodeId } from "#lib/sim";
import { numberedIds, serverIds } from "./config.ts";
import { verifyProgress } from "./replication-scenarios.ts";
import { hasEntries, type Script, type ScriptDriver, scripted } from "./script-driver.ts";

/** Requests a membership change, and retries until it is committed. */
function* commitChange(driver: ScriptDriver, type: "AddServer" | "RemoveServer", server: NodeId): Script {
  const isDone = () => driver.cluster.members.includes(server) === (type === "AddServer");
  for (let tries = 0; !isDone(); tries++) {
    const members = [...driver.cluster.members];
    const leader = yield* driver.awaitLeader(members);
    const { refusals } = driver.store(leader);
    driver.change(leader, { type, server });
    const untilMs = driver.sim.now + 1_000;
    const isOver = () =>
      isDone() || (tries < 5 && (driver.store(leader).refusals > refusals || driver.sim.now > untilMs));
    yield [`the configuration ${type === "AddServer" ? "with" : "without"} ${server} is committed`, isOver];
    // The leader refused with "not now", because it must first commit an entry in its own term.
    if (!isDone() && driver.store(leader).refusals > refusals) yield* driver.replicate(leader, [leader]);
  }
  if (type === "RemoveServer") driver.crash(server);
}

/**
 * Reproduces the bug in single-server changes (Ongaro, raft-dev, 2015). n1 leads n1 to n4, and its entry that adds n5
 * reaches only n5. Then n3 and n4 elect n2, which removes n1 and replicates that entry to n3, a majority of the
 * remaining three. Finally n4 reconnects to n1 and n5, which form a disjoint majority.
 */
function* competingChanges(driver: ScriptDriver): Script {
  const first = ["n1", "n2", "n3", "n4"];
  // A server that denied n1 its vote may time out before the first heartbeat arrives, and must not take over.
  yield* driver.elect("n1", ["n2", "n3", "n4"], true);
  yield* driver.replicate("n1", first);
  driver.dropFilter = (from, to, message) => from === "n1" && to !== "n5" && hasEntries(message);
  driver.change("n1", { type: "AddServer", server: "n5" });
  const has = (id: NodeId) => driver.mirror(id).latestMembers().members.includes("n5");
  yield ["n5 has the entry that adds it", () => has("n5")];
  driver.isolate("n1", "n5");
  driver.dropFilter = (from, to, message) => from === "n2" && to === "n4" && hasEntries(message);
  yield* driver.elect("n2", ["n3", "n4"]);
  const { refusals } = driver.store("n2");
  driver.change("n2", { type: "RemoveServer", server: "n1" });
  const isOver = () => driver.store("n2").refusals > refusals || !driver.cluster.members.includes("n1");
  yield ["n2 has committed or refused the change", isOver];
  if (!driver.cluster.members.includes("n1")) {
    driver.heal();
    driver.isolate("n2", "n3");
    yield* driver.elect("n1", ["n4", "n5"]);
    yield* driver.replicate("n1", ["n1", "n4", "n5"]);
  }
  driver.dropFilter = undefined;
  driver.heal();
  yield* verifyProgress(driver);
  yield* commitChange(driver, "AddServer", "n5");
  yield* commitChange(driver, "RemoveServer", "n1");
  yield* verifyProgress(driver);
}

export const membershipScenarios = {
  grow: scripted(
    "grow",
    { members: ["n1"], joining: serverIds(4, 2), isDurable: true },
    function* (driver): Script {
      yield* verifyProgress(driver);
      for (const id of serverIds(4, 2)) {
        yield* commitChange(driver, "AddServer", id);
        yield* verifyProgress(driver);
      }
      const leader = yield* driver.awaitLeader();
      driver.crash(leader, driver.except(leader)[0] as NodeId);
      const others = driver.cluster.ids.filter((id) => driver.sim.isUp(id));
      const next = yield* driver.awaitLeader(others);
      yield* driver.replicate(next, others);
    },
  ),
  shrink: scripted("shrink", { members: serverIds(5), isDurable: true }, function* (driver): Script {
    yield* verifyProgress(driver);
    for (let left = 5; left > 1; left--) {
      const leader = yield* driver.awaitLeader([...driver.cluster.members]);
      const other = driver.cluster.members.find((id) => id !== leader) as NodeId;
      yield* commitChange(driver, "RemoveServer", other);
      yield* verifyProgress(driver);
    }
  }),
  leaderRemoved: scripted(
    "leader-removed",
    { members: serverIds(4), isDurable: true },
    function* (driver): Script {
      for (let round = 0; round < 2; round++) {
        const leader = yield* driver.awaitLeader([...driver.cluster.members]);
        yield* driver.replicate(leader, [leader]);
        yield* removeLeader(driver, leader);
        yield* verifyProgress(driver);
      }
    },
  ),
  lastCopy: scripted("last-copy", { members: serverIds(2), isDurable: true }, removedLeaderHasOnlyReplica),
  twoChanges: scripted(
    "two-changes",
    { members: numberedIds(4), joining: ["n5"], isDurable: true },
    competingChanges,
  ),
};

/**
 * n1 removes itself from [n1 n10], and crashes before n10 receives the entry. n10 can't win an election against n1's
 * longer log, so the cluster recovers only if n1 still campaigns (thesis §4.2.2).
 */
function* removedLeaderHasOnlyReplica(driver: ScriptDriver): Script {
  yield* driver.elect("n1", ["n10"]);
  yield* driver.replicate("n1", ["n1", "n10"]);
  driver.dropFilter = (from, _, message) => from === "n1" && hasEntries(message);
  driver.change("n1", { type: "RemoveServer", server: "n1" });
  const n1 = driver.mirror("n1");
  const isDurable = () =>
    !n1.latestMembers().members.includes("n1") && n1.latestMembers().index < n1.durableEnd;
  yield ["the entry that removes n1 is durable on n1", isDurable];
  driver.crash("n1");
  driver.dropFilter = undefined;
  driver.restart("n1");
  const isDone = () => !driver.cluster.members.includes("n1");
  const hasLeader = () => driver.leader() !== undefined;
  yield ["n1 or n10 leads again", () => isDone() || hasLeader()];
  // A leader can commit earlier entries only along with one from its own term, so give it a command.
  if (!isDone()) driver.propose(driver.leader() as NodeId);
  yield ["the configuration without n1 is committed", isDone];
  driver.crash("n1");
  yield* verifyProgress(driver);
}

/**
 * Has a leader remove itself while it can reach only one other member, which is enough only if it wrongly counts
 * itself.
 */
function* removeLeader(driver: ScriptDriver, leader: NodeId): Script {
  const [one = "", ...others] = driver.cluster.members.filter((id) => id !== leader);
  for (const id of others) driver.disconnect(leader, id);
  driver.change(leader, { type: "RemoveServer", server: leader });
  const has = (id: NodeId) => !driver.mirror(id).latestMembers().members.includes(leader);
  yield [`${one} has the entry that removes ${leader}`, () => has(one)];
  yield* driver.sleep(30);
  driver.heal();
  const isDone = () => !driver.cluster.members.includes(leader);
  const untilMs = driver.sim.now + 500;
  yield [`the configuration without ${leader} is committed`, () => isDone() || driver.sim.now > untilMs];
  if (!isDone()) {
    const next = yield* driver.awaitLeader([one, ...others]);
    yield* driver.replicate(next, [next]);
    yield [`the configuration without ${leader} is committed`, isDone];
  }
  driver.crash(leader);
}
