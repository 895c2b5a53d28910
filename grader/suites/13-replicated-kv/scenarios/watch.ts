import { History } from "#lib/history";
import { ReplicatedLog } from "#lib/log";
import type { Cluster, ScenarioContext } from "#lib/nemesis";
import { type Application, type Context, canonical, type Json, type NodeId, type Violation } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type {
  Change,
  Entry,
  Exercise,
  Operation,
  ServerConfig,
  ServerMessage,
} from "#protocol/13-replicated-kv";
import { anomalies } from "../rules.ts";
import { checkAllDone, StoreClient, servers } from "./store.ts";

const rewatchMs = 150;
/** The fraction by which a server's clock may run fast. */
const drift = 0.05;

/** Watches all keys, periodically resuming at the next server from the first revision that it lacks. */
class Watcher implements Application<ServerMessage, "again"> {
  readonly seen: Change[] = [];
  violation: Violation | undefined;
  readonly #self: NodeId;
  #server = 0;

  constructor(self: NodeId) {
    this.#self = self;
  }

  onStart(ctx: Context<ServerMessage, "again">): void {
    ctx.setTimer("again", rewatchMs);
  }

  onTimer(ctx: Context<ServerMessage, "again">): void {
    ctx.setTimer("again", rewatchMs);
    const to = servers[this.#server++ % servers.length]!;
    ctx.send(to, { type: "Watch", prefix: "", fromRevision: this.seen.length + 1 });
  }

  onMessage(_ctx: unknown, from: NodeId, message: ServerMessage): void {
    if (message.type !== "Changes") return;
    const [first] = message.changes;
    // Messages can be reordered. The next Watch will fill the gap.
    if (!first || first.revision > this.seen.length + 1) return;
    for (const change of message.changes) {
      const known = this.seen[change.revision - 1];
      if (known && canonical(known) !== canonical(change)) {
        this.violation ??= {
          about: [known.key, change.key],
          anomaly: anomalies.conflictingRevisions
            .citing({ ...known, receiver: this.#self })
            .of(known.key, change.key, from),
          text:
            `${this.#self} received ${formatChange(known)} as revision ${change.revision}, ` +
            `but ${from} now reports it as ${formatChange(change)}.`,
        };
      }
      if (known) continue;
      if (change.revision !== this.seen.length + 1) {
        this.violation ??= {
          about: [this.#self],
          anomaly: anomalies.gapInWatch.of(this.#self, from),
          text: `a single message from ${from} to ${this.#self} jumps from revision ${this.seen.length} to revision ${change.revision}.`,
        };
        return;
      }
      this.seen.push(change);
    }
  }
}

function formatChange({ key, value }: Pick<Change, "key" | "value">): string {
  return `${key} = ${formatValue(value)}`;
}

/** Builds clients that get values and put them with TTLs, and watchers that follow every change. */
export function watchCluster(
  setting: ScenarioContext,
  config: ServerConfig,
  untilMs: number,
): Cluster<Exercise> {
  const log = new ReplicatedLog({
    servers,
    random: setting.random("log"),
    untilMs,
    shouldChangeLeader: (index) => setting.shouldIssue("log", index),
  });
  const history = new History<never, never>();
  const clients = ["c1", "c2"].map((self) => {
    const plan = setting.random(`${self}'s plan`);
    const next = (index: number): Operation | undefined => {
      const key = plan.pick(["x", "y", "z"]);
      const roll = plan.next();
      const ttlMs = 150 + plan.int(200);
      if (index >= 14) return undefined;
      if (roll < 0.15) return { op: "delete", key };
      if (roll > 0.85) return { op: "get", key };
      return { op: "put", key, value: `${self}.${index}`, ...(roll < 0.6 && { ttlMs }) };
    };
    const shouldIssue = (index: number) => setting.shouldIssue(self, index);
    const client = new StoreClient({
      self,
      history,
      random: setting.random(self),
      next,
      shouldIssue,
      thinkMs: 120,
    });
    return [self, client] as const;
  });
  const watchers = ["w1", "w2"].map((self) => [self, new Watcher(self)] as const);
  const [one, other] = watchers.map(([, { seen }]) => seen) as [Change[], Change[]];
  return {
    nodes: Object.fromEntries(
      servers.map((id) => [id, ({ Server }: Exercise) => new Server(config) as never]),
    ),
    applications: { ...log.applications, ...Object.fromEntries([...clients, ...watchers]) } as never,
    script: (sim, event) => log.onEvent(event, sim.now),
    invariants: [
      {
        anomaly: anomalies.wrongChange,
        onEvent: () =>
          watchers.map(([, { violation }]) => violation).find((violation) => violation !== undefined),
      },
      { anomaly: anomalies.prematureExpiry, onEnd: () => findEarlyExpiry(log) },
    ],
    eventually: [
      { anomaly: anomalies.stuckClient, check: () => checkAllDone(clients) },
      {
        anomaly: anomalies.stalledWatch,
        check: () =>
          one.length === other.length ||
          `w1 has received ${one.length} changes, but w2 has received ${other.length}.`,
      },
      {
        anomaly: anomalies.missedExpiry,
        check() {
          const last = new Map(one.map((change) => [change.key, change]));
          const old = [...last.values()].find(({ ttlMs }) => ttlMs !== undefined);
          return !old || describeMissedExpiry(old);
        },
      },
    ],
    completed: () => history.count("ok"),
  };
}

function describeMissedExpiry(change: Change): Violation {
  return {
    text: `${formatChange(change)} was put with ttlMs = ${change.ttlMs}, and still exists.`,
    about: [change.key],
  };
}

/** Replays the committed entries, and describes the first Expire that came before its value's TTL was up. */
function findEarlyExpiry({ committed }: ReplicatedLog): Violation | undefined {
  const lastSeq = new Map<NodeId, number>();
  const latest = new Map<string, { revision: number; value: Json; ttlMs?: number; ms: number }>();
  let revision = 0;
  for (const { entry, ms } of committed as readonly { entry?: Entry; ms: number }[]) {
    if (entry?.type === "Expire") {
      const put = latest.get(entry.key);
      if (put?.revision !== entry.revision || put.value === null) continue;
      const { ttlMs = Number.POSITIVE_INFINITY } = put;
      if (ms < put.ms + ttlMs * (1 - drift))
        return {
          about: [entry.key],
          anomaly: anomalies.prematureExpiry
            .citing({ op: "put", key: entry.key, value: put.value }, { ...entry })
            .of(entry.key),
          text:
            `${formatChange({ ...put, key: entry.key })} was put at ${put.ms} ms ` +
            `${put.ttlMs ? `with ttlMs = ${ttlMs}` : "without a TTL"}, and an Expire for it committed at ${ms} ms.`,
        };
      latest.set(entry.key, { revision: ++revision, value: null, ms });
    }
    if (entry?.type !== "Command" || entry.seq <= (lastSeq.get(entry.client) ?? 0)) continue;
    lastSeq.set(entry.client, entry.seq);
    const { operation } = entry;
    if (operation.op === "get") continue;
    const value = operation.op === "put" ? operation.value : null;
    if (value === null && (latest.get(operation.key)?.value ?? null) === null) continue;
    const ttlMs = operation.op === "put" ? operation.ttlMs : undefined;
    latest.set(operation.key, { revision: ++revision, value, ms, ...(ttlMs !== undefined && { ttlMs }) });
  }
  return undefined;
}
