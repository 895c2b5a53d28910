import { existsSync } from "node:fs";
import { join } from "node:path";

export interface OptionSpecs {
  readonly [name: string]: {
    readonly type: "string" | "boolean";
    /** What stands for its value: "FILE". */
    readonly placeholder: string;
    /** What it is for, as `--help` says it. */
    readonly description: string;
  };
}

/** Thrown where the arguments ask for `--help`; the message is what to print. */
export class Help extends Error {
  override readonly name = "Help";
}

interface Form {
  /** What follows the command's name, with NN for a chapter's number. */
  readonly words: string;
  readonly does: string;
  readonly status?: string;
}

const graded = "0 full marks, 1 marks missing, 2 could not grade.";

const forms: { readonly [command: string]: Form } = {
  grade: { words: "[NN | NN.2]", does: "Grades every chapter, a chapter, or a part.", status: graded },
  hint: { words: "NN.2", does: "Prints the next of a part's three hints." },
  claim: {
    words: "NN | NN.2",
    does: "For clones: tries your claims about a chapter on right designs, and shows which wrong answers they catch.",
    status: "0 each claim holds for all right designs, 1 one doesn't, 2 they could not be tried.",
  },
  replay: {
    words: "'NN/SCENARIO:SEED'",
    does: "Repeats one run, from the string that a verdict shows, and tells what happened.",
    status: "0 the run broke no promise, 1 it broke one, 2 it could not be repeated.",
  },
  ask: {
    words: "[NN]",
    does: "Asks what a cluster will do next, and then shows what it does. Questions come back after some days.",
  },
  real: {
    words: "10",
    does: "Runs your work of chapters 03, 06 and 10 on real PostgreSQL servers, and that of 13 beside etcd.",
    status: "0 every scene ended as it should, 1 some did not, 2 there are no servers to try it on.",
  },
  cluster: {
    words: "12",
    does: "Runs your nodes of a chapter as processes, which you can kill while clients use them.",
    status:
      "0 the answers that clients got are right, 1 they are wrong or a node broke down, 2 it could not run.",
  },
  check: {
    words: "FILE",
    does: "Checks the answers in the log of any store. Each line has one operation, as JSON.",
    status: "0 the answers are right, 1 they are wrong, 2 the log cannot be read or decided.",
  },
  reset: {
    words: "NN",
    does: "Brings a chapter's stubs back. Your own files are kept, and the command says where.",
  },
  update: {
    words: "FOLDER",
    does: "Updates this handout from a newer one. Files that you have changed stay as they are.",
  },
  start: {
    words: "",
    does: "Serves the book: the chapters in your browser, with an editor and a grader beside them.",
  },
  book: { words: "", does: "For instructors: writes the book as files for any web server." },
  stubs: { words: "", does: "For authors: writes each chapter's stubs.json from exercises/." },
  questions: {
    words: "[NN]",
    does: "For authors: makes the questions of `npm run ask` anew, and picks those that have one answer.",
  },
  wrong: {
    words: "[NN | NN.2] [NAME …]",
    does: "For authors: shows which part each wrong answer loses, and that right ones lose none.",
    status: "0 all are treated as they should be, 1 some are not.",
  },
  mutants: {
    words: "[NN | NN.2]",
    does: "For authors: makes every small change to a solution, and shows those that no suite notices.",
    status: "0 each is caught or explained, 1 some are not.",
  },
  bench: { words: "", does: "For authors: prints a JSON line for each measurement." },
  quotes: {
    words: "",
    does: "For authors: fills in the quotations in all texts.",
    status: "0 every quotation is right, 1 some need their author.",
  },
  handout: {
    words: "",
    does: "For instructors: writes the learner's tree into a folder, or brings a handout up to date.",
  },
  "grade:class": {
    words: "DIR",
    does: "For instructors: grades a folder of submissions in sandboxes, and goes on where it was stopped.",
    status: "0 every submission is graded, 2 some are not.",
  },
  "grade:merge": {
    words: "OUT1 OUT2 …",
    does: "For instructors: makes one class of the shares that `npm run grade:class -- --shard` has graded.",
    status: "0 every submission is graded, 2 some are not.",
  },
  doctor: {
    words: "",
    does: "For instructors: tries to break out of the sandbox in which `npm run grade:class` runs submissions.",
    status: "0 nothing got out, 2 something did, or there is no sandbox.",
  },
  branches: {
    words: "",
    does: "For instructors: makes or moves the branches handout and solutions, from what is committed.",
  },
};

/** One line: how a command is written, for the chapter that was asked for. */
export function usageOf(command: string, kinds: OptionSpecs, args: readonly string[]): string {
  const options = Object.entries(kinds).map(([name, { type, placeholder }]) =>
    type === "boolean" ? `[--${name}]` : `[--${name} ${placeholder}]`,
  );
  const [chapter, part] = askedIn(args);
  const words = (forms[command]?.words ?? "").replaceAll("NN.2", part).replaceAll("NN", chapter);
  // A replay string has parentheses and signs of its own: what stands behind `--` is left alone by npm.
  const [before, behind] = command === "replay" ? [[], [words]] : [[words], []];
  const dashed = [...behind, ...options];
  const line = [command, ...before, ...(dashed.length > 0 ? ["--", ...dashed] : [])];
  return `Usage: npm run ${line.filter((word) => word !== "").join(" ")}`;
}

export function helpOf(command: string, kinds: OptionSpecs, args: readonly string[]): string {
  const options = Object.entries(kinds).map(([name, { placeholder, description }]) => [
    `--${name} ${placeholder}`.trim(),
    description,
  ]);
  const width = Math.max(0, ...options.map(([option = ""]) => option.length));
  const { does = "", status } = forms[command] ?? {};
  return [
    usageOf(command, kinds, args),
    "",
    does,
    ...(options.length > 0 ? [""] : []),
    ...options.map(([option = "", description]) => `  ${option.padEnd(width)}   ${description}`),
    ...(status === undefined ? [] : ["", `Exit status: ${status}`]),
  ].join("\n");
}

/** Each command and what it does, for who asks without naming one. */
export function commandsHelp(): string {
  const there = Object.entries(forms).filter(([name]) => isCommandAvailable(name));
  const lines = there.map(([name, { does }]) => `  ${name.padEnd(8)} ${does}`);
  return ["Usage: npm run COMMAND -- --help", "", ...lines].join("\n");
}

/** Whether a command is in this tree: a handout has those that learners need. */
export function isCommandAvailable(command: string): boolean {
  return existsSync(join(import.meta.dirname, "..", "cli", "commands", `${command.replace(":", "-")}.ts`));
}

/** The commands that a handout has. */
export function learnersCommands(): string[] {
  return Object.keys(forms).filter((command) => !isMaintainerCommand(command));
}

/** Whether a handout has no such command: one that needs the solutions, or no learner. */
export function isMaintainerCommand(command: string): boolean {
  return /^For (authors|instructors|clones):/.test(forms[command]?.does ?? "");
}

/** "05" and "05.3", if those are what the arguments speak of; otherwise "01" and "01.2". */
function askedIn(args: readonly string[]): [chapter: string, part: string] {
  const found = args.map((arg) => /^(\d{1,2})(?:\.(\d+))?(?:$|[-/])/.exec(arg)).find((match) => match);
  const chapter = (found?.[1] ?? "01").padStart(2, "0");
  return [chapter, `${chapter}.${found?.[2] ?? "2"}`];
}
