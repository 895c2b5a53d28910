import type { Query } from "#lib/query";
import type { AnyNode } from "#lib/sim";
import type { Exercise, ReaderMessage } from "#protocol/15-htap";
import type { QuestionTemplate } from "../../../course/question.ts";
import { QuestionRun } from "../../../practice/quiz/question-run.ts";
import { Ledger } from "../cluster/answer-history.ts";
import { type RowMessage, RowStore } from "../cluster/row-store.ts";

type Message = RowMessage | ReaderMessage;

const query: Query = {
  from: "accounts",
  columns: [],
  aggregates: [{ take: "sum", of: "balance", as: "balance" }],
};
const tens = [10, 20, 30, 40, 50, 60, 70, 80, 90];
const silence = "no answer";
const changes = (id: string, balance: number) => [{ id, row: { id, balance } }];
const columnStore = (work: Exercise) => () =>
  new work.ColumnStore({ rowStore: "db", fetchMs: 500, mergeAt: 10, rowsPerChunk: 4 }) as AnyNode;

function totalOf(play: QuestionRun<Message>): string {
  const told = play.received("r1")[0]?.message;
  return told && "rows" in told ? String(told.rows[0]?.balance) : silence;
}

/** Entries get lost, or come twice. */
export const gaps: QuestionTemplate<Exercise> = {
  name: "15.3/gaps",
  make(work, draw) {
    const { random } = draw;
    const play = new QuestionRun<Message>(draw, {
      nodes: { col: columnStore(work) },
      clients: ["db", "r1"],
      delayMs: 40,
      show: ["position", "id", "balance", "after"],
      hide: /timer|Fetch/,
    });
    const ledger = new Ledger();
    for (const balance of random.shuffle(tens).slice(0, 4))
      ledger.add(changes(random.pick(["ann", "bob"]), balance));
    const sent = [1, 2, 3, 4].toSpliced(random.between(3, 4), 0, random.between(1, 2));
    const lost = random.between(1, 3);
    for (const [i, position] of sent.entries()) {
      play.shouldDrop = () => i === lost;
      play.send("db", { type: "Entries", entries: [ledger.entries[position - 1]!] }, "col");
      play.advance(5);
    }
    play.shouldDrop = undefined;
    play.stop();
    play.advance(60);
    play.sim.crash("col");
    play.sim.restart("col");
    const after = random.between(1, 3);
    play.send("r1", { type: "Select", seq: 1, query, after }, "col");
    play.advance(150);
    const position = Math.max(
      ...play.received("db").map(({ message }) => (message.type === "Fetch" ? message.after : 0)),
    );
    return {
      setting:
        "The column store col is empty. Each entry from db sets the balance of one account. When col takes an entry, col saves it at once.",
      run: play.run,
      question: `The messages on their way arrive in this order, and db sends no more. Later, col crashes and starts again. Then r1 asks col for the sum of all balances, at position ${after} or later. What does r1 get?`,
      answer: totalOf(play),
      distractors: [
        silence,
        ...[4, after, 3, 2, 1].map((it) => String(ledger.answer(query, it)[0]?.balance)),
      ],
      next: play.next(10),
      explanation: `col takes only the entry that follows its position, and saves it at once. So col is at position ${position}, also after the crash. ${position < after ? `col can't answer until it has entry ${after}.` : "That is far enough, so col adds up the newest balance that it has of each account."}`,
    };
  },
};

/** A question races with the writes, and the copy falls behind. */
export const fresh: QuestionTemplate<Exercise> = {
  name: "15.4/fresh",
  make(work, draw) {
    const { random } = draw;
    const play = new QuestionRun<Message>(draw, {
      nodes: {
        db: () => new RowStore(new Ledger(), ["col"]) as AnyNode,
        col: columnStore(work),
        r1: () => new work.Reader({ rowStore: "db", columnStores: ["col"], retryMs: 400 }) as AnyNode,
      },
      show: ["position", "balance"],
      hide: /timer|Fetch|db's app/,
    });
    play.advance(20);
    const balances = random.shuffle(tens).slice(0, 3);
    const [copied, askedAt] = [random.between(1, 2), random.between(1, 3)];
    const lost = random.chance(0.15) ? "ReadState" : "Select";
    for (const [i, balance] of balances.entries()) {
      play.shouldDrop = (_from, _to, { type }) => type === lost || (type === "Entries" && i >= copied);
      play.send("db", { type: "Write", changes: changes("ann", balance) });
      play.advance(30);
      if (i + 1 === askedAt) play.send("r1", { type: "Ask", seq: 1, query, engine: "columns" });
      play.advance(30);
    }
    const isBehind = copied < askedAt;
    // If db stayed up beside a copy that is far enough, more than one answer would be fresh.
    const isDown = !isBehind || lost === "ReadState" || random.chance(0.5);
    if (isDown) play.sim.crash("db");
    play.stop();
    play.shouldDrop = undefined;
    play.runUntil(() => totalOf(play) !== silence, 1_200);
    return {
      setting:
        "The row store db has a single account, and changes its balance three times. Meanwhile, the office asks the reader r1 for the balance, from the column store col. From time to time, col sends a Fetch, and db replies with all missing entries in one message.",
      run: play.run,
      question: `${isDown ? "db stays down, but the" : "The"} network loses nothing more. What does the office get?`,
      answer: totalOf(play),
      distractors: [silence, ...balances.map(String)],
      next: play.next(6),
      explanation:
        lost === "ReadState"
          ? "r1 never learns db's position, and no other node knows which position is fresh. So r1 can only keep asking."
          : `A fresh answer needs position ${askedAt}, and col is at ${copied}. ${!isBehind ? "So col answers the repeated Select with all that it has, and doesn't need db." : isDown ? "Only db has what col lacks, so col waits rather than give an old answer." : "So col waits until its next Fetch has brought all that it lacks."}`,
    };
  },
};
