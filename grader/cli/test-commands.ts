/*
 * Runs a class's commands in this process, so that a test can afford thousands. By default, the reader of uploads runs without its
 * sandbox, and a submission earns what its files say (see test-platform.ts). Everything else but the folder's lock is real.
 */

import fs from "node:fs";
import { createRequire, syncBuiltinESMExports } from "node:module";
import { format } from "node:util";
import { vi } from "vitest";
import type { GradingJob, JobOutcome } from "#classroom/grading/job.ts";
import type { CommandOutcome } from "#classroom/grading/test-class.ts";
import type { ConfinedResult, ConfinedRun } from "#engine/runner/sandbox/confined.ts";
import { readPoints } from "./test-platform.ts";

const programs = new Map<string, (...args: unknown[]) => void>();
const requireBuiltin = createRequire(import.meta.url);

/** Runs a bundle with its mounts and its standard streams in place of the real ones. */
function runUnconfined({ program, input, mounts = {} }: ConfinedRun): Promise<ConfinedResult> {
  const opened: number[] = [];
  const translate = (path: unknown) => {
    const mount = Object.keys(mounts).find((point) => `${path}/`.startsWith(`${point}/`));
    return mount === undefined ? path : mounts[mount] + String(path).slice(mount.length);
  };
  const wrap = (name: string, call: (...args: unknown[]) => unknown) =>
    name === "readFileSync"
      ? (path: unknown, ...rest: unknown[]) => (path === 0 ? input : call(translate(path), ...rest))
      : (path: unknown, ...rest: unknown[]) => call(translate(path), ...rest);
  const mounted = {
    ...fs,
    ...Object.fromEntries(
      (["readFileSync", "readdirSync", "lstatSync", "existsSync"] as const).map((name) => [
        name,
        wrap(name, fs[name] as (...args: unknown[]) => unknown),
      ]),
    ),
    open(path: string, _: string, done: (error: null, fd: number) => void) {
      opened.push(fs.openSync(String(translate(path)), "r"));
      done(null, opened.at(-1) as number);
    },
  };
  const start = programs.getOrInsertComputed(
    program,
    () => new Function("require", "process", "exports", fs.readFileSync(program, "utf8")) as () => void,
  );
  return new Promise((resolve) => {
    const write = (output: string) => {
      for (const fd of opened) fs.closeSync(fd);
      resolve({ output });
    };
    start(
      (name: string) => (/^(node:)?fs$/.test(name) ? mounted : requireBuiltin(name)),
      Object.create(process, { stdout: { value: { write } } }),
      {},
    );
  });
}

function gradeByComments({ chapter, files, parts }: GradingJob): JobOutcome {
  const outcomes = parts.map(({ part }, index) => {
    const name = ["add", "counter"][index] ?? "";
    const points = readPoints(files[`${name}.ts`], chapter.slice(0, 2), name);
    const status = points > 0 ? ("passed" as const) : ("not-started" as const);
    const report = {
      part,
      title: "",
      points,
      maxPoints: [10, 5][index] ?? 1,
      stretch: index > 1,
      status,
      tests: [],
    };
    return { usedExports: null, codeHash: "", report };
  });
  return { parts: outcomes, explanations: {} };
}

const unlocked = { lockFolder: async () => true };
const replacements = {
  "#engine/runner/sandbox/confined.ts": { runConfined: runUnconfined },
  "#support/folder-lock.ts": unlocked,
  "#classroom/grading/run-job.ts": {
    createVerifiedSandboxCommand: async () => ({}),
    runJob: async (_: string, job: GradingJob) => gradeByComments(job),
  },
};

/** Grades in a real sandbox, but verifies that only once, and never repeats a job. The course's suites must not change. */
async function reuseRealGrading() {
  const { createVerifiedSandboxCommand, runJob } = await import("#classroom/grading/run-job.ts");
  const outcomes = new Map<string, Promise<JobOutcome>>();
  let sandbox: ReturnType<typeof createVerifiedSandboxCommand> | undefined;
  return {
    createVerifiedSandboxCommand: () => (sandbox ??= createVerifiedSandboxCommand()),
    runJob: (...[root, job, command]: Parameters<typeof runJob>) =>
      outcomes.getOrInsertComputed(JSON.stringify({ ...job, label: "" }), () => runJob(root, job, command)),
  };
}

/** Runs commands on a course. */
export interface TestCommands {
  /** Runs `class NAME` as if it were the given time. */
  run(time: Date, name: "grade" | "undo" | "merge", ...args: string[]): Promise<CommandOutcome>;
  /** Restores the real modules for the next test file. */
  close(): void;
}

/** Loads the commands for the course at `root`. */
export async function loadTestCommands(root: string, { usesSandboxes = false } = {}): Promise<TestCommands> {
  const mocks = usesSandboxes
    ? { "#support/folder-lock.ts": unlocked, "#classroom/grading/run-job.ts": await reuseRealGrading() }
    : replacements;
  vi.resetModules();
  vi.stubEnv("WORKBOOK_ROOT", root);
  for (const [path, exports] of Object.entries(mocks)) vi.doMock(path, () => exports);
  const commands = {
    grade: await import("./commands/class-grade.ts"),
    undo: await import("./commands/class-undo.ts"),
    merge: await import("./commands/class-merge.ts"),
  };
  // Under the tests' clock, every source would seem too new for its hash to be remembered.
  await (await import("#engine/build/programs.ts")).bundleSandboxProgram("intake");
  const { UsageError } = await import("#support/usage-error.ts");
  return {
    async run(time, name, ...args) {
      const lines: string[] = [];
      using _ = vi.spyOn(console, "log").mockImplementation((...items) => void lines.push(format(...items)));
      vi.setSystemTime(time);
      // Other tests share the cache of bundles, and would evict whatever this clock marked as last used.
      const touch = vi.spyOn(fs, "utimesSync").mockReturnValue();
      syncBuiltinESMExports();
      try {
        return { status: await commands[name].command(args), output: lines.join("\n") };
      } catch (error) {
        if (!(error instanceof UsageError)) throw error;
        return { status: 2, output: [...lines, `Refused: ${error.message}`].join("\n") };
      } finally {
        vi.useRealTimers();
        touch.mockRestore();
        syncBuiltinESMExports();
      }
    },
    close() {
      for (const path of Object.keys(mocks)) vi.doUnmock(path);
      vi.unstubAllEnvs();
      vi.resetModules();
    },
  };
}
