/*
 * Steady traffic that keeps a stale cache alive. A cache that expires after a silence, or that any reply refreshes, works
 * for a client that only retries. These plans keep one node busy while its leader or its range map goes out of date.
 */
import type { NodeId } from "#lib/sim";
import { crash, findLeader, forceLeader, isolate, type Plan, waitForElection } from "../faults.ts";
import type { Load } from "../load.ts";
import type { Task } from "../tasks.ts";
import { move, split } from "./split.ts";

const intervalMs = 20;
const changePhrases = {
  isolated: "lost contact with the rest of s1",
  deposed: "lost contact with the rest of s1 for one election",
  moved: "was moved out of s1",
};

/** Has `node` read a key, or else poke the workloads, at regular intervals. Returns a function that stops it. */
function startTraffic(load: Load, node: NodeId, key?: string): () => void {
  const { driver } = load;
  let isStopped = false;
  function* sendRequests(): Task {
    for (; !isStopped; yield* driver.sleep(intervalMs)) {
      if (key === undefined) load.poke(node);
      else
        driver.send(node, {
          type: "Call",
          requestId: driver.createRequestId(),
          command: { type: "Get", key, startTs: 1 },
        });
    }
  }
  driver.spawn(sendRequests());
  const traffic = key === undefined ? "another request for the same group" : `a Get of ${key}`;
  driver.injectedFault = `From ${driver.sim.now} ms on, ${node} also got ${traffic} every ${intervalMs} ms.`;
  driver.bystanders = [node, "s1", "s2"];
  return () => {
    isStopped = true;
  };
}

/**
 * Makes n1 the leader of both groups of `sharedNode`, and then takes s1 away from it while n5 stays busy.
 *
 * @param key - The key that n5 keeps reading. By default, its traffic is for s1.
 */
export function replaceCachedLeader(how: keyof typeof changePhrases, key?: string): Plan {
  return function* (load) {
    const { driver } = load;
    yield* forceLeader(driver, "n1", ["n2", "n3"], ["s1"]);
    yield* load.run(1, { node: "n5" });
    const stop = startTraffic(load, "n5", key);
    yield* driver.sleep(3 * intervalMs);
    const heal = how === "moved" ? undefined : isolate(driver, "n1", ["n2", "n3"]);
    yield* how === "moved" ? move(load, "s1", "n1", "n4", "n2") : waitForElection(driver);
    if (how === "deposed") heal!();
    driver.injectedFault += ` n1 then ${changePhrases[how]}, but still led s2.`;
    yield* load.run(1, { node: "n2" });
    yield* load.audit("n5");
    stop();
    if (how === "isolated") heal!();
  };
}

/** Gives the halves of a split different leaders, and has a node with the old map stay busy with the half that has `key`. */
export function keepOldMapBusy(key: string): Plan {
  return function* (load) {
    const { driver } = load;
    yield* load.run(1, { node: "n6" });
    const heal = isolate(driver, "n6");
    yield* split(load, { node: "n1" });
    const getLeader = (group: string) => driver.leaders.get(group)!.node;
    for (let i = 0; i < 12 && getLeader("s1") === getLeader("s2"); i++) {
      const restart = crash(driver, getLeader("s1"));
      for (const group of ["s1", "s2"]) yield* findLeader(driver, group);
      restart();
      yield* driver.sleep(100);
    }
    driver.pin = { node: "n6", untilMs: Number.POSITIVE_INFINITY };
    yield* load.run(1, { node: "n1" });
    driver.pin = undefined;
    heal();
    const stop = startTraffic(load, "n6", key);
    driver.injectedFault += ` It had missed the split. ${getLeader("s1")} led s1, and ${getLeader("s2")} led s2.`;
    yield* driver.sleep(10 * intervalMs);
    yield* load.audit("n6");
    yield* load.run(1, { node: "n6" });
    stop();
  };
}
