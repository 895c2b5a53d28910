import type { QuestionTemplate } from "#engine/course/question.ts";
import type { Query } from "#lib/query";
import type { AnyNode } from "#lib/sim";
import type { Exercise, ReaderMessage } from "#protocol/15-htap";
import { QuestionRun } from "#quiz/question-run.ts";
import { type RowMessage, RowStore } from "../scenarios/row-store.ts";
import { RowStoreLog } from "../scenarios/row-store-log.ts";

type Message = RowMessage | ReaderMessage;

const query: Query = {
  from: "accounts",
  columns: [],
  aggregates: [{ take: "sum", of: "balance", as: "balance" }],
};
const tens = [10, 20, 30, 40, 50, 60, 70, 80, 90];
const noReply = "no reply";
const changes = (id: string, balance: number) => [{ id, row: { id, balance } }];
const columnStore = (work: Exercise) => () =>
  new work.ColumnStore({ rowStore: "db", fetchMs: 500, mergeThreshold: 10, rowGroupSize: 4 }) as AnyNode;

function readTotal(run: QuestionRun<Message>): string {
  const reply = run.received("r1")[0]?.message;
  return reply && "rows" in reply ? String(reply.rows[0]?.balance) : noReply;
}

/** Asks what a column store holds after entries are lost and duplicated. */
export const gaps: QuestionTemplate<Exercise> = {
  name: "15.1/gaps",
  codePart: "15.3",
  make(work, draw) {
    const { random } = draw;
    const run = new QuestionRun<Message>(draw, {
      nodes: { col: columnStore(work) },
      clients: ["db", "r1"],
      delayMs: 40,
      show: ["position", "id", "balance", "minPosition"],
      hide: ["timer", "Fetch"],
    });
    const log = new RowStoreLog();
    for (const balance of random.shuffle(tens).slice(0, 4))
      log.add(changes(random.pick(["ann", "bob"]), balance));
    const sent = [1, 2, 3, 4].toSpliced(random.between(3, 4), 0, random.between(1, 2));
    const lost = random.between(1, 3);
    for (const [i, position] of sent.entries()) {
      run.shouldDrop = () => i === lost;
      run.send("db", { type: "Entries", entries: [log.entries[position - 1]!] }, "col");
      run.advance(5);
    }
    run.shouldDrop = undefined;
    run.stop();
    run.advance(60);
    run.sim.crash("col");
    run.sim.restart("col");
    const minPosition = random.between(1, 3);
    run.send("r1", { type: "Select", seq: 1, query, minPosition }, "col");
    run.advance(150);
    const position = Math.max(
      ...run.received("db").map(({ message }) => (message.type === "Fetch" ? message.after : 0)),
    );
    return {
      setting:
        "The column store col starts out empty, and syncs every entry that it applies. Each entry from db sets the balance of one account.",
      run: run.run,
      question:
        "The messages in flight arrive in order, and db sends no more. " +
        "Later, col crashes and restarts, and r1 sends it a Select for the sum of all balances, " +
        `with minPosition = ${minPosition}. What does r1 receive?`,
      answer: readTotal(run),
      distractors: [
        noReply,
        ...[4, minPosition, 3, 2, 1].map((candidate) => String(log.runQuery(query, candidate)[0]?.balance)),
      ],
      next: run.next(10),
      explanation:
        "col applies an entry only if it is the next in the log, " +
        `so it reaches position ${position}, which survives the crash. ` +
        (position < minPosition
          ? `It can't reply until it has entry ${minPosition}.`
          : "That satisfies minPosition, so it sums the balances as of that position."),
    };
  },
};

/** Asks what a query returns when it races with writes and the column store is lagging. */
export const fresh: QuestionTemplate<Exercise> = {
  name: "15.1/fresh",
  codePart: "15.4",
  make(work, draw) {
    const { random } = draw;
    const run = new QuestionRun<Message>(draw, {
      nodes: {
        db: () => new RowStore(new RowStoreLog(), ["col"]) as AnyNode,
        col: columnStore(work),
        r1: () => new work.Reader({ rowStore: "db", columnStores: ["col"], retryMs: 400 }) as AnyNode,
      },
      show: ["position", "balance"],
      hide: ["timer", "Fetch", "db's app"],
    });
    run.advance(20);
    const balances = random.shuffle(tens).slice(0, 3);
    const replicated = random.between(1, 2);
    const readIndex = random.between(1, 3);
    const lost = random.chance(0.15) ? "ReadState" : "Select";
    for (const [i, balance] of balances.entries()) {
      run.shouldDrop = (_from, _to, { type }) => type === lost || (type === "Entries" && i >= replicated);
      run.send("db", { type: "Write", changes: changes("ann", balance) });
      run.advance(30);
      if (i + 1 === readIndex) run.send("r1", { type: "QueryRequest", seq: 1, query, engine: "columns" });
      run.advance(30);
    }
    const isBehind = replicated < readIndex;
    // If db stayed up and col were far enough along, several results would be correct.
    const isDown = !isBehind || lost === "ReadState" || random.chance(0.5);
    if (isDown) run.sim.crash("db");
    run.stop();
    run.shouldDrop = undefined;
    run.runUntil(() => readTotal(run) !== noReply, 1_200);
    const whenBehind = isDown
      ? "Only db has the missing entries, so col waits rather than return a stale result."
      : "col holds the Select until its next Fetch brings in all the missing entries.";
    const consequence = isBehind
      ? whenBehind
      : "col can therefore answer the retransmitted Select from its current state, without db.";
    return {
      setting:
        "The row store db updates its only account three times. " +
        "Meanwhile, a dashboard asks the reader r1 for the balance, to be read from the column store col. " +
        "col sends a Fetch periodically, and db replies with all the missing entries in one message.",
      run: run.run,
      question: `${isDown ? "db stays down, but no" : "No"} more messages are lost. What does the dashboard receive?`,
      answer: readTotal(run),
      distractors: [noReply, ...balances.map(String)],
      next: run.next(6),
      explanation:
        lost === "ReadState"
          ? "r1 never gets a read index from db, and no other node knows what has committed, so r1 can only keep retrying."
          : `The read index is ${readIndex}, and col is at position ${replicated}. ${consequence}`,
    };
  },
};
