import type { Cluster, ScenarioContext } from "#lib/nemesis";
import type { Application, NodeId, SimEvent, Simulation } from "#lib/sim";
import type { BrokerLost, Exercise } from "#protocol/03-leader-follower";
import { anomalies } from "../rules.ts";
import { LogChecker } from "./broker-checker.ts";
import { Auditor, brokers, PlannedClient, type PlannedOperation } from "./broker-clients.ts";

/** Watches the events of a run, without judging them. */
export type Observer = (event: SimEvent) => void;

export interface LogClusterOptions {
  readonly partitionCount: number;
  readonly groups: readonly string[];
  /** The workload of each client, in any order. */
  readonly plans: readonly (readonly PlannedOperation[])[];
  /** The earliest time of the final audit, or undefined for none. */
  readonly auditMs: number | undefined;
  /** Whether the audit polls before it writes. */
  readonly shouldReadFirst?: boolean;
  /** When the operator first reports the loss to each of the two survivors. The broker must be lost by then. */
  readonly noticeMs?: readonly [number, number];
  /** Schedules the scripted faults. It may return a function that reacts to each event. */
  injectFaults?(sim: Simulation, lose: (broker: NodeId) => void): ((event: SimEvent) => void) | undefined;
}

/** A cluster of the learner's brokers, which also reports how long its appends took. */
export interface LogCluster extends Cluster<Exercise> {
  listLatencies(): number[];
}

/** Builds three brokers, their clients, the operator and the auditor. */
export function createLogCluster(setting: ScenarioContext, options: LogClusterOptions): LogCluster {
  const { partitionCount, groups, auditMs, noticeMs, shouldReadFirst = false } = options;
  const checker = new LogChecker();
  const clients = options.plans.map((plan, i) => {
    const issued = plan.filter((_, index) => setting.shouldIssue(`c${i + 1}`, index));
    return new PlannedClient(
      checker,
      brokers[i % 3] as NodeId,
      issued.sort((a, b) => a.ms - b.ms),
    );
  });
  const auditor =
    auditMs === undefined
      ? undefined
      : new Auditor(checker, { startMs: auditMs, partitionCount, groups, shouldReadFirst }, clients);
  let lost: NodeId | undefined;
  let react: ((event: SimEvent) => void) | undefined;
  const operator: Application<BrokerLost, number> = {
    onStart: (ctx) => noticeMs?.forEach((ms, survivor) => void ctx.setTimer(survivor, ms)),
    onMessage() {},
    onTimer(ctx, survivor) {
      const to = brokers.filter((broker) => broker !== lost)[survivor] as NodeId;
      if (lost) ctx.send(to, { type: "BrokerLost", broker: lost });
      ctx.setTimer(survivor, 300);
    },
  };
  const createBroker = (work: Exercise) => new work.Broker({ brokers, partitionCount });
  return {
    nodes: Object.fromEntries(brokers.map((id) => [id, createBroker])),
    applications: {
      ...Object.fromEntries(clients.map((client, i) => [`c${i + 1}`, client])),
      ...(noticeMs && { op: operator }),
      ...(auditor && { audit: auditor }),
    } as never,
    invariants: [checker.invariant],
    eventually: [
      {
        anomaly: anomalies.unansweredRequest,
        check: () => {
          const busy = clients.find((client) => !client.isDone);
          return (
            (busy ? (busy.describePending() ?? "a client has more to do.") : auditor?.describeRemaining()) ??
            true
          );
        },
      },
    ],
    script(sim, event) {
      if (event.index > 0) return react?.(event);
      react = options.injectFaults?.(sim, (broker) => {
        if (lost) return;
        lost = broker;
        sim.note(broker, "is lost for good, along with its disk", { lacksSubject: true });
        sim.destroy(broker);
      });
    },
    completed: () => clients.reduce((sum, client) => sum + client.completedCount, 0),
    listLatencies: () => clients.flatMap((client) => client.latencies),
  };
}

/** Crashes a broker at `ms`, and restarts it `downMs` later. */
export function scheduleCrash(sim: Simulation, broker: NodeId, ms: number, downMs: number): void {
  sim.at(ms, () => sim.crash(broker));
  sim.at(ms + downMs, () => sim.restart(broker));
}

/** Drops the messages from one broker to another between two times. */
export function scheduleBlock(
  sim: Simulation,
  from: NodeId,
  to: NodeId,
  startMs: number,
  endMs: number,
): void {
  sim.at(startMs, () => {
    sim.note(from, `can't reach ${to} for ${endMs - startMs} ms`, { lacksSubject: true });
    sim.blockLink(from, to);
  });
  sim.at(endMs, () => sim.unblockLink(from, to));
}

/** Delays the messages that are sent to a broker between two times. */
export function scheduleDelay(
  sim: Simulation,
  to: NodeId,
  delayMs: number,
  startMs: number,
  endMs: number,
): void {
  sim.at(startMs, () => {
    sim.note(to, `receives messages ${delayMs} ms late, until ${endMs} ms`, { lacksSubject: true });
    sim.slowDown(to, delayMs);
  });
  sim.at(endMs, () => sim.slowDown(to, 0));
}

/** Moves every broker's wall clock by `byMs` at `ms`. */
export function scheduleClockJump(sim: Simulation, ms: number, byMs: number): void {
  sim.at(ms, () => {
    for (const broker of brokers) {
      sim.note(broker, `the clock of ${broker} jumps by ${byMs} ms`);
      sim.clock(broker).jump(sim.now, byMs);
    }
  });
}
