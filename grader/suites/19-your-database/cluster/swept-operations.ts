/* The operations that the sweeps interrupt, and the faults that each of their roles must survive. */
import { crash, destroy, promote } from "./faults.ts";
import type { Sweep } from "./sweep.ts";

export const usualFaults = ["outage", "pause", "restart"] as const;

/** Interrupts requests to the only group. A replica that was hit must then lead, which exposes its state. */
export function sweepRequests(name: string, phaseCount: number, faults: Sweep["faults"]): Sweep {
  return {
    boundary: "message",
    phaseCount,
    faults: { "a leader": [...usualFaults, "delay"], ...faults },
    prepare(load, node) {
      const { driver } = load;
      const [group, members] = Object.entries(driver.config.groups)[0]!;
      return {
        name,
        roles: { "a follower": members.find((id) => id !== driver.leaders.get(group)!.node)! },
        run: () => load.run(1, { node, thinkMs: 0 }),
        *check(victims) {
          yield* load.audit(node);
          if (victims.length > 1 || !members.includes(victims[0]!)) return;
          yield* promote(driver, group, victims[0]!, members);
          yield* load.audit(node);
        },
      };
    },
  };
}

/** Interrupts transactions whenever a group has done its part, but the gateway doesn't know that yet. */
export function sweepCommit(phaseCount: number, faults: Sweep["faults"]): Sweep {
  return {
    boundary: "response",
    phaseCount,
    faults,
    prepare: (load, node) => ({
      name: "a transfer",
      run: () => load.run(1, { node, thinkMs: 0 }),
      // An attempt that the client knows nothing of may still be running.
      check: () => load.driver.sleep(600),
    }),
  };
}

/** Interrupts a move in `oneGroupWithSpares`. The rehearsal replaces a follower with n4, and the next move adds n5. */
export function sweepMove(phaseCount: number, faults: Sweep["faults"]): Sweep {
  return {
    boundary: "sync",
    phaseCount,
    faults,
    prepare(load, node) {
      const { driver } = load;
      const { sim, random } = driver;
      const founders = driver.config.groups.s1!.filter((id) => !sim.isDestroyed(id));
      const isRehearsal = founders.length === 3;
      const [members, to] = isRehearsal ? [founders, "n4"] : [[...founders, "n4"], "n5"];
      const leader = driver.leaders.get("s1")!.node;
      const follower = random.pick(members.filter((id) => id !== leader));
      const from = isRehearsal ? follower : random.pick([leader, follower]);
      const staying = members.filter((id) => id !== from);
      return {
        name: `the move from ${from} to ${to}`,
        roles: { "the old member": from, "the new member": to },
        *run() {
          // If a member has missed a change, Raft may need many elections.
          driver.stableFromMs = sim.now + 60_000;
          const requestId = driver.createRequestId();
          yield* load
            .connect("admin", node)
            .request({ type: "MoveReplica", requestId, group: "s1", from, to });
          if (isRehearsal || random.next() < 0.5) destroy(driver, from);
        },
        *check() {
          yield* load.audit(from);
          yield* promote(driver, "s1", to, staying);
          destroy(driver, from);
          crash(driver, random.pick(staying));
        },
      };
    },
  };
}
