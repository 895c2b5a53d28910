import { type Cluster, faultKinds, type ScenarioContext, scenario } from "#lib/nemesis";
import type { Application, Context, Invariant, NodeId, SimEvent, Simulation } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { Exercise, LockConfig, LockMessage } from "#protocol/13-replicated-kv";
import { anomalies } from "../rules.ts";

/* The clusters of 13.7: a lock service, a store, and workers that append to the store's lists. */

const config: LockConfig = { service: "locks", store: "store", leaseMs: 200, retryMs: 50 };

/** An Append, and how long the application waits before sending it. */
interface PlannedAppend {
  readonly key: string;
  readonly item: string;
  readonly afterMs: number;
}

type AppContext = Context<LockMessage, "next">;

/** A worker's application. It repeats an Append until the worker confirms it. */
class AppendingApp implements Application<LockMessage, "next"> {
  readonly worker: NodeId;
  readonly remaining: PlannedAppend[];
  readonly confirmed: PlannedAppend[] = [];
  isWorkerUp = true;

  constructor(worker: NodeId, plan: PlannedAppend[]) {
    this.worker = worker;
    this.remaining = plan;
  }

  onStart(ctx: AppContext): void {
    if (this.remaining[0]) ctx.setTimer("next", this.remaining[0].afterMs);
  }

  onTimer(ctx: AppContext): void {
    if (!this.isWorkerUp) return ctx.setTimer("next", config.retryMs);
    const { key, item } = this.remaining[0] as PlannedAppend;
    ctx.send(this.worker, { type: "Append", key, item });
  }

  onCrash(ctx: AppContext): void {
    this.onStart(ctx);
  }

  onMessage(ctx: AppContext, _from: NodeId, message: LockMessage): void {
    if (message.type !== "Appended" || message.item !== this.remaining[0]?.item) return;
    this.confirmed.push(...this.remaining.splice(0, 1));
    ctx.cancelTimer("next");
    this.onStart(ctx);
  }
}

/** Checks that the lists that the store confirms for a key only ever grow, and hold each confirmed item once. */
function checkAppends(apps: readonly AppendingApp[]): Invariant {
  const written = new Map<string, string[]>();
  const longest = new Map<string, { items: string[]; index: number }>();
  const confirm = (key: string, items: string[], index: number) => {
    const known = longest.get(key) ?? { items: [], index };
    const lost = known.items.find((item, i) => i < items.length && items[i] !== item);
    if (lost !== undefined) {
      const text = `the store held ${key} = ${formatValue(known.items)}, and now holds ${formatValue(items)}, so ${lost} is gone.`;
      return { text, anomaly: anomalies.lostUpdate.of(key, lost), about: [key], earlier: [known.index] };
    }
    if (new Set(items).size < items.length)
      return {
        anomaly: anomalies.duplicateItem.of(key),
        text: `the store holds ${key} = ${formatValue(items)}.`,
        about: [key],
      };
    if (items.length > known.items.length) longest.set(key, { items, index });
    return undefined;
  };
  return {
    anomaly: anomalies.lostUpdate,
    onEvent({ node, message, effects, index }) {
      if (node !== config.store) return undefined;
      const request = message as LockMessage | undefined;
      if (request?.type === "Write") written.set(`${request.token} ${request.key}`, request.items);
      for (const effect of effects) {
        const reply = effect.effect === "send" ? (effect.message as LockMessage) : undefined;
        if (reply?.type !== "ReadOk" && reply?.type !== "WriteOk") continue;
        const items = reply.type === "ReadOk" ? reply.items : written.get(`${reply.token} ${reply.key}`);
        const violation = Array.isArray(items) ? confirm(reply.key, items, index) : undefined;
        if (violation) return violation;
      }
      return undefined;
    },
    onEnd() {
      const confirmed = apps.flatMap((app) => app.confirmed);
      const missing = confirmed.find(({ key, item }) => !longest.get(key)?.items.includes(item));
      return (
        missing && {
          anomaly: anomalies.lostUpdate
            .citing({ type: "Appended", item: missing.item })
            .of(missing.key, missing.item),
          text: `${missing.item} was acknowledged, but the store never confirmed it in ${missing.key}.`,
        }
      );
    },
  };
}

function createCluster(
  plans: { readonly [worker: NodeId]: PlannedAppend[] },
  injectFaults: (sim: Simulation, event: SimEvent) => void,
): Cluster<Exercise> {
  const apps = Object.entries(plans).map(([worker, plan]) => new AppendingApp(worker, plan));
  return {
    nodes: {
      locks: ({ LockService }) => new LockService(config) as never,
      store: ({ FencedStore }) => new FencedStore() as never,
      ...Object.fromEntries(
        apps.map(({ worker }) => [worker, ({ LockWorker }: Exercise) => new LockWorker(config) as never]),
      ),
    },
    applications: Object.fromEntries(apps.map((app) => [app.worker, app])) as never,
    invariants: [checkAppends(apps)],
    script(sim, event) {
      for (const app of apps) app.isWorkerUp = sim.isUp(app.worker);
      injectFaults(sim, event);
    },
    eventually: [
      {
        anomaly: anomalies.stuckWorker,
        check: () => {
          const stuck = apps.find(({ remaining }) => remaining.length > 0);
          return stuck
            ? {
                text: `${stuck.worker} never finished appending ${stuck.remaining[0]?.item}.`,
                about: [stuck.worker],
              }
            : true;
        },
      },
    ],
    completed: () => apps.reduce((total, { confirmed }) => total + confirmed.length, 0),
  };
}

function pauseWorker(sim: Simulation, worker: NodeId): void {
  sim.pause(worker);
  sim.note(worker, `${worker} is paused`);
}

function resumeWorker(sim: Simulation, worker: NodeId): void {
  sim.resume(worker);
  sim.note(worker, `${worker} resumes`);
}

function sends({ effects }: SimEvent, type: LockMessage["type"], to: NodeId): boolean {
  return effects.some(
    (effect) => effect.effect === "send" && effect.to === to && (effect.message as LockMessage).type === type,
  );
}

/**
 * w1 pauses just before its list arrives, and its lease expires. It resumes when the store sends w2 the reply
 * `resumeOn`, at which point the store may also restart.
 */
function createPauseScenario(name: string, resumeOn: "ReadOk" | "WriteOk", restartsStore = false) {
  return scenario<Exercise>({
    name,
    faultsMs: 600,
    healMs: 5_000,
    build() {
      let phase: "before" | "paused" | "after" = "before";
      const plans = {
        w1: [{ key: "x", item: "a", afterMs: 10 }],
        w2: [{ key: "x", item: "b", afterMs: 250 }],
      };
      return createCluster(plans, (sim, event) => {
        if (phase === "before" && sends(event, "ReadOk", "w1")) {
          phase = "paused";
          pauseWorker(sim, "w1");
        } else if (phase === "paused" && sends(event, resumeOn, "w2")) {
          phase = "after";
          if (restartsStore) {
            sim.crash(config.store);
            sim.restart(config.store);
          }
          resumeWorker(sim, "w1");
        }
      });
    },
  });
}

const faultsMs = 800;

/** Three workers share two keys. Random pauses seldom strike a holder, so some are aimed at one. */
function createRandomCluster({ random, shouldIssue }: ScenarioContext): Cluster<Exercise> {
  const workload = random("workload");
  const pauses = random("pauses");
  const workers = ["w1", "w2", "w3"];
  const plan = (worker: NodeId) =>
    [0, 1]
      .map((i) => ({
        key: workload.pick(["x", "x", "x", "y"]),
        item: `${worker}.${i}`,
        afterMs: workload.between(1, 300),
      }))
      .filter((_, i) => shouldIssue(worker, i));
  return createCluster(Object.fromEntries(workers.map((worker) => [worker, plan(worker)])), (sim, event) => {
    if (event.node !== config.store || sim.now >= faultsMs) return;
    const reader = workers.find((worker) => sends(event, "ReadOk", worker));
    if (!reader || !pauses.chance(0.25)) return;
    pauseWorker(sim, reader);
    sim.at(sim.now + config.leaseMs + pauses.between(20, 120), () => resumeWorker(sim, reader));
  });
}

export const lockScenarios = {
  pausedHolder: createPauseScenario("13/paused-holder", "WriteOk"),
  lateWrite: createPauseScenario("13/late-write", "ReadOk"),
  storeRestart: createPauseScenario("13/store-restart", "ReadOk", true),
  locks: scenario<Exercise>({
    name: "13/locks",
    faults: faultKinds,
    faultsMs,
    healMs: 30_000,
    build: createRandomCluster,
  }),
};
