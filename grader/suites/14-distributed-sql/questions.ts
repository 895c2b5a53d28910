import type { Random } from "#lib/random";
import type { Command, Exercise, Reply, Shard } from "#protocol/14-distributed-sql";
import type { QuestionTemplate } from "../../course/question.ts";
import { circle, dead, late, snapshot } from "./questions/runs.ts";

type Told = { readonly command: Command; readonly reply: Reply };

const balance = (row: unknown) => (row === null ? "no row" : `${(row as { balance: number }).balance}`);

function commandText(command: Command): string {
  switch (command.type) {
    case "Get":
      return `Get ${command.key}`;
    case "Prewrite":
      return `Prewrite ${command.key} = ${balance(command.row)}`;
    case "Commit":
      return `Commit ${command.key} at ${command.commitTs}`;
    case "Rollback":
      return `Rollback ${command.key}`;
  }
}

function replyText(reply: Reply): string {
  switch (reply.type) {
    case "Value":
      return `Value ${balance(reply.row)}`;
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

const lines = (told: readonly Told[]) =>
  told.map(
    ({ command, reply }) =>
      `T${String(command.startTs).padEnd(3)} ${commandText(command).padEnd(30)} → ${replyText(reply)}`,
  );

/** Some transactions change the row A one after another, or at the same time. */
function someCommands(random: Random, shard: Shard): Told[] {
  const told: Told[] = [];
  const tell = (command: Command) => told.push({ command, reply: shard.apply(command) });
  let time = 10;
  tell({
    type: "Prewrite",
    startTs: time,
    priorityTs: time,
    primary: "A",
    key: "A",
    row: { id: "A", balance: 100 },
  });
  tell({ type: "Commit", startTs: time, key: "A", commitTs: time + 5 });
  for (let i = random.between(1, 2); i > 0; i--) {
    time += 10;
    const startTs = time;
    tell({
      type: "Prewrite",
      startTs,
      priorityTs: startTs,
      primary: "A",
      key: "A",
      row: { id: "A", balance: random.between(1, 99) },
    });
    if (random.chance(0.6))
      tell(
        random.chance(0.7)
          ? { type: "Commit", startTs, key: "A", commitTs: startTs + 5 }
          : { type: "Rollback", startTs, key: "A" },
      );
  }
  // Only who has a lock commits.
  return told;
}

/** Two transactions want the same row. */
const conflict: QuestionTemplate<Exercise> = {
  name: "14.2/conflict",
  make(work, { random }) {
    const shard = work.newShard();
    const told = someCommands(random, shard);
    if (told.some(({ reply }) => reply.type === "Locked" || reply.type === "WriteConflict")) return undefined;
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
    // If the row is both locked and changed, either refusal would be right.
    const hasChanged = told.some(({ command: it }) => it.type === "Commit" && it.commitTs > startTs);
    if (reply.type === "Locked" && hasChanged) return undefined;
    const holder = told.findLast((it) => it.command.type === "Prewrite")?.command.startTs;
    return {
      setting: "A shard stores row A. T10 is the transaction with start timestamp 10, and so on.",
      run: lines(told),
      question: `Now T${startTs} sends a Prewrite for A. What is the reply?`,
      answer: replyText(reply),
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

export const templates: readonly QuestionTemplate<Exercise>[] = [conflict, late, snapshot, dead, circle];
