import { History, SequentialClient } from "#lib/history";
import type { Cluster, ScenarioContext } from "#lib/nemesis";
import type { Application, Context, NodeId, Violation } from "#lib/sim";
import {
  type Command,
  type Exercise,
  type Move,
  type ShardId,
  type ShardMap,
  shardOf,
} from "#protocol/05-partitioning";
import { anomalies } from "../rules.ts";
import {
  AcknowledgedValues,
  appliedAtMostOnce,
  durableBeforeCutover,
  type KeyOperation,
  type MoveMessage,
  monotonicMapVersions,
  singleOwner,
} from "./move-invariants.ts";

const initialMap: ShardMap = { version: 1, owners: { s0: "n1", s1: "n1", s2: "n2", s3: "n3" } };
const moveConfig = { retryMs: 100, rowsPerMessage: 2 };

export interface MovePlan {
  /** The migrations that the operator requests, one after another. */
  readonly moves: readonly { readonly shard: ShardId; readonly to: NodeId }[];
  /** The number of operations that each of the three clients performs. */
  readonly operations: number;
  readonly thinkMs: number;
}

/** Returns the first `count` of the keys k1, k2, … that belong to a shard. */
export function findKeysIn(shard: ShardId, count: number, prefix = "k"): string[] {
  const keys: string[] = [];
  for (let i = 1; keys.length < count; i++) if (shardOf(prefix + i) === shard) keys.push(prefix + i);
  return keys;
}

/**
 * Builds three servers, a controller with its operator, and three clients that write disjoint keys and read
 * all.
 */
export function moveCluster(setting: ScenarioContext, plan: MovePlan): Cluster<Exercise> {
  const history = new History<Command, string | null>();
  const values = new AcknowledgedValues();
  const operator = new Operator(plan.moves, setting.random("operator").between(40, 200), (index) =>
    setting.shouldIssue("d", index),
  );
  const keys = [...findKeysIn("s1", 9), ...findKeysIn("s2", 3)];
  const ids = ["c1", "c2", "c3"];
  const clients = ids.map((id, i) => {
    const own = keys.filter((_, k) => k % ids.length === i);
    return createClient(id, own, keys, plan, history, values, setting);
  });
  const server = (id: NodeId) => (work: Exercise) => {
    const shards = Object.keys(initialMap.owners).filter((shard) => initialMap.owners[shard] === id);
    return new work.Server({ controller: "d", shards, ...moveConfig });
  };
  return {
    nodes: {
      d: (work) => new work.MigrationController({ map: initialMap, retryMs: moveConfig.retryMs }),
      n1: server("n1"),
      n2: server("n2"),
      n3: server("n3"),
    },
    applications: { d: operator, ...Object.fromEntries(ids.map((id, i) => [id, clients[i]])) } as never,
    invariants: [
      appliedAtMostOnce(),
      values,
      singleOwner(initialMap.owners),
      durableBeforeCutover("d", initialMap),
      monotonicMapVersions("d"),
    ],
    eventually: [
      { anomaly: anomalies.stalledMigration, check: () => operator.missing() },
      {
        anomaly: anomalies.stuckOperation,
        check() {
          const open = history.operations.find((operation) => operation.outcome === "open");
          if (!open)
            return clients.every((actor) => actor.isDone) || "a client didn't finish its operations.";
          const text = `${open.process}'s ${open.input.op} of ${open.input.key}, invoked at ${open.invokedMs} ms, never got a reply.`;
          return {
            anomaly: anomalies.stuckOperation.of(open.process, open.input.key),
            text,
            operations: [open.id],
          };
        },
      },
    ],
    history,
    completed: () => history.count("ok") + operator.movedCount,
  };
}

function createClient(
  id: NodeId,
  own: readonly string[],
  all: readonly string[],
  plan: MovePlan,
  history: History<Command, string | null>,
  values: AcknowledgedValues,
  setting: ScenarioContext,
): SequentialClient<Command, string | null, MoveMessage> {
  let map = initialMap;
  let needsMap = false;
  const seqOf = (operation: KeyOperation): number => operation.id + 1;
  return new SequentialClient<Command, string | null, MoveMessage>({
    process: id,
    history,
    random: setting.random(id),
    thinkMs: plan.thinkMs,
    retryMs: 150,
    shouldIssue: (index) => setting.shouldIssue(id, index),
    next(index, random) {
      if (index >= plan.operations) return undefined;
      // Start by writing every key, so that there is something to migrate.
      if (index < own.length) return { op: "put", key: own[index] as string, value: `${id}.${index}` };
      if (random.chance(0.4)) return { op: "get", key: random.pick(all), value: null };
      const key = random.pick(own);
      if (random.chance(0.3)) return { op: "delete", key, value: null };
      return { op: "put", key, value: `${id}.${index}` };
    },
    request(operation, attempt) {
      if (attempt === 0) values.invoked(operation);
      if (needsMap) return { to: "d", message: { type: "GetMap" } };
      const to = map.owners[shardOf(operation.input.key)] as NodeId;
      // The shard may have moved, so after repeated timeouts, refresh the map.
      if (attempt % 3 === 2) needsMap = true;
      const seq = seqOf(operation);
      return { to, message: { type: "Request", client: id, seq, ...operation.input, version: map.version } };
    },
    response(message, operation, _from, nowMs) {
      if (message.type === "MapReply") {
        needsMap = false;
        if (message.map.version <= map.version) return undefined;
        map = message.map;
        return "retry";
      }
      if (message.type === "WrongShard" && message.seq === seqOf(operation)) {
        if (message.version < map.version || needsMap) return undefined;
        needsMap = true;
        return "retry";
      }
      if (message.type !== "Done" || message.seq !== seqOf(operation)) return undefined;
      history.complete(operation, "ok", nowMs, message.value);
      values.answered(operation, message.value);
      return { outcome: "ok", output: message.value };
    },
  });
}

type Wake = { readonly wake: "ask" };

/** Requests the migrations in order, retransmitting each Move until it gets Moved. */
class Operator implements Application<MoveMessage, Wake> {
  movedCount = 0;
  readonly #moves: MovePlan["moves"];
  readonly #pauseMs: number;
  readonly #shouldIssue: (index: number) => boolean;
  #index = 0;

  constructor(moves: MovePlan["moves"], pauseMs: number, shouldIssue: (index: number) => boolean) {
    this.#moves = moves;
    this.#pauseMs = pauseMs;
    this.#shouldIssue = shouldIssue;
  }

  missing(): true | Violation {
    const move = this.#moves[this.#index];
    return (
      move === undefined || {
        text: `the operator requested a migration of ${move.shard} to ${move.to}, but never got Moved.`,
        about: [move.shard, move.to],
      }
    );
  }

  onStart(ctx: Context<MoveMessage, Wake>): void {
    ctx.setTimer({ wake: "ask" }, this.#pauseMs);
  }

  onMessage(ctx: Context<MoveMessage, Wake>, _from: NodeId, message: MoveMessage): void {
    const move = this.#moves[this.#index];
    if (message.type !== "Moved" || !move || message.shard !== move.shard || message.to !== move.to) return;
    this.movedCount++;
    this.#index++;
    ctx.setTimer({ wake: "ask" }, this.#pauseMs);
  }

  onTimer(ctx: Context<MoveMessage, Wake>): void {
    while (this.#index < this.#moves.length && !this.#shouldIssue(this.#index)) this.#index++;
    const move = this.#moves[this.#index];
    if (!move) return;
    const message: Move = { type: "Move", shard: move.shard, to: move.to };
    ctx.send("d", message);
    ctx.setTimer({ wake: "ask" }, 300);
  }
}
