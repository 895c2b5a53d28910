/* A workload that leaves a shard with every kind of state, so that whatever copies or rebuilds the shard must keep them all. */
import { app } from "#lib/sim";
import type { MoveReplica, SplitRange } from "#protocol/19-your-database";
import type { Driver } from "./driver.ts";
import type { Connection, Workload } from "./load.ts";
import { KeyClient, type KeyStep, type SharedTransaction } from "./shard-workload.ts";
import type { Task } from "./tasks.ts";

/** The script that leads to each kind of state. A key is named after its kind, which failure messages therefore show. */
const scripts = {
  "write-lock": ["lock", "commit", "lock"],
  versions: ["lock", "commit", "lock", "commit"],
  "early-rollback": ["roll back early"],
  "read-lock": ["read lock"],
  "committed-read-lock": ["lock", "commit", "read lock", "commit"],
  "rolled-back-lock": ["lock", "roll back", "read lock", "roll back"],
  "rollback-under-version": ["roll back early", "lock", "commit"],
  "rollback-beside-lock": ["lock", "roll back early"],
  "lock-after-refusal": ["lock", "contend", "roll back", "lock"],
  "lock-out-of-order": ["begin", "read lock", "commit", "lock"],
  "commit-out-of-order": ["begin", "read lock", "commit", "lock", "commit"],
  "abort-out-of-order": ["begin", "read lock", "commit", "lock"],
  "late-commands": ["lock", "commit", "lock", "repeat"],
  "write-conflict": ["lock", "commit", "conflict"],
} as const satisfies Record<string, readonly KeyStep[]>;

type StateKind = keyof typeof scripts;

/** The kinds that end with a Prewrite, a Commit and a Rollback. */
export const basicKinds: readonly StateKind[] = ["write-lock", "versions", "early-rollback"];

/** A lock hides the versions beneath it, including any that a replay in the wrong order made up. So an audit releases this one. */
const releasedKind: StateKind = "abort-out-of-order";

/** Probing more keys at once would test the throughput of a design that gives each command its own log entry. */
const keysPerProbe = 4;

/** Creates one client, whose operation runs every script on a key of its own. The scripts all end in the same instant. */
export function createStateWorkload(
  driver: Driver,
  kinds = Object.keys(scripts) as readonly StateKind[],
  prefix = "accounts/D-",
): Workload {
  // The shrinker removes the kinds that a failure doesn't need.
  const keys = kinds
    .filter((kind) => driver.context.shouldIssue(prefix + kind, 0))
    .map((kind) => ({ kind, client: new KeyClient(driver, prefix + kind), steps: scripts[kind] }));
  const probed = keys.filter(({ kind }) => kind !== releasedKind);
  let unreleased: KeyClient | undefined;

  function* prepare(
    connection: Connection,
    { client, steps }: (typeof keys)[number],
    shared: SharedTransaction,
  ): Task {
    // The scripts that open with a write share its transaction, so a timestamp alone doesn't identify a change.
    const joins = !client.isLocked && steps[0] === "lock" && steps[1] === "commit";
    if (joins) yield* client.join(connection, shared);
    if (client.isLocked) yield* client.perform(connection, "commit");
    for (const step of steps.slice(joins ? 2 : 0, -1)) yield* client.perform(connection, step);
  }

  function* runScripts(connection: Connection): Task {
    const shared = { startTs: driver.issueTimestamp(), commitTs: driver.issueTimestamp() };
    yield* driver.spawn(...keys.map((key) => prepare(connection, key, shared)));
    yield* driver.spawn(...keys.map(({ client, steps }) => client.perform(connection, steps.at(-1)!)));
    unreleased = keys.find(({ kind }) => kind === releasedKind)?.client;
  }

  /** Only the first audit after the scripts does this, since another one at the same time couldn't predict its replies. */
  function* release(connection: Connection): Task {
    const client = unreleased;
    unreleased = undefined;
    if (!client) return;
    yield* client.perform(connection, "roll back");
    yield* client.read(connection);
  }

  const command = { type: "Get", key: `${prefix}unused`, startTs: 1 } as const;
  return {
    clients: { [`${prefix}writer`]: runScripts },
    *audit(connection) {
      for (let i = 0; i < probed.length; i += keysPerProbe)
        yield* driver.spawn(
          ...probed.slice(i, i + keysPerProbe).map(({ client }) => client.probe(connection)),
        );
      yield* release(connection);
    },
    poke: (node) => driver.send(node, { type: "Call", requestId: driver.createRequestId(), command }),
  };
}

/** Creates no clients, but audits that every finished move and split is acknowledged again, and so is still remembered. */
export function createReconfigurationWorkload(driver: Driver): Workload {
  const requested = new Map<string, MoveReplica | SplitRange>();
  const finished = new Set<MoveReplica | SplitRange>();
  driver.observers.add(({ from, inApp, message }) => {
    const { type, requestId = "" } = (message ?? {}) as { type?: string; requestId?: string };
    if (from === app && (type === "MoveReplica" || type === "SplitRange") && !requested.has(requestId))
      requested.set(requestId, message as MoveReplica | SplitRange);
    const request = inApp && requested.get(requestId);
    if (request) finished.add(request);
  });
  return {
    clients: {},
    *audit(connection) {
      for (const request of finished) yield* connection.request(request);
    },
  };
}
