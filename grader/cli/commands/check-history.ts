import { readFileSync } from "node:fs";
import { basename } from "node:path";
import {
  counter,
  type IsolationLevel,
  kv,
  linearizable,
  listTransactions,
  type Model,
  queue,
  register,
  registerTransactions,
  type Verdict,
} from "#lib/check";
import type { Operation } from "#lib/history";
import { MisuseError } from "#lib/sim";
import { pluralize } from "#lib/trace";
import { displayPath } from "../../compiler/overlay.ts";
import { UsageError } from "../../course/chapters.ts";
import { chaptersRoot, statePath } from "../../course/paths.ts";
import { renderHistoryHtml } from "../../replay/viewer/history-html.ts";
import { writeFileAtomic } from "../../report/json.ts";
import { parseArguments } from "../args.ts";
import { type Log, readLog } from "../history-file.ts";

const levels: readonly IsolationLevel[] = [
  "read-committed",
  "consistent-view",
  "serializable",
  "session-serializable",
  "strict-serializable",
];

/** Judges the log of a store, one operation a line. */
export async function command(args: string[]): Promise<number> {
  const options = {
    level: { placeholder: "LEVEL", description: `of transactions: ${levels.join(", ")}` },
  } as const;
  const { positionals, values } = parseArguments("check:history", args, options, 1);
  const [path] = positionals;
  if (path === undefined) throw new UsageError("Say which file: npm run check:history -- history.jsonl.");
  return judge(path, values.level);
}

/** Says whether a store could have given the answers in a log, and draws them if it could not. Gives the exit status. */
export function judge(path: string, asked?: string | boolean): number {
  const log = readLog(path, textOf(path));
  const level = levelOf(log, asked);
  const verdict = judged(log, level ?? "serializable", basename(path));
  const what = `${pluralize(log.operations.length, level ? "transaction" : "operation")} in ${basename(path)}`;
  const promise = level ?? "linearizable";
  if (verdict.ok === true) {
    console.log(`Right: ${what} could have come from a ${promise} ${level ? "database" : log.kind}.`);
    return 0;
  }
  if (verdict.ok === "unknown") {
    console.error(`Undecided: ${what}, ${verdict.reason}.`);
    return 2;
  }
  const { text, operations } = verdict.witness;
  const picture = statePath(chaptersRoot, "traces", `${basename(path)}.html`);
  const claim = `No ${promise} ${level ? "database" : log.kind} gives these answers.`;
  writeFileAtomic(
    picture,
    renderHistoryHtml({
      title: basename(path),
      heading: claim,
      explanation: text,
      witness: operations,
      operations: log.operations,
    }),
  );
  console.log(`Wrong: ${what}. ${claim}\n\n  ${text}\n`);
  console.log(
    `  lines    ${operations.join(", ")} of ${basename(path)}${level ? ", where T1 is line 1" : ""}\n  viewer   ${displayPath(picture)}`,
  );
  return 1;
}

function textOf(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch (error) {
    const why = (error as NodeJS.ErrnoException).code === "ENOENT" ? "There is no file" : "Cannot read";
    throw new UsageError(`${why} ${path}: give the path of a file with one operation a line.`);
  }
}

function levelOf({ kind }: Log, asked: string | boolean | undefined): IsolationLevel | undefined {
  const isTransactions = kind.endsWith("transactions");
  if (asked === undefined) return isTransactions ? "serializable" : undefined;
  if (!isTransactions)
    throw new UsageError(`--level is for transactions, and this is the log of a ${kind}: leave it out.`);
  const level = levels.find((it) => it === asked);
  if (level) return level;
  throw new UsageError(`There is no level "${asked}": there are ${levels.join(", ")}.`);
}

function judged(log: Log, level: IsolationLevel, file: string): Verdict {
  try {
    return verdictOn(log, level);
  } catch (error) {
    if (!(error instanceof MisuseError)) throw error;
    throw new UsageError(`${file} cannot be judged, where T1 is the transaction of line 1: ${error.message}`);
  }
}

function verdictOn({ kind, operations }: Log, level: IsolationLevel): Verdict {
  // The kind of a log is told by its inputs, so they are what the checker takes.
  const all = operations as Operation<never, never>[];
  if (kind === "list transactions") return listTransactions(all, level);
  if (kind === "register transactions") return registerTransactions(all, level);
  const models = { register, store: kv, queue, counter } as const;
  return linearizable(all, models[kind] as Model<never, never, unknown>);
}
