import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, expect, test } from "vitest";
import { steps } from "../../course/rubric.ts";
import { parseArguments, parseInteger } from "../args.ts";
import { formatCommandHelp, HelpRequested } from "../help.ts";
import { revealNextHint } from "./hint.ts";
import { resetChapter } from "./reset.ts";

const tempFolder = mkdtempSync(join(tmpdir(), "workbook-"));
afterAll(() => rmSync(tempFolder, { recursive: true }));

const flags = {
  watch: { description: "regrade on every save" },
  seed: { placeholder: "S", description: "the base seed" },
  against: { placeholder: "solutions | DIR", description: "the code to run" },
} as const;

const originalEnv = { ...process.env };
afterEach(() => {
  process.env = { ...originalEnv };
});

function parseUnderNpm(options: { [name: string]: string }, ...args: string[]): unknown {
  process.env = { ...originalEnv, npm_lifecycle_event: "grade" };
  for (const name in options) process.env[`npm_config_${name}`] = options[name];
  const { positionals, values } = parseArguments("grade", args, flags, 1);
  return [...positionals, { ...values }];
}

test("reads flags from the command line and from npm's environment variables", () => {
  expect(parseUnderNpm({}, "05", "--seed", "3", "--watch")).toEqual(["05", { seed: "3", watch: true }]);
  expect(parseUnderNpm({ watch: "true" }, "05")).toEqual(["05", { watch: true }]);
  expect(parseUnderNpm({ seed: "3" }, "05")).toEqual(["05", { seed: "3" }]);
  process.env.npm_config_loglevel = "verbose";
  expect(parseArguments("grade", [], { verbose: { description: "" } }, 0).values.verbose).toBe(true);
});

test.each([
  [{ seed: "true" }, ["05", "3"], "npm took --seed for itself. This spelling works in every shell:"],
  [{ seed: "true", watch: "true" }, ["05", "3"], "npm run grade 05 -- --watch --seed=3"],
  [{ against: "true" }, ["05", "my code"], 'npm run grade 05 -- --against="my code"'],
  [{ against: "true" }, ["solutions"], "npm run grade -- --against=solutions"],
  [{ against: "true" }, ["05"], "npm run grade 05 -- --against=DIR"],
  [{ against: "true", seed: "true" }, ["05", "a", "3"], "npm run grade 05 -- --seed=S --against=DIR"],
  [{}, ["05", "06"], 'Unexpected argument "06". Usage: npm run grade [05 | 05.2]'],
  [{}, ["05", "--speed"], "Unknown option '--speed'. Usage:"],
  [{}, ["05", "--seed"], "argument missing. Usage:"],
  [{}, ["--seed"], "Usage: npm run grade [01 | 01.2] -- [--watch] [--seed=S] [--against=solutions|DIR]"],
])("%j %j suggests the correct command", (options, args, message) => {
  expect(() => parseUnderNpm(options as { [name: string]: string }, ...args)).toThrow(message);
});

test.each([["help"], ["--help"], ["-h"], ["05.3", "--help"]])("%s prints the usage", (...args) => {
  expect(() => parseUnderNpm({}, ...args)).toThrow(HelpRequested);
  const [chapter, part] = args.length > 1 ? ["05", "05.3"] : ["01", "01.2"];
  expect(() => parseUnderNpm({}, ...args)).toThrow(
    `Usage: npm run grade [${chapter} | ${part}] -- [--watch] [--seed=S] [--against=solutions|DIR]`,
  );
});

test("the help for replay explains its exit status", () => {
  const { against } = flags;
  expect(formatCommandHelp("replay", { against }, ["05/move:41"])).toBe(
    `Usage: npm run replay [05.2/test1 | 05/SCENARIO:SEED] -- [--against=solutions|DIR]

Reruns one failure and prints its trace, with your console output.

  --against=solutions|DIR   the code to run

Exit status: 0 the run passes, 1 it fails, 2 it could not be replayed.`,
  );
});

test("parseInteger accepts only integers within range", () => {
  expect(parseInteger("seed", "12", 0, 1)).toBe(12);
  expect(parseInteger("seed", undefined, 0, 1)).toBe(1);
  for (const bad of ["x", "-1", "1.5", "1e3", "", "99999999999"]) {
    expect(() => parseInteger("seed", bad, 0, 1)).toThrow("expected an integer");
  }
});

test("hints come one at a time and are remembered", () => {
  const part = { part: "90.1", title: "Add", hints: ["First?", "Second.", "Third."] };
  const root = join(tempFolder, "hints");
  expect(revealNextHint(root, part)).toEqual([
    "90.1 Add: hint 1 of 3",
    "",
    "  First?",
    "",
    "2 left: npm run hint 90.1",
  ]);
  expect(revealNextHint(root, part).join()).toContain("Second.");
  expect(revealNextHint(root, part).at(-1)).toBe("That was the last hint.");
  expect(revealNextHint(root, part).join()).toMatch(
    /First\?.*Second\..*Third\..*There are no more hints for this part\./,
  );
  writeFileSync(join(root, ".workbook/hints.json"), "{ not json");
  expect(revealNextHint(root, part).join()).toContain("First?");
});

test("each step of a hint starts on its own line", () => {
  const long = "Count the answers of different replicas, and wait until there are as many as you need.";
  const hints = [steps(long, "Answer the client.")];
  expect(
    revealNextHint(join(tempFolder, "steps"), { part: "90.1", title: "Add", hints }).slice(2, 5),
  ).toEqual([
    "  1. Count the answers of different replicas, and wait until there are as many",
    "     as you need.",
    "  2. Answer the client.",
  ]);
});

test("reset restores the stubs and backs up the learner's code", () => {
  const root = join(tempFolder, "reset");
  cpSync(join(import.meta.dirname, "../../runner/fixture"), root, { recursive: true });
  const folder = join(root, "exercises/90-counter");
  const [add, counter] = ["add.ts", "counter.ts"].map((file) => readFileSync(join(folder, file), "utf8"));
  mkdirSync(join(root, "grader/suites/90-counter"), { recursive: true });
  writeFileSync(
    join(root, "grader/suites/90-counter/stubs.json"),
    JSON.stringify({ "add.ts": add, "counter.ts": counter }),
  );
  const now = new Date(Date.UTC(2026, 0, 2, 3, 4, 5));

  expect(resetChapter(root, "90-counter", now).join()).toContain("nothing to reset");
  writeFileSync(join(folder, "add.ts"), "my work");
  writeFileSync(join(folder, "mine.ts"), "a file of my own");
  rmSync(join(folder, "counter.ts"));
  const lines = resetChapter(root, "90-counter", now);
  expect(lines[0]).toMatch(/^2 files of .* restored\. Your code was backed up to:$/);
  expect(readFileSync(join(folder, "add.ts"), "utf8")).toBe(add);
  expect(readFileSync(join(folder, "counter.ts"), "utf8")).toBe(counter);
  expect(existsSync(join(folder, "mine.ts"))).toBe(true);
  const backupFolder = join(root, ".workbook/backups/2026-01-02T03-04-05-000Z/90-counter");
  expect(readdirSync(backupFolder)).toEqual(["add.ts"]);
  expect(readFileSync(join(backupFolder, "add.ts"), "utf8")).toBe("my work");
});
