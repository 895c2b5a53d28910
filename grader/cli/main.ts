import { UsageError } from "../course/chapters.ts";
import { commandsHelp, Help, isCommandAvailable } from "../course/commands.ts";

/** Each command, and the module that does it. They load late: a hint needs no vitest. */
const commands: { readonly [name: string]: () => Promise<{ command: Command }> } = {
  grade: () => import("./commands/grade.ts"),
  hint: () => import("./commands/hint.ts"),
  claim: () => import("./commands/claim.ts"),
  replay: () => import("./commands/replay.ts"),
  ask: () => import("./commands/ask.ts"),
  check: () => import("./commands/check.ts"),
  reset: () => import("./commands/reset.ts"),
  update: () => import("./commands/update.ts"),
  start: () => import("./commands/start.ts"),
  book: () => import("./commands/book.ts"),
  stubs: () => import("./commands/stubs.ts"),
  questions: () => import("./commands/questions.ts"),
  wrong: () => import("./commands/wrong.ts"),
  mutants: () => import("./commands/mutants.ts"),
  real: () => import("./commands/real.ts"),
  cluster: () => import("./commands/cluster.ts"),
  bench: () => import("./commands/bench.ts"),
  quotes: () => import("./commands/quotes.ts"),
  handout: () => import("./commands/handout.ts"),
  branches: () => import("./commands/branches.ts"),
  "grade:class": () => import("./commands/grade-class.ts"),
  "grade:merge": () => import("./commands/grade-merge.ts"),
  doctor: () => import("./commands/doctor.ts"),
};

/** Does what the arguments ask for, and gives back the exit status: 0 full marks, 1 marks missing, 2 could not grade. */
export type Command = (args: string[]) => Promise<number>;

export async function main([name = "", ...args]: string[]): Promise<number> {
  try {
    if (name === "--help" || name === "-h") throw new Help(commandsHelp());
    const load = isCommandAvailable(name) ? commands[name] : undefined;
    if (!load && name === "claim")
      throw new UsageError(
        "`npm run claim` needs wrong answers, and this handout has none: use a clone of the course.",
      );
    if (!load) {
      const names = Object.keys(commands).filter(isCommandAvailable).join(", ");
      throw new UsageError(`There is no command "${name}": there are ${names}.`);
    }
    return await (await load()).command(args);
  } catch (error) {
    if (error instanceof Help) {
      console.log(error.message);
      return 0;
    }
    console.error(sentenceOf(error));
    return 2;
  }
}

/** A mistake at the keyboard gets its sentence; only a fault of ours shows where it happened. */
function sentenceOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  if (error.name === "Usage" || error.name === "MisuseError") return error.message;
  const { code, path = "the disk" } = error as NodeJS.ErrnoException;
  if (code === "ENOSPC" || code === "EDQUOT")
    return `There is no room left to write ${path}, so nothing was graded: free some space, and run this again.`;
  return `The grader itself failed, so nothing was graded: ${error.stack ?? error.message}`;
}
