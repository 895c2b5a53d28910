import type { Cluster } from "#lib/nemesis";
import type { Cell, Row } from "#lib/query";
import { type Application, type Context, canonical, type Node, type NodeId } from "#lib/sim";
import {
  type Exercise,
  type JoinPlan,
  type Movement,
  type Side,
  shardOf,
} from "#protocol/06-cross-shard-queries";
import { shards } from "./orders.ts";

/** A table of a join, with its rows. */
export interface JoinedTable extends Omit<Side, "rowCount"> {
  readonly rows: readonly Row[];
}

export function sideOf({ shardKey, joinOn, rows }: JoinedTable): Side {
  return { shardKey, joinOn, rowCount: rows.length };
}

/** The rows that one shard must send to another, or keep if both are the same. */
export function rowsFor(from: NodeId, to: NodeId, table: JoinedTable, move: Movement): Row[] {
  const { rows, shardKey, joinOn } = table;
  const shardBy = (row: Row, column: string) => shardOf(row[column] as Cell, shards);
  return rows.filter((row) => {
    if (shardBy(row, shardKey) !== from) return false;
    return move === "to all" || (move === "stay" ? from === to : shardBy(row, joinOn) === to);
  });
}

/** Client → shard: join your tables. */
interface Join {
  readonly type: "Join";
}

/** Shard → shard: you need these rows for it. */
interface Give {
  readonly type: "Give";
  readonly left: readonly Row[];
  readonly right: readonly Row[];
}

/** Shard → client: what this shard has joined. */
interface Joined {
  readonly type: "Joined";
  readonly rows: readonly Row[];
}

export type JoinMessage = Join | Give | Joined;

/** A shard that moves its rows and joins them as the work under test says. */
class Shard implements Node<JoinMessage> {
  readonly #left: JoinedTable;
  readonly #right: JoinedTable;
  readonly #plan: JoinPlan;
  readonly #joinRows: Exercise["joinRows"];
  readonly #gifts: Give[] = [];

  constructor(left: JoinedTable, right: JoinedTable, { planJoin, joinRows }: Exercise) {
    this.#left = left;
    this.#right = right;
    this.#plan = planJoin(sideOf(left), sideOf(right), shards.length);
    this.#joinRows = joinRows;
  }

  onMessage(ctx: Context<JoinMessage>, _from: NodeId, message: JoinMessage): void {
    if (message.type === "Join") {
      for (const shard of shards) {
        const left = rowsFor(ctx.self, shard, this.#left, this.#plan.left);
        const right = rowsFor(ctx.self, shard, this.#right, this.#plan.right);
        if (shard === ctx.self) this.#gifts.push({ type: "Give", left, right });
        else ctx.send(shard, { type: "Give", left, right });
      }
    }
    if (message.type === "Give") this.#gifts.push(message);
    if (this.#gifts.length < shards.length) return;
    const [left, right] = [this.#gifts.flatMap((it) => it.left), this.#gifts.flatMap((it) => it.right)];
    const rows = this.#joinRows(left, right, [this.#left.joinOn, this.#right.joinOn]);
    ctx.send("c1", { type: "Joined", rows });
  }
}

/** Four shards join two tables, and a client collects what they have joined. */
export function joinCluster(left: JoinedTable, right: JoinedTable): Cluster<Exercise> {
  const replies: Joined[] = [];
  const expected = pairsOf(left, right);
  const client: Application<JoinMessage> = {
    onStart(ctx) {
      for (const shard of shards) ctx.send(shard, { type: "Join" });
    },
    onMessage(_ctx, _from, message) {
      if (message.type === "Joined") replies.push(message);
    },
  };
  return {
    nodes: Object.fromEntries(shards.map((id) => [id, (work) => new Shard(left, right, work) as never])),
    applications: { c1: client } as never,
    eventually: {
      "a join finds each pair of rows once (invariant 9)": () => {
        const joined = replies.flatMap(({ rows }) => rows);
        // Asked after each event: the texts are dear, and the numbers differ until the last shard has answered.
        const isRight = joined.length === expected.length && sortedText(joined) === sortedText(expected);
        return (
          isRight || `The shards have joined ${joined.length} pairs, and ${expected.length} would be right.`
        );
      },
    },
    completed: () => replies.length,
  };
}

/** Each pair of rows that belongs together, found by looking at all pairs. */
export function pairsOf(left: JoinedTable, right: JoinedTable): Row[] {
  return left.rows.flatMap((row) =>
    right.rows
      .filter((other) => row[left.joinOn] !== null && row[left.joinOn] === other[right.joinOn])
      .map((other) => ({ ...row, ...other })),
  );
}

/** Equal for lists with the same rows in any order. */
export function sortedText(rows: readonly Row[]): string {
  return rows.map(canonical).sort().join("\n");
}
