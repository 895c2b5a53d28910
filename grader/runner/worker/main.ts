/*
 * What a fork runs: one suite after another, each with the work and itself brought to life anew. Whatever happens to the fork, what it has
 * finished is in its journals, and another fork goes on with the next suite.
 */

import { createRequire } from "node:module";
import * as exercise from "#lib/exercise";
import * as sim from "#lib/sim";
import type { CompiledSubmission } from "../../compiler/compile-files.ts";
import * as modules from "./chapter-modules.ts";
import * as learnersConsole from "./console.ts";
import * as explain from "./explain-error.ts";
import { startHeartbeat } from "./heartbeat.ts";
import { IntrinsicsSnapshot, listIntrinsics } from "./intrinsics-check.ts";
import * as journal from "./journal.ts";
import { libModules } from "./lib-modules.ts";
import { loadBundle } from "./load-script.ts";
import * as realms from "./module-instances.ts";
import * as binding from "./module-loader.ts";
import * as progress from "./progress.ts";
import type { SandboxCommand } from "./sandbox-pool.ts";
import { createSandboxProxy } from "./sandbox-proxy.ts";
import * as settings from "./settings.ts";
import * as account from "./test-notes.ts";
import { beginTest, endTest } from "./test-outcome.ts";

/** What the grader asks a fork for. */
export interface WorkerRequest {
  /** "05.2", or a task: "retell". */
  readonly suite: string;
  readonly work: CompiledSubmission;
  readonly settings: settings.RunSettings;
  /** If given, the work runs in sandboxes, and not in the fork. */
  readonly launch?: SandboxCommand | undefined;
  /** The paths of built scripts: the chapter's suites and protocol, and the grader's tasks. */
  readonly scripts: { readonly suites: string; readonly protocol: string; readonly tasks: string };
}

/** What a fork says when a suite is over. */
export interface WorkerResponse {
  readonly suite: string;
  /** Errors outside of tests. */
  readonly errors: readonly explain.SerializedError[];
  readonly passed: readonly string[];
  readonly skipped: readonly string[];
  readonly names: readonly string[];
  /** The exports of the work that the suite has asked for. */
  readonly used: readonly string[];
  /** Whether the work has changed what the next suite would find. */
  readonly isSpoilt: boolean;
}

interface Test {
  readonly name: string;
  run(): unknown;
}
type Modules = { readonly [id: string]: unknown };
type Files = { readonly files: { readonly [name: string]: () => Promise<unknown> } };

// Modules with a state that suites share with the fork.
const own = {
  "test-notes": account,
  "module-loader": binding,
  console: learnersConsole,
  "explain-error": explain,
  journal,
  "chapter-modules": modules,
  progress,
  "module-instances": realms,
  settings,
};
const shared: Modules = {
  ...libModules,
  ...Object.fromEntries(Object.entries(own).map(([name, value]) => [`fork:${name}`, value])),
};
const node = createRequire(import.meta.url);

async function run(order: WorkerRequest): Promise<Omit<WorkerResponse, "isSpoilt">> {
  const { suite } = order;
  const writer = begin(order);
  const tests: Test[] = [];
  const errors: explain.SerializedError[] = [];
  const used = new Set<string>();
  try {
    await load(order, tests, used);
  } catch (error) {
    errors.push(plain(error));
  }
  const { finishedTests: finished = {}, stopAtFirstFailure: stopAtFirstLoss = false } = order.settings;
  const alreadyKnown = new Set(finished[suite]);
  const passed: string[] = [];
  const skipped: string[] = [];
  let isLost = false;
  for (const { name, run } of errors.length > 0 ? [] : tests) {
    if (alreadyKnown.has(name) || (stopAtFirstLoss && isLost)) {
      skipped.push(name);
      continue;
    }
    writer.write({ event: "start", test: name });
    beginTest();
    const thrown = await thrownBy(run);
    const { outcome } = endTest(thrown);
    if (outcome.status === "passed") passed.push(name);
    else isLost = true;
    writer.write({ event: "end", test: name, outcome });
  }
  if (errors.length === 0) {
    const count = learnersConsole.countOmittedLines();
    if (count > 0) writer.write({ event: "more-output", count });
    writer.write({ event: "done" });
  }
  writer.close();
  const names = tests.map(({ name }) => name);
  return { suite, errors: errors.map(sendable), passed, skipped, names, used: [...used] };
}

/** Forgets the suite before, and opens a journal. */
function begin({ suite, settings: given }: WorkerRequest): journal.JournalWriter {
  const { journalFolder: folder = "" } = given;
  settings.setSettings(given);
  exercise.resetStepBudget();
  journal.beginJournal();
  const writer = new journal.JournalWriter(folder);
  writer.write({ event: "fork", pid: process.pid, suite });
  startHeartbeat(folder);
  learnersConsole.resetOutput();
  learnersConsole.setOutputListener((line) => writer.write({ event: "output", line }));
  progress.setProgressListener((soFar) => writer.write({ event: "progress", progress: soFar }));
  binding.setLoadingListener((file) => writer.write({ event: "loading", file }));
  return writer;
}

/** Brings the work to life, and then the suite, which names its tests. */
async function load(
  { suite, work, scripts, launch }: WorkerRequest,
  tests: Test[],
  used: Set<string>,
): Promise<void> {
  const protocol = `#protocol/${work.slug}`;
  const modulesHere: { [id: string]: unknown } = {
    ...shared,
    vitest: { test: (name: string, run: () => unknown) => tests.push({ name, run }) },
  };
  const given = (id: string) => (id in modulesHere ? modulesHere[id] : node(id));
  modulesHere[protocol] = loadBundle(scripts.protocol, given);
  const needed = Object.fromEntries(work.libraries.map((id) => [id, modulesHere[id]]));
  const exports = launch
    ? await binding.registerSubmission(work.slug, await createSandboxProxy(work, scripts.protocol, launch))
    : await binding.loadSubmission(work, needed);
  modulesHere[`#work/${work.slug}`] = noting(exports, used);
  const filesOf = (path: string) => (loadBundle(path, given) as Files).files;
  modules.setModuleLoader(async (id) => {
    if (id in modulesHere) return modulesHere[id];
    return id === "scenarios" || id === "questions"
      ? await filesOf(scripts.suites)[id]?.()
      : loadBundle(id, given);
  });
  const [, part] = /^\d\d\.(\d+)$/.exec(suite) ?? [];
  const start = part === undefined ? filesOf(scripts.tasks)[suite] : filesOf(scripts.suites)[part];
  if (!start) throw new Error(`there is no suite ${suite}`);
  await start();
}

/** The same exports. Each adds its name to `used` when it is asked for. */
function noting(exports: Modules, used: Set<string>): Modules {
  const noted = {};
  for (const [name, value] of Object.entries(exports)) {
    const get = () => {
      used.add(name);
      return value;
    };
    Object.defineProperty(noted, name, { enumerable: true, get });
  }
  return noted;
}

async function thrownBy(run: () => unknown): Promise<explain.SerializedError[]> {
  try {
    await run();
    return [];
  } catch (error) {
    return [plain(error)];
  }
}

function plain(error: unknown): explain.SerializedError {
  return typeof error === "object" && error !== null ? error : { name: "Error", message: String(error) };
}

/** What crosses to another process of an error. */
function sendable(error: unknown): explain.SerializedError {
  const { name, message, stack } = plain(error);
  return { name, message, stack };
}

const { exit } = process;
const say = (message: { stray: explain.SerializedError } | { report: WorkerResponse }) =>
  process.send?.(message);
process.exit = ((code: unknown) => {
  throw new Error(`process.exit unexpectedly called with "${code}"`);
}) as never;
for (const event of ["uncaughtException", "unhandledRejection"])
  process.on(event, (error) => say({ stray: sendable(error) }));
process.on("disconnect", () => exit(0));

// They are the simulator's own, and stay.
sim.installTraps();
const untouched = new IntrinsicsSnapshot([...listIntrinsics(), ...Object.values(libModules)]);

process.on("message", async (order: WorkerRequest) => {
  const report = await run(order);
  say({ report: { ...report, isSpoilt: !untouched.isUnchanged() } });
});
