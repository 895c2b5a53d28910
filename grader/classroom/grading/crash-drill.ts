import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
} from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { Stream } from "#lib/random";
import { projectRoot } from "../../course/paths.ts";

/** A generated class whose correct scores are known, in a temporary folder. */
class DrillClass {
  readonly #folder = mkdtempSync(join(tmpdir(), "workbook-"));
  readonly #out = join(this.#folder, "out");
  readonly #expectedPoints = new Map<string, number>();
  /** The modification time of each result file when it was last seen. */
  readonly #modifiedMs = new Map<string, number>();
  /** The submissions that were graded again even though they already had a result. */
  readonly regraded = new Set<string>();

  constructor(count: number) {
    const fixture = join(projectRoot, "grader/runner/fixture");
    for (let i = 0; i < count; i++) {
      const name = `learner-${String(i + 1).padStart(3, "0")}`;
      const to = join(this.#folder, "class", name, "exercises/90-counter");
      cpSync(join(fixture, "exercises/90-counter"), to, { recursive: true });
      // Cycle through the four combinations of solved and unsolved files.
      const written = ["add.ts", "counter.ts"].filter((_, bit) => (i >> bit) & 1);
      for (const file of written) cpSync(join(fixture, "solutions/90-counter", file), join(to, file));
      // Make each submission unique, so that none can reuse another's result.
      appendFileSync(join(to, "add.ts"), `// ${name}\n`);
      this.#expectedPoints.set(
        name,
        (written.includes("add.ts") ? 10 : 0) + (written.includes("counter.ts") ? 5 : 0),
      );
    }
  }

  startGrader(...options: string[]): ChildProcess {
    return this.#spawn([join(this.#folder, "class"), "--out", this.#out, ...options]);
  }

  /** Starts a process that only takes jobs from the queue, as a second machine would. */
  startWorker(...options: string[]): ChildProcess {
    return this.#spawn(options);
  }

  #spawn(args: readonly string[]): ChildProcess {
    const grader = spawn(process.execPath, [join(projectRoot, "grader/cli.mjs"), "grade:class", ...args], {
      cwd: projectRoot,
      env: { ...process.env, WORKBOOK_ROOT: join(projectRoot, "grader/runner/fixture") },
      stdio: ["ignore", "pipe", "inherit"],
    });
    grader.stdout?.resume();
    return grader;
  }

  /** Returns the number of results so far, and adds any that were rewritten to `regraded`. */
  pollResults(): number {
    const folder = join(this.#out, "results");
    const names = existsSync(folder) ? readdirSync(folder).filter((name) => name.endsWith(".json")) : [];
    for (const name of names) {
      const ms = statSync(join(folder, name)).mtimeMs;
      if ((this.#modifiedMs.get(name) ?? ms) !== ms) this.regraded.add(name);
      this.#modifiedMs.set(name, ms);
    }
    return names.length;
  }

  /** Returns the learners whose gradebook row is missing or wrong. */
  listMisgraded(): string[] {
    const rows = readFileSync(join(this.#out, "gradebook.csv"), "utf8").split("\r\n");
    return [...this.#expectedPoints]
      .filter(([name, points]) => !rows.includes(`${name},${points},${points},graded`))
      .map(([name]) => name);
  }

  close(): void {
    rmSync(this.#folder, { recursive: true });
  }
}

const waitForExit = (child: ChildProcess) =>
  new Promise<NodeJS.Signals | number | null>((resolve) =>
    child.on("close", (status, signal) => resolve(signal ?? status)),
  );

/** The result of a drill. The drill succeeded if both `misgraded` and `regraded` are empty. */
export interface DrillResult {
  readonly kills: number;
  readonly misgraded: readonly string[];
  readonly regraded: readonly string[];
  readonly seconds: number;
}

/** Grades `count` submissions, killing the grader with SIGKILL `killCount` times, spread over the whole batch. */
export async function runKillDrill(count: number, killCount: number): Promise<DrillResult> {
  const drill = new DrillClass(count);
  const random = new Stream(22, "kills");
  const startMs = performance.now();
  try {
    for (let kills = 0; kills < killCount; ) {
      const grader = drill.startGrader("--jobs", "2");
      const exited = waitForExit(grader);
      const minResults = Math.floor((count * kills) / killCount);
      while (drill.pollResults() < minResults && grader.exitCode === null) await setTimeout(200);
      // The upper bound is roughly the time needed to start up and grade one submission.
      await Promise.race([exited, setTimeout(random.between(0, 4000))]);
      grader.kill("SIGKILL");
      if ((await exited) === "SIGKILL") kills++;
      drill.pollResults();
    }
    await waitForExit(drill.startGrader("--jobs", "2"));
    drill.pollResults();
    const seconds = (performance.now() - startMs) / 1000;
    return { kills: killCount, misgraded: drill.listMisgraded(), regraded: [...drill.regraded], seconds };
  } finally {
    drill.close();
  }
}

/** The result of a drill with a queue. Its `seconds` are measured from the kill. */
export interface QueueDrillResult extends DrillResult {
  /** The number of submissions that the two machines were grading at the time of the kill. */
  readonly activeJobCount: number;
  /** The time from the kill until all of those submissions had results. */
  readonly recoverySeconds: number;
}

/** Grades `count` submissions on two machines sharing a Redis queue, and kills one of them halfway through. */
export async function runQueueDrill(
  count: number,
  extraArgs: readonly string[] = [],
): Promise<QueueDrillResult> {
  const drill = new DrillClass(count);
  const port = await findFreePort();
  const options = ["--port", String(port), "--bind", "127.0.0.1", "--save", "", "--appendonly", "no"];
  const redis = spawn("redis-server", options, { stdio: "ignore" });
  const queue = ["--queue", `redis://127.0.0.1:${port}`, "--jobs", "1"];
  try {
    const worker = drill.startWorker(...queue);
    await new Promise((ready) => worker.stdout?.once("data", ready));
    const grader = drill.startGrader(...queue, ...extraArgs);
    const exited = waitForExit(grader);
    while (drill.pollResults() < count / 2 && grader.exitCode === null) await setTimeout(200);
    worker.kill("SIGKILL");
    const killedAtMs = performance.now();
    const activeJobKeys = listActiveJobs(port);
    // A job is removed from Redis once its result is on disk.
    while (
      activeJobKeys.some((job) => runRedisCommand(port, "keys", job).length > 0) &&
      grader.exitCode === null
    )
      await setTimeout(200);
    const recovery = {
      activeJobCount: activeJobKeys.length,
      recoverySeconds: (performance.now() - killedAtMs) / 1000,
    };
    await exited;
    drill.pollResults();
    const seconds = (performance.now() - killedAtMs) / 1000;
    return {
      kills: 1,
      misgraded: drill.listMisgraded(),
      regraded: [...drill.regraded],
      seconds,
      ...recovery,
    };
  } finally {
    redis.kill("SIGKILL");
    drill.close();
  }
}

function runRedisCommand(port: number, ...args: string[]): string[] {
  return execFileSync("redis-cli", ["-p", String(port), ...args], { encoding: "utf8" }).match(/.+/g) ?? [];
}

/** Returns the Redis keys of the jobs that are in progress. */
function listActiveJobs(port: number): string[] {
  return runRedisCommand(port, "keys", "bull:*:active").flatMap((list) =>
    runRedisCommand(port, "lrange", list, "0", "-1").map((id) => list.replace(/active$/, id)),
  );
}

async function findFreePort(): Promise<number> {
  const server = createServer();
  await new Promise<void>((done) => server.listen(0, "127.0.0.1", done));
  const address = server.address();
  await new Promise((done) => server.close(done));
  return typeof address === "object" && address ? address.port : 0;
}

// Usage: `npx tsx grader/classroom/grading/crash-drill.ts COUNT KILLS`, or `… COUNT queue [grade:class options]`.
if (import.meta.url === pathToFileURL(process.argv[1] ?? "").href) {
  const [count, mode, ...extraArgs] = process.argv.slice(2);
  console.log(
    mode === "queue"
      ? await runQueueDrill(Number(count), extraArgs)
      : await runKillDrill(Number(count), Number(mode)),
  );
}
