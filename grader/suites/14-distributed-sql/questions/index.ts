import type { QuestionTemplate } from "#engine/course/question.ts";
import type { Random } from "#lib/random";
import type { Anomaly, Command, Exercise, Reply, Shard } from "#protocol/14-distributed-sql";
import { drawHistory, findAnomaly, formatEvent } from "../model/histories.ts";
import { abandonedLock, deadlock, lateCommands, snapshot } from "./runs.ts";

type Exchange = { readonly command: Command; readonly reply: Reply };

const formatBalance = (row: unknown) => (row === null ? "no row" : `${(row as { balance: number }).balance}`);

function formatCommand(command: Command): string {
  switch (command.type) {
    case "Get":
      return `Get ${command.key}`;
    case "Prewrite":
      return `Prewrite ${command.key} = ${formatBalance(command.row)}`;
    case "Commit":
      return `Commit ${command.key} at ${command.commitTs}`;
    case "Rollback":
      return `Rollback ${command.key}`;
  }
}

function formatReply(reply: Reply): string {
  switch (reply.type) {
    case "Value":
      return `Value ${formatBalance(reply.row)}`;
    case "Prewritten":
      return "Prewritten";
    case "Locked":
      return `Locked by T${reply.intent.startTs}`;
    case "WriteConflict":
      return "WriteConflict";
    case "Committed":
      return "Committed";
    case "Aborted":
      return "Aborted";
  }
}

const formatExchanges = (exchanges: readonly Exchange[]) =>
  exchanges.map(
    ({ command, reply }) =>
      `T${String(command.startTs).padEnd(3)} ${formatCommand(command).padEnd(30)} → ${formatReply(reply)}`,
  );

/** Applies two or three possibly overlapping writes to A, and returns each command with its reply. */
function applyRandomWrites(random: Random, shard: Shard): Exchange[] {
  const exchanges: Exchange[] = [];
  const apply = (command: Command) => exchanges.push({ command, reply: shard.apply(command) });
  let time = 10;
  apply({
    type: "Prewrite",
    startTs: time,
    priorityTs: time,
    primary: "A",
    key: "A",
    row: { id: "A", balance: 100 },
  });
  apply({ type: "Commit", startTs: time, key: "A", commitTs: time + 5 });
  for (let i = random.between(1, 2); i > 0; i--) {
    time += 10;
    const startTs = time;
    apply({
      type: "Prewrite",
      startTs,
      priorityTs: startTs,
      primary: "A",
      key: "A",
      row: { id: "A", balance: random.between(1, 99) },
    });
    if (random.chance(0.6))
      apply(
        random.chance(0.7)
          ? { type: "Commit", startTs, key: "A", commitTs: startTs + 5 }
          : { type: "Rollback", startTs, key: "A" },
      );
  }
  // The caller discards runs with a rejected Prewrite, because a gateway would never commit after one.
  return exchanges;
}

/** Asks how a shard answers a Prewrite for a row that other transactions have written or locked. */
const conflict: QuestionTemplate<Exercise> = {
  name: "14.2/conflict",
  make(work, { random }) {
    const shard = work.newShard();
    const exchanges = applyRandomWrites(random, shard);
    if (exchanges.some(({ reply }) => reply.type === "Locked" || reply.type === "WriteConflict"))
      return undefined;
    const startTs = random.between(1, 5) * 10 + random.pick([2, 7]);
    const command: Command = {
      type: "Prewrite",
      startTs,
      priorityTs: startTs,
      primary: "A",
      key: "A",
      row: { id: "A", balance: random.between(1, 99) },
    };
    const reply = shard.apply(command);
    // If the row has both an intent and a newer version, either rejection would be correct.
    const hasNewerVersion = exchanges.some(
      ({ command: earlier }) => earlier.type === "Commit" && earlier.commitTs > startTs,
    );
    if (reply.type === "Locked" && hasNewerVersion) return undefined;
    const holder = exchanges.findLast((earlier) => earlier.command.type === "Prewrite")?.command.startTs;
    return {
      setting: "A shard stores row A. T10 is the transaction with start timestamp 10, and so on.",
      run: formatExchanges(exchanges),
      question: `Now T${startTs} sends a Prewrite for A. What is the reply?`,
      answer: formatReply(reply),
      distractors: ["Prewritten", `Locked by T${holder}`, "WriteConflict"],
      next: [],
      explanation:
        reply.type === "Locked"
          ? "A key holds at most one intent, and this one's transaction has neither committed nor aborted."
          : reply.type === "WriteConflict"
            ? "A has a version newer than this transaction's snapshot. Overwriting it would be a lost update, so the first committer wins."
            : "A is unlocked, and has no version newer than this transaction's snapshot.",
    };
  },
};

const explanations: { readonly [anomaly in Anomaly]: string } = {
  "lost update":
    "Both transactions overwrite a row that they read before the other committed, so the second commit erases the first.",
  "read skew":
    "One transaction reads both before and after the other's commit, so it sees only part of that transaction.",
  "write skew":
    "The transactions write different rows, but each misses the other's write, so each would have to come first.",
  phantom: "The existing rows allow a serial order, but no order also explains which inserts the scans saw.",
  none: "Running the transactions one after the other, in the right order, gives every read and scan the same result.",
};

/** Asks which anomaly a history has. Most random histories have none, so it picks the answer first. */
const anomaly: QuestionTemplate<Exercise> = {
  name: "14.7/anomaly",
  make(work, { random }) {
    const anomalies = Object.keys(explanations) as Anomaly[];
    const wanted = random.pick(anomalies);
    for (let tries = 0; tries < 200; tries++) {
      const history = drawHistory(random, ["A", "B"], wanted === "phantom" || random.chance(0.3));
      if (history.length < 6 || history.length > 9 || findAnomaly(history) !== wanted) continue;
      return {
        setting:
          "Two transactions run at read committed, so each sees the other's changes only " +
          "once it has committed. A scan counts the table's rows, and an insert adds one.",
        run: history.map((event) => `${event.txn === 2 ? " ".repeat(16) : ""}${formatEvent(event)}`),
        question:
          "Which anomaly does this history have? If several apply, choose the first of lost update, read skew, write skew and phantom.",
        answer: work.classifyHistory(history),
        distractors: random.shuffle(anomalies),
        next: [],
        explanation: explanations[wanted],
      };
    }
    return undefined;
  },
};

export const templates: readonly QuestionTemplate<Exercise>[] = [
  conflict,
  lateCommands,
  snapshot,
  abandonedLock,
  deadlock,
  anomaly,
];
