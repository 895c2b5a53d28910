import type { AnyNode, NodeId } from "#lib/sim";
import type { SqlRow } from "#lib/sql";
import type { Command, Exercise, GatewayMessage } from "#protocol/14-distributed-sql";
import type { QuestionDraw, QuestionTemplate } from "../../../course/question.ts";
import { QuestionRun, type QuestionRunOptions } from "../../../practice/quiz/question-run.ts";
import { accounts, opening, shards, store } from "../cluster/reference-nodes.ts";

type Bank = QuestionRun<GatewayMessage>;

/** One account on each shard. */
const shardOf: { readonly [account: string]: NodeId } = { A: "s1", B: "s2", D: "s3" };
const ids = Object.keys(shardOf);
/** The gateways repeat so seldom that no repetition comes before the question. */
const config = { shards, oracle: "oracle", retryMs: 300, lockTtlMs: 1_000 };

/** The oracle, the shards, and the gateways g1 and g2. If `options` has clients of these names, the template speaks for the gateways. */
function bank(work: Exercise, draw: QuestionDraw, options: Omit<QuestionRunOptions, "nodes">): Bank {
  const given = Object.entries(store(accounts(ids))).map(([id, make]) => [id, () => make(work)]);
  const gateway = () => new work.Gateway(config) as AnyNode;
  const gateways = options.clients ? {} : { g1: gateway, g2: gateway };
  return new QuestionRun(draw, { nodes: { ...Object.fromEntries(given), ...gateways }, ...options });
}

const change = (id: string, by: string) => `UPDATE accounts SET balance = balance ${by} WHERE id = '${id}';`;
const transfer = (from: string, to: string, amount: number) =>
  change(from, `- ${amount}`) + change(to, `+ ${amount}`);
const select = (id: string) => `SELECT * FROM accounts WHERE id = '${id}';`;

function execute(play: Bank, gateway: NodeId, sql: string): void {
  play.send(gateway, {
    type: "Execute",
    requestId: `${gateway}.${play.sim.now}`,
    sql: `BEGIN; ${sql} COMMIT;`,
  });
}

/** Goes on without faults until g2 has read its rows, and gives their balances. */
function balances(play: Bank): number[] | undefined {
  play.shouldDrop = undefined;
  play.runUntil(() => play.received("g2").length > 0);
  const told = play.received("g2")[0]?.message;
  return told?.type === "Executed"
    ? told.results.map((rows) => Number((rows as SqlRow[])[0]?.balance))
    : undefined;
}

/** The commands of one transaction arrive late, twice, or never. */
export const late: QuestionTemplate<Exercise> = {
  name: "14.3/late",
  make(work, draw) {
    const { random } = draw;
    const play = bank(work, draw, {
      clients: ["g1", "g2"],
      show: ["startTs", "commitTs", "balance"],
      hide: /timer|s1 . g.*startTs = 5/,
    });
    const [startTs, key, balance] = [5, "accounts/A", 10 * random.between(1, 9)];
    const prewrite: Command = {
      type: "Prewrite",
      startTs,
      priorityTs: startTs,
      key,
      primary: key,
      row: { id: "A", balance },
    };
    const commit: Command = { type: "Commit", startTs, key, commitTs: 7 };
    const rollback: Command = { type: "Rollback", startTs, key };
    const commands = random.chance(0.3)
      ? [rollback, prewrite]
      : [prewrite, ...random.shuffle([commit, rollback, prewrite])];
    const lost = ["Commit", "Rollback"].filter(() => random.chance(0.3));
    play.shouldDrop = (_from, _to, { type }) => lost.includes(type);
    for (const command of commands) {
      play.send(command === rollback ? "g2" : "g1", command, "s1");
      play.advance(30);
    }
    play.stop();
    play.send("g2", { type: "Get", startTs: 9, key }, "s1");
    play.advance(50);
    const reply = play.received("g2").at(-1)?.message;
    const end = commands.find((it) => it !== prewrite && !lost.includes(it.type));
    return {
      setting: `A holds ${opening}, and is the primary of g1's transaction 5. g2 was blocked by one of that transaction's secondaries until the lock TTL expired. The network delays and duplicates messages. Every command below is for A, and replies aren't shown.`,
      run: play.run,
      question: "Now g2 reads A with timestamp 9. What does s1 reply?",
      answer: reply?.type === "Value" ? `Value ${reply.row?.balance}` : "Locked",
      distractors: [`Value ${opening}`, `Value ${balance}`, "Locked"],
      next: play.next(),
      explanation: end
        ? `The ${end.type} fixed transaction 5's outcome at A. s1 records that outcome, so the transaction's later commands have no effect.`
        : "Neither a Commit nor a Rollback has arrived, so the intent is still there. It could commit before 9, so s1 can't tell yet which version belongs in the snapshot.",
    };
  },
};

/** A reader begins somewhere in the middle of two deposits, and its Get is late. */
export const snapshot: QuestionTemplate<Exercise> = {
  name: "14.4/snapshot",
  make(work, draw) {
    const { random } = draw;
    const play = bank(work, draw, {
      show: ["ts", "startTs", "commitTs", "balance"],
      hide: /timer|'s app|GetTimestamp|s1 . g1|g1 . s1 +Get/,
    });
    const amounts = [10 * random.between(1, 4), 10 * random.between(1, 4)] as const;
    const lostFromMs = random.pick([120, 1_000]);
    play.shouldDrop = (from, _to, { type }) =>
      (from === "g2" && type === "Get") || (type === "Commit" && play.sim.now > lostFromMs);
    play.sim.at(random.pick([12, 52, 67, 127, 172, 187, 202]), () => execute(play, "g2", select("A")));
    for (const amount of amounts) {
      execute(play, "g1", change("A", `+ ${amount}`));
      play.advance(120);
    }
    play.stop();
    balances(play);
    // The first row, because a gateway that locks what it reads may begin again.
    const found = play.delivered.find(({ to, message }) => to === "g2" && message.type === "Value")?.message;
    if (found?.type !== "Value") return undefined;
    const [ts] = play.delivered.flatMap(({ to, message }) =>
      to === "g2" && "ts" in message ? [message.ts] : [],
    );
    const hasWaited = play.delivered.some(({ message }) => message.type === "Locked");
    return {
      setting: `A holds ${opening}. g1 makes two deposits into A, one after the other, while g2 tries to read it. g1's reads and s1's replies to g1 aren't shown.`,
      run: play.run,
      question: "The gateways retransmit what was lost. Which balance does s1 return for g2's Get?",
      answer: String(found.row?.balance),
      distractors: [0, amounts[0], amounts[0] + amounts[1]].map((it) => String(opening + it)),
      next: play.next(),
      explanation: `g2 reads from the snapshot at ${ts}, however late its Get arrives, so it sees the deposits whose commitTs is below ${ts}.${hasWaited ? " The intent only makes g2 wait until s1 learns that commitTs." : ""}`,
    };
  },
};

/** A gateway breaks down in the middle of a commit. */
export const dead: QuestionTemplate<Exercise> = {
  name: "14.5/dead",
  make(work, draw) {
    const { random } = draw;
    const play = bank(work, draw, {
      show: ["primary", "balance"],
      hide: /timer|oracle|'s app|Get|Value|Locked/,
    });
    const [payer = "", payee = ""] = random.shuffle(ids);
    const amount = 10 * random.between(1, 9);
    // The lost message is chosen by its place, because a gateway may take either row as the primary.
    const [lost, place] = random.pick([
      [random.pick(["Prewrite", "Prewritten"]), random.between(1, 2)],
      ["Commit", 1],
      ["Committed", 1],
      ["Commit", 2],
    ] as const);
    let count = 0;
    play.shouldDrop = (_from, _to, { type }) => type === lost && ++count === place;
    execute(play, "g1", transfer(payer, payee, amount));
    play.advance(120);
    play.sim.crash("g1");
    play.stop();
    execute(play, "g2", select(payer) + select(payee));
    const found = balances(play);
    const said = (it?: number[]) =>
      it ? `${payer} = ${it[0]} and ${payee} = ${it[1]}` : "nothing, because it is blocked forever";
    return {
      setting: `${payer} is on ${shardOf[payer]}, ${payee} is on ${shardOf[payee]}, and each holds ${opening}. g1 has read both, and is transferring ${amount} from ${payer} to ${payee}.`,
      run: play.run,
      question: "g1 never comes back. Now g2 reads both accounts. What does g2 find?",
      answer: said(found),
      distractors: [
        [opening, opening],
        [opening - amount, opening + amount],
        [opening - amount, opening],
        undefined,
      ].map(said),
      next: play.next(),
      explanation:
        found?.[0] === opening
          ? "No Commit reached the primary. When the lock TTL expires, g2 sends the primary a Rollback, which aborts the whole transfer, and then rolls back the lock that was in its way."
          : "The Commit reached the primary, so the transfer passed its commit point. g2's Rollback there is answered with Committed, and g2 rolls the secondary forward.",
    };
  },
};

/** Two transfers have locked one row each. */
export const circle: QuestionTemplate<Exercise> = {
  name: "14.6/circle",
  make(work, draw) {
    const { random } = draw;
    const play = bank(work, draw, {
      show: ["priorityTs", "key"],
      hide: /timer|oracle|'s app|Get|Value|Prewritten/,
      trustsClocks: true,
    });
    const [older = "", younger = ""] = random.shuffle(["g1", "g2"]);
    const [one, other] = random.shuffle(["s1", "s2"]);
    const gone = random.pick([undefined, older, younger]);
    play.shouldDrop = (from, to, { type }) => type === "Prewrite" && to === (from === "g1" ? one : other);
    // If the older gateway is slow, the younger one has its lock first.
    play.sim.slowDown(older, random.pick([0, 20]));
    for (const id of [older, younger]) {
      execute(play, id, id === "g1" ? transfer("A", "B", 10) : transfer("B", "A", 10));
      play.advance(15);
    }
    play.advance(100);
    if (gone) play.sim.crash(gone);
    play.stop();
    play.shouldDrop = undefined;
    const rollback = () => play.delivered.find(({ message }) => message.type === "Rollback");
    if (!play.runUntil(() => rollback() !== undefined)) return undefined;
    const said = (id: unknown, waits: boolean) =>
      `${id}, ${waits ? "when the lock TTL expires" : "as soon as it hits the lock"}`;
    return {
      setting:
        "g1 transfers from A to B, and g2 from B to A. priorityTs is the start timestamp of a transaction's first attempt. A gateway that crashes doesn't come back.",
      run: play.run,
      question: "No more messages are lost. Which gateway aborts the other's transaction, and when?",
      answer: said(rollback()?.from, play.sim.now > config.lockTtlMs),
      distractors: ["g1", "g2"].flatMap((id) => [said(id, true), said(id, false)]),
      next: play.next(12),
      explanation:
        gone === older
          ? `${younger}'s transaction is the younger one, and ${younger} can't know that ${older} is dead, so it waits for the lock TTL to expire.`
          : `${older}'s transaction is the older one, so it wounds the younger one instead of waiting. It doesn't matter which took its lock first.`,
    };
  },
};
