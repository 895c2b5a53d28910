import type { QuestionDraw, QuestionTemplate } from "#engine/course/question.ts";
import type { AnyNode, NodeId } from "#lib/sim";
import type { SqlRow } from "#lib/sql";
import type { Command, Exercise, GatewayMessage } from "#protocol/14-distributed-sql";
import { QuestionRun, type QuestionRunOptions } from "#quiz/question-run.ts";
import { initialRows, openingBalance, shards, storageNodes } from "../scenarios/reference-nodes.ts";

type BankRun = QuestionRun<GatewayMessage>;

/** One account on each shard. */
const shardOf: { readonly [account: string]: NodeId } = { A: "s1", B: "s2", D: "s3" };
const ids = Object.keys(shardOf);
/** The timeouts are long enough that nothing is retransmitted before the question is asked. */
const config = { shards, oracle: "oracle", retryMs: 300, lockTtlMs: 1_000 };

/**
 * Starts the oracle, the shards, and the gateways g1 and g2. If `options` lists clients, the template sends
 * the gateways' messages itself, and no real gateways run.
 */
function startBank(work: Exercise, draw: QuestionDraw, options: Omit<QuestionRunOptions, "nodes">): BankRun {
  const storage = Object.entries(storageNodes(initialRows(ids))).map(([id, make]) => [id, () => make(work)]);
  const gateway = () => new work.Gateway(config) as AnyNode;
  const gateways = options.clients ? {} : { g1: gateway, g2: gateway };
  return new QuestionRun(draw, { nodes: { ...Object.fromEntries(storage), ...gateways }, ...options });
}

const update = (id: string, delta: string) =>
  `UPDATE accounts SET balance = balance ${delta} WHERE id = '${id}';`;
const transfer = (from: string, to: string, amount: number) =>
  update(from, `- ${amount}`) + update(to, `+ ${amount}`);
const select = (id: string) => `SELECT * FROM accounts WHERE id = '${id}';`;

function execute(cluster: BankRun, gateway: NodeId, sql: string): void {
  cluster.send(gateway, {
    type: "Execute",
    requestId: `${gateway}.${cluster.sim.now}`,
    sql: `BEGIN; ${sql} COMMIT;`,
  });
}

/** Continues without faults until g2's transaction finishes, and returns the balances that it read. */
function readBalances(cluster: BankRun): number[] | undefined {
  cluster.shouldDrop = undefined;
  cluster.runUntil(() => cluster.received("g2").length > 0);
  const reply = cluster.received("g2")[0]?.message;
  return reply?.type === "Executed"
    ? reply.results.map((rows) => Number((rows as SqlRow[])[0]?.balance))
    : undefined;
}

/** One transaction's commands are reordered, duplicated or lost. */
export const lateCommands: QuestionTemplate<Exercise> = {
  name: "14.3/late",
  make(work, draw) {
    const { random } = draw;
    const cluster = startBank(work, draw, {
      clients: ["g1", "g2"],
      show: ["startTs", "commitTs", "balance"],
      hide: ["timer", "Prewritten", "Committed", "Aborted"],
    });
    const startTs = 5;
    const key = "accounts/A";
    const balance = 10 * random.between(1, 9);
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
    cluster.shouldDrop = (_from, _to, { type }) => lost.includes(type);
    for (const command of commands) {
      cluster.send(command === rollback ? "g2" : "g1", command, "s1");
      cluster.advance(30);
    }
    cluster.stop();
    cluster.send("g2", { type: "Get", startTs: 9, key }, "s1");
    cluster.advance(50);
    const reply = cluster.received("g2").at(-1)?.message;
    const decisive = commands.find((command) => command !== prewrite && !lost.includes(command.type));
    return {
      setting:
        `A holds ${openingBalance}, and is the primary of g1's transaction 5. ` +
        "g2 was blocked by one of that transaction's secondaries until the lock TTL expired. " +
        "The network delays and duplicates messages. Every command below is for A, and replies aren't shown.",
      run: cluster.run,
      question: "Now g2 reads A with timestamp 9. What does s1 reply?",
      answer: reply?.type === "Value" ? `Value ${reply.row?.balance}` : "Locked",
      distractors: [`Value ${openingBalance}`, `Value ${balance}`, "Locked"],
      next: cluster.next(),
      explanation: decisive
        ? `The ${decisive.type} fixed transaction 5's outcome at A. ` +
          "s1 records that outcome, so the transaction's later commands have no effect."
        : "Neither a Commit nor a Rollback has arrived, so the intent is still there. " +
          "It could commit before 9, so s1 can't tell yet which version belongs in the snapshot.",
    };
  },
};

/** A reader starts at a random point during two deposits, and its Get is delayed. */
export const snapshot: QuestionTemplate<Exercise> = {
  name: "14.4/snapshot",
  make(work, draw) {
    const { random } = draw;
    const cluster = startBank(work, draw, {
      show: ["ts", "startTs", "commitTs", "balance"],
      hide: ["timer", "app", "GetTimestamp", { sender: "s1", receiver: "g1" }, { type: "Get", sender: "g1" }],
    });
    const amounts = [10 * random.between(1, 4), 10 * random.between(1, 4)] as const;
    const lostFromMs = random.pick([120, 1_000]);
    cluster.shouldDrop = (from, _to, { type }) =>
      (from === "g2" && type === "Get") || (type === "Commit" && cluster.sim.now > lostFromMs);
    cluster.sim.at(random.pick([12, 52, 67, 127, 172, 187, 202]), () => execute(cluster, "g2", select("A")));
    for (const amount of amounts) {
      execute(cluster, "g1", update("A", `+ ${amount}`));
      cluster.advance(120);
    }
    cluster.stop();
    readBalances(cluster);
    // Take the first Value, because a gateway that locks even read-only transactions may retry.
    const found = cluster.delivered.find(
      ({ to, message }) => to === "g2" && message.type === "Value",
    )?.message;
    if (found?.type !== "Value") return undefined;
    const [ts] = cluster.delivered.flatMap(({ to, message }) =>
      to === "g2" && "ts" in message ? [message.ts] : [],
    );
    const hasWaited = cluster.delivered.some(({ message }) => message.type === "Locked");
    return {
      setting:
        `A holds ${openingBalance}. g1 makes two deposits into A, one after the other, ` +
        "while g2 tries to read it. g1's reads and s1's replies to g1 aren't shown.",
      run: cluster.run,
      question: "The gateways retransmit what was lost. Which balance does s1 return for g2's Get?",
      answer: String(found.row?.balance),
      distractors: [0, amounts[0], amounts[0] + amounts[1]].map((deposited) =>
        String(openingBalance + deposited),
      ),
      next: cluster.next(),
      explanation:
        `g2 reads from the snapshot at ${ts}, however late its Get arrives, so it sees the deposits whose ` +
        `commitTs is below ${ts}.${hasWaited ? " The intent only makes g2 wait until s1 learns that commitTs." : ""}`,
    };
  },
};

/** Adds a key to the Rollbacks in a trace, since those that force an outcome look just like those that apply it. */
function labelRollbacks(trace: readonly string[]): string[] {
  const outcome = trace.findIndex((line) => /→ g2 +Aborted/.test(line));
  const labels = trace.flatMap((line, i) => {
    const number = /^ *(\d+) .* g2 → \w+ +Rollback/.exec(line)?.[1];
    if (outcome < 0 || !number) return [];
    return i < outcome
      ? `Event ${number} asks the primary for the outcome, and forces an abort if there is none.`
      : `Event ${number} applies that outcome to a key at which g2 was blocked.`;
  });
  return [...trace, ...labels];
}

/** A gateway crashes in the middle of a commit. */
export const abandonedLock: QuestionTemplate<Exercise> = {
  name: "14.5/dead",
  make(work, draw) {
    const { random } = draw;
    const cluster = startBank(work, draw, {
      show: ["primary", "balance"],
      hide: ["timer", "oracle", "app", "Get", "Value", "Locked"],
    });
    const [payer = "", payee = ""] = random.shuffle(ids);
    const amount = 10 * random.between(1, 9);
    // Pick the lost message by position rather than by key, since either key may be the primary.
    const [lost, ordinal] = random.pick([
      [random.pick(["Prewrite", "Prewritten"]), random.between(1, 2)],
      ["Commit", 1],
      ["Committed", 1],
      ["Commit", 2],
    ] as const);
    let count = 0;
    cluster.shouldDrop = (_from, _to, { type }) => type === lost && ++count === ordinal;
    execute(cluster, "g1", transfer(payer, payee, amount));
    cluster.advance(120);
    cluster.sim.crash("g1");
    cluster.stop();
    execute(cluster, "g2", select(payer) + select(payee));
    const found = readBalances(cluster);
    const formatAnswer = (pair?: number[]) =>
      pair ? `${payer} = ${pair[0]} and ${payee} = ${pair[1]}` : "nothing, because it is blocked forever";
    return {
      setting:
        `${payer} is on ${shardOf[payer]}, ${payee} is on ${shardOf[payee]}, and each holds ${openingBalance}. ` +
        `g1 has read both, and is transferring ${amount} from ${payer} to ${payee}.`,
      run: cluster.run,
      question: "g1 never comes back. Now g2 reads both accounts. What does g2 find?",
      answer: formatAnswer(found),
      distractors: [
        [openingBalance, openingBalance],
        [openingBalance - amount, openingBalance + amount],
        [openingBalance - amount, openingBalance],
        undefined,
      ].map(formatAnswer),
      next: labelRollbacks(cluster.next()),
      explanation:
        found?.[0] === openingBalance
          ? "No Commit reached the primary. When the lock TTL expires, g2 sends the primary a Rollback, " +
            "which aborts the whole transfer, and then rolls back the lock that was in its way."
          : "The Commit reached the primary, so the transfer passed its commit point. " +
            "g2's Rollback there is answered with Committed, and g2 rolls the secondary forward.",
    };
  },
};

/** Two opposite transfers each hold the lock that the other needs. */
export const deadlock: QuestionTemplate<Exercise> = {
  name: "14.6/circle",
  make(work, draw) {
    const { random } = draw;
    const cluster = startBank(work, draw, {
      show: ["priorityTs", "key"],
      hide: ["timer", "oracle", "app", "Get", "Value", "Prewritten"],
      trustsClocks: true,
    });
    const [older = "", younger = ""] = random.shuffle(["g1", "g2"]);
    const [one, other] = random.shuffle(["s1", "s2"]);
    const crashed = random.pick([undefined, older, younger]);
    cluster.shouldDrop = (from, to, { type }) => type === "Prewrite" && to === (from === "g1" ? one : other);
    // Slowing the older transaction's gateway lets the younger one take its lock first.
    cluster.sim.slowDown(older, random.pick([0, 20]));
    for (const id of [older, younger]) {
      execute(cluster, id, id === "g1" ? transfer("A", "B", 10) : transfer("B", "A", 10));
      cluster.advance(15);
    }
    cluster.advance(100);
    if (crashed) cluster.sim.crash(crashed);
    cluster.stop();
    cluster.shouldDrop = undefined;
    const rollback = () => cluster.delivered.find(({ message }) => message.type === "Rollback");
    if (!cluster.runUntil(() => rollback() !== undefined)) return undefined;
    const formatAnswer = (id: unknown, waits: boolean) =>
      `${id}, ${waits ? "when the lock TTL expires" : "as soon as it hits the lock"}`;
    return {
      setting:
        "g1 transfers from A to B, and g2 from B to A. priorityTs is the start timestamp " +
        "of a transaction's first attempt. A gateway that crashes doesn't come back.",
      run: cluster.run,
      question: "No more messages are lost. Which gateway aborts the other's transaction, and when?",
      answer: formatAnswer(rollback()?.from, cluster.sim.now > config.lockTtlMs),
      distractors: ["g1", "g2"].flatMap((id) => [formatAnswer(id, true), formatAnswer(id, false)]),
      next: cluster.next(12),
      explanation:
        crashed === older
          ? `${younger}'s transaction is the younger one, ` +
            `and ${younger} can't know that ${older} is dead, so it waits for the lock TTL to expire.`
          : `${older}'s transaction is the older one, so it wounds the younger one instead of waiting. ` +
            "It doesn't matter which took its lock first.",
    };
  },
};
