import { scenario } from "#lib/nemesis";
import type { AnyNode, Application } from "#lib/sim";
import type { Answer, Ask, Change, Exercise } from "#protocol/15-htap";
import { byCity } from "./accounts.ts";
import { Ledger } from "./answer-history.ts";
import { type RowMessage, RowStore } from "./row-store.ts";

/* A calm run for the chapter's text and its figures. A reader adds the faults. */

const account = (id: string, city: string, balance: number): Change => ({ id, row: { id, city, balance } });

/** ann in Oslo and bob in Bern have 100 each. Then ann gives bob 40. */
const transactions: readonly (readonly [atMs: number, changes: readonly Change[]])[] = [
  [10, [account("ann", "Oslo", 100), account("bob", "Bern", 100)]],
  [100, [account("ann", "Oslo", 60), account("bob", "Bern", 140)]],
];

/** As soon as the transfer is done, the office asks how much money each city has. */
const transfer = scenario<Exercise>({
  name: "15/transfer",
  faultsMs: 1_000,
  healMs: 0,
  build() {
    const ledger = new Ledger();
    let told = 0;
    let answer: Answer | undefined;
    const bank: Application<RowMessage, number> = {
      onStart(ctx) {
        transactions.forEach(([atMs], i) => {
          ctx.setTimer(i, atMs);
        });
      },
      onTimer: (ctx, i) => ctx.send("db", { type: "Write", changes: transactions[i]![1] }),
      onMessage(_ctx, _from, message) {
        if (message.type === "Written") told = message.position;
      },
    };
    const office: Application<Ask | Answer, "ask"> = {
      onStart: (ctx) => ctx.setTimer("ask", 101),
      onTimer: (ctx) => ctx.send("r1", { type: "Ask", seq: 1, query: byCity, engine: "columns" }),
      onMessage(_ctx, _from, message) {
        if (message.type === "Answer") answer = message;
      },
    };
    return {
      nodes: {
        db: () => new RowStore(ledger, ["col"]) as AnyNode,
        col: ({ ColumnStore }) =>
          new ColumnStore({ rowStore: "db", fetchMs: 60, mergeAt: 10, rowsPerChunk: 10 }) as AnyNode,
        r1: ({ Reader }) => new Reader({ rowStore: "db", columnStores: ["col"], retryMs: 200 }) as AnyNode,
      },
      applications: { db: bank, r1: office } as never,
      invariants: [
        {
          name: "an answer isn't older than its question (invariant 6)",
          onEvent: () =>
            answer && answer.position < told
              ? `The bank had been told that the transfer is entry ${told}, and then the office asked. But the answer is from position ${answer.position}.`
              : undefined,
        },
      ],
      completed: () => (answer ? 1 : 0),
    };
  },
});

export const playgrounds = { transfer };
