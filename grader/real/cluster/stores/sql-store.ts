import { type AnyNode, app, type DiskImage, type Json, type NodeId } from "#lib/sim";
import type { Exercise as Partitioning } from "#protocol/05-partitioning";
import type {
  Command,
  Executed,
  Exercise,
  GatewayConfig,
  GatewayMessage,
  GetTimestamp,
  ReplyMessage,
  TimestampReply,
} from "#protocol/14-distributed-sql";
import { type MachineContext, nodeOf, Part, type Program, type Standing } from "../composite-node.ts";
import { raftParts } from "./raft-log.ts";
import { type Answering, askCopies, ShardReplica } from "./shard-replica.ts";
import type { Ask, Done, Store, StorePlan } from "./store.ts";
import { Preview } from "./transaction-preview.ts";

/** Where each shard begins, as in chapter 14. */
const shards: GatewayConfig["shards"] = [
  ["", "s1"],
  ["accounts/B", "s2"],
  ["accounts/D", "s3"],
];
const oracle = "time";
const copyCount = 3;
const pointsOnRing = 64;

type Question = Command | GetTimestamp;

/**
 * For each shard and for the oracle, the machines that keep a copy. The ring of chapter 05 decides. If the learner has skipped that
 * chapter, the first shard lies on n1 to n3, the second on n2 to n4, and so on.
 */
function homesIn({ works, members }: StorePlan): ReadonlyMap<string, readonly NodeId[]> {
  const ring = (works["05-partitioning"] as Partitioning | undefined)?.createRing(pointsOnRing);
  for (const id of members) ring?.add(id);
  const inTurn = (i: number) => [...members.slice(i), ...members.slice(0, i)].slice(0, copyCount);
  const names = [...shards.map(([, name]) => name), oracle];
  return new Map(names.map((name, i) => [name, ring ? ring.preferred(name, copyCount) : inTurn(i)]));
}

/**
 * A whole database. Each machine has a gateway, which takes SQL, and copies of some of the shards. A timestamp is the index of an entry in
 * the oracle's log: it is given out once, and is larger than all before, whichever machine leads.
 */
class Database implements Program {
  readonly parts: readonly Part[];
  readonly #copies: readonly ShardReplica<Question>[];
  readonly #gateway: Part;
  readonly #exercise: Exercise;
  /** What only asks what a transaction would find, by the names of the requests. */
  readonly #previews = new Map<string, Preview>();

  constructor(plan: StorePlan, ctx: MachineContext, imageOf: (part: string) => DiskImage) {
    const { works, self, electionMs } = plan;
    this.#exercise = works["14-distributed-sql"] as Exercise;
    const { Gateway, newShard } = this.#exercise;
    const homes = homesIn(plan);
    const here = [...homes].filter(([, members]) => members.includes(self));
    this.#copies = here.map(([name, members]) => {
      const answer = name === oracle ? timestamp : answeringBy(newShard());
      return new ShardReplica(ctx, { name, plan, members, image: imageOf(name) }, answer);
    });
    const config = { shards, oracle, retryMs: electionMs / 2, lockTtlMs: 3 * electionMs };
    this.#gateway = new Part(new Gateway(config) as AnyNode, {
      name: "gateway",
      self,
      peers: [],
      image: imageOf("gateway"),
      hear: (now, message, to) => {
        if (to === app) return now.send(app, this.#doneFor(message as Executed));
        askCopies(now, to, homes.get(to) ?? [], message);
      },
    });
    this.parts = [...this.#copies, this.#gateway];
  }

  get standing(): Standing {
    const led = this.#copies.filter(({ leads }) => leads).map(({ name }) => name);
    const isReady = this.#copies.every(({ leader }) => leader !== null);
    const text = led.length > 0 ? `leads ${led.join(", ")}` : isReady ? "serves" : "knows no leader";
    return { type: "Standing", text, rank: led.length, isReady };
  }

  ask(ctx: MachineContext, message: unknown): void {
    const { client, seq, input } = message as Ask;
    const [requestId, sql] = [`${client}/${seq}`, String(input)];
    const preview = Preview.isIn(sql) ? new Preview(sql) : undefined;
    if (preview) this.#previews.set(requestId, preview);
    const execute: GatewayMessage = { type: "Execute", requestId, sql: preview?.sql ?? sql };
    this.#gateway.receive(ctx, app, execute);
  }

  #doneFor({ requestId, results }: Executed): Done {
    const output = this.#previews.get(requestId)?.results(this.#exercise, results) ?? results;
    this.#previews.delete(requestId);
    return { type: "Done", client: requestId.slice(0, requestId.lastIndexOf("/")), output: output as Json };
  }
}

const timestamp: Answering<Question> = (question, index): TimestampReply => {
  return { type: "TimestampReply", requestId: (question as GetTimestamp).requestId, ts: index };
};

function answeringBy(shard: ReturnType<Exercise["newShard"]>): Answering<Question> {
  return (question): ReplyMessage => {
    const { startTs, key } = question as Command;
    return { ...shard.apply(question as Command), startTs, key };
  };
}

export const database: Store = {
  slug: "14-distributed-sql",
  speaks: "SQL",
  needs: {
    "05-partitioning": ["05.2"],
    "12-raft": raftParts,
    "14-distributed-sql": ["14.1", "14.2", "14.3", "14.4", "14.5", "14.6"],
  },
  node: (plan) => nodeOf((ctx, imageOf) => new Database(plan, ctx, imageOf)),
};
