import type { QuestionTemplate } from "#engine/course/question.ts";
import { type Query, type Row, select, toSql } from "#lib/query";
import type { AnyNode, Context, NodeId } from "#lib/sim";
import type { Exercise, IndexMessage, RouterMessage } from "#protocol/06-cross-shard-queries";
import { QuestionRun } from "#quiz/question-run.ts";
import { shards } from "../scenarios/orders.ts";
import { Store } from "../scenarios/store.ts";

/** Creates stateless nodes that reply to each message with `replyTo`. */
function createResponders<Message>(
  ids: readonly NodeId[],
  replyTo: (from: NodeId, shard: NodeId, message: Message) => Message | undefined,
) {
  const onMessage = (ctx: Context<Message>, from: NodeId, message: Message) => {
    const reply = replyTo(from, ctx.self, message);
    if (reply) ctx.send(from, reply);
  };
  return Object.fromEntries(ids.map((id) => [id, () => ({ onMessage }) as AnyNode]));
}

/** Some replies to a query are lost, and then a shard crashes. */
export const missing: QuestionTemplate<Exercise> = {
  name: "06.2/missing",
  make(work, draw) {
    const { random } = draw;
    const ids = shards.slice(0, random.between(3, 4));
    const amounts = random.shuffle([10, 20, 30, 40, 50, 60, 70, 80, 90]);
    const rowsOf = (id: NodeId) =>
      amounts
        .slice(2 * ids.indexOf(id))
        .slice(0, 2)
        .map((amount) => ({ id: amount, amount }));
    const table = { name: "orders", shardKey: "id" };
    const play = new QuestionRun<RouterMessage>(draw, {
      nodes: {
        r: () => new work.Router({ table, retryMs: 100, deadlineMs: 300 }) as AnyNode,
        ...createResponders<RouterMessage>(ids, (_from, id, message) =>
          message.type === "Select"
            ? { type: "Rows", seq: message.seq, rows: select(rowsOf(id), message.query) }
            : undefined,
        ),
      },
      show: ["amount", "missing"],
      hide: ["timer"],
    });
    const query: Query = {
      from: "orders",
      columns: ["amount"],
      orderBy: [{ column: "amount", descending: true }],
      limit: 2,
    };
    const unreachable = random.shuffle(ids).slice(0, random.between(1, 2));
    play.shouldDrop = (from) => unreachable.includes(from);
    play.send("r", { type: "QueryRequest", seq: 1, query, shards: ids });
    play.advance(50);
    play.stop();
    play.shouldDrop = undefined;
    const down = random.pick(ids);
    play.sim.crash(down);
    play.advance(600);
    const end = play.received("r")[0]?.message;
    if (end?.type !== "QueryResult" && end?.type !== "QueryFailed") return undefined;
    const formatAmounts = (rows: readonly Row[]) => rows.map(({ amount }) => amount).join(" and ");
    const without = (some: readonly NodeId[]) =>
      formatAmounts(select(ids.filter((id) => !some.includes(id)).flatMap(rowsOf), query));
    const failed = "The query fails.";
    return {
      setting: `The router r retries unresponsive shards until its deadline. The query is ${toSql(query)}.`,
      run: play.run,
      question: `Now ${down} crashes permanently, and no more messages are lost. What does the application receive?`,
      answer: end.type === "QueryResult" ? formatAmounts(end.rows) : failed,
      distractors: [failed, without([]), without([down]), without(unreachable)],
      next: play.next(6),
      explanation:
        end.type === "QueryResult"
          ? `r already has the rows from ${down}, and a retry fetches the ones that were lost. It then takes the two largest overall.`
          : `r never gets the rows from ${down}, and they might belong in the result. ` +
            "A partial result could be wrong without the application knowing.",
    };
  },
};

/** Two indexers change an email, and either may crash partway through. */
export const halfSaved: QuestionTemplate<Exercise> = {
  name: "06.3/half-saved",
  make(work, draw) {
    const { random } = draw;
    const store = new Store();
    store.seed("ann", "a@x");
    const indexer = () => new work.Indexer({ shards, retryMs: 500 }) as AnyNode;
    const toWriters = (type: string) => ["n1", "n2"].map((receiver) => ({ type, receiver, kind: "message" }));
    const play = new QuestionRun<IndexMessage>(draw, {
      nodes: {
        n1: indexer,
        n2: indexer,
        n3: indexer,
        ...createResponders<IndexMessage>(shards, (from, id, message) => store.handle(from, id, message)),
      },
      show: ["email", "users"],
      hide: ["timer", "Read", "Saved", ...["UserRow", "IndexPutOk", "Written"].flatMap(toWriters)],
    });
    const emails = ["b@x", random.pick(["a@x", "c@x", "c@x"])];
    for (const [i, email] of emails.entries()) {
      const lost = random.pick(["IndexPut", "IndexPutOk", "Write", "Written", "IndexDelete", null]);
      play.shouldDrop = (_from, _to, { type }) => type === lost;
      play.send(`n${i + 1}`, { type: "Save", seq: 1, user: "ann", email });
      if (store.rows.get("ann")?.email === email || (i === 0 && !lost)) return undefined;
      play.advance(100);
      if (lost) play.sim.crash(`n${i + 1}`);
    }
    play.shouldDrop = undefined;
    play.stop();
    const email = random.pick(["a@x", ...emails]);
    play.send("n3", { type: "Find", seq: 1, email });
    play.advance(200);
    const found = play.received("n3")[0]?.message;
    if (found?.type !== "Found") return undefined;
    const finds = "The index lists ann, and the Find returns her.";
    const staleEntry = "The index lists ann, but the Find returns nobody.";
    const unknown = "The index doesn't list ann, and the Find returns nobody.";
    const wasIndexed =
      email === "a@x" ||
      play.delivered.some(({ message }) => message.type === "IndexPut" && message.email === email);
    const [answer, why] =
      found.users.length > 0
        ? [finds, "The index entry is written before the row, so no crash can hide her."]
        : play.delivered.some(({ message }) => message.type === "IndexEntries" && message.users.length > 0)
          ? [staleEntry, `The entry for ${email} is stale, but harmless, because a Find checks the row.`]
          : [
              unknown,
              wasIndexed
                ? `An IndexDelete removed the entry for ${email}.`
                : `The IndexPut for ${email} never arrived.`,
            ];
    return {
      setting:
        "ann's email is a@x, both in her row and in the global secondary index. The indexers n1 " +
        "and n2 try to change it. The trace omits their reads and any replies that were delivered.",
      run: play.run,
      question: `Now the indexer n3 receives a Find for ${email}. What happens?`,
      answer,
      distractors: [finds, staleEntry, unknown],
      next: play.next(),
      explanation: `ann's row has ${store.rows.get("ann")?.email}. ${why}`,
    };
  },
};
