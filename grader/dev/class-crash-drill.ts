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
import { projectRoot } from "../course/paths.ts";

/** A class whose marks are known, and its graders, which the rehearsal kills. */
class Rehearsal {
  readonly #folder = mkdtempSync(join(tmpdir(), "workbook-"));
  readonly #out = join(this.#folder, "out");
  readonly #marks = new Map<string, number>();
  /** When each result was written first. */
  readonly #written = new Map<string, number>();
  /** Submissions that were graded again although they were finished. */
  readonly redone = new Set<string>();

  constructor(count: number) {
    const fixture = join(projectRoot, "grader/runner/fixture");
    for (let i = 0; i < count; i++) {
      const name = `learner-${String(i + 1).padStart(3, "0")}`;
      const to = join(this.#folder, "class", name, "exercises/90-counter");
      cpSync(join(fixture, "exercises/90-counter"), to, { recursive: true });
      // One learner has written nothing, the next one file, then the other file, then both.
      const written = ["add.ts", "counter.ts"].filter((_, bit) => (i >> bit) & 1);
      for (const file of written) cpSync(join(fixture, "solutions/90-counter", file), join(to, file));
      // No two hand in the same.
      appendFileSync(join(to, "add.ts"), `// ${name}\n`);
      this.#marks.set(name, (written.includes("add.ts") ? 10 : 0) + (written.includes("counter.ts") ? 5 : 0));
    }
  }

  begin(...options: string[]): ChildProcess {
    return this.#start([join(this.#folder, "class"), "--out", this.#out, ...options]);
  }

  /** A machine that only helps. */
  beginHelper(...options: string[]): ChildProcess {
    return this.#start(options);
  }

  #start(args: readonly string[]): ChildProcess {
    const grader = spawn(process.execPath, [join(projectRoot, "grader/cli.mjs"), "grade:class", ...args], {
      cwd: projectRoot,
      env: { ...process.env, WORKBOOK_ROOT: join(projectRoot, "grader/runner/fixture") },
      stdio: ["ignore", "pipe", "inherit"],
    });
    grader.stdout?.resume();
    return grader;
  }

  /** How many results there are. Each must stay as it was written first. */
  look(): number {
    const folder = join(this.#out, "results");
    const names = existsSync(folder) ? readdirSync(folder).filter((name) => name.endsWith(".json")) : [];
    for (const name of names) {
      const ms = statSync(join(folder, name)).mtimeMs;
      if ((this.#written.get(name) ?? ms) !== ms) this.redone.add(name);
      this.#written.set(name, ms);
    }
    return names.length;
  }

  /** Learners whose row in the gradebook is missing or wrong. */
  wronged(): string[] {
    const rows = readFileSync(join(this.#out, "gradebook.csv"), "utf8").split("\r\n");
    return [...this.#marks]
      .filter(([name, points]) => !rows.includes(`${name},${points},${points},graded`))
      .map(([name]) => name);
  }

  close(): void {
    rmSync(this.#folder, { recursive: true });
  }
}

const endOf = (child: ChildProcess) =>
  new Promise<NodeJS.Signals | number | null>((resolve) =>
    child.on("close", (status, signal) => resolve(signal ?? status)),
  );

/** What became of a class. No learner may be wronged, and nothing redone. */
export interface Outcome {
  readonly kills: number;
  readonly wronged: readonly string[];
  readonly redone: readonly string[];
  readonly seconds: number;
}

/** Grades `count` submissions while the grader gets SIGKILL at `most` random moments, spread over the whole class. */
export async function withKills(count: number, most: number): Promise<Outcome> {
  const rehearsal = new Rehearsal(count);
  const random = new Stream(22, "kills");
  const begun = performance.now();
  try {
    for (let kills = 0; kills < most; ) {
      const grader = rehearsal.begin("--jobs", "2");
      const ended = endOf(grader);
      const wanted = Math.floor((count * kills) / most);
      while (rehearsal.look() < wanted && grader.exitCode === null) await setTimeout(200);
      // About as long as a start and a submission take.
      await Promise.race([ended, setTimeout(random.between(0, 4000))]);
      grader.kill("SIGKILL");
      if ((await ended) === "SIGKILL") kills++;
      rehearsal.look();
    }
    await endOf(rehearsal.begin("--jobs", "2"));
    rehearsal.look();
    const seconds = (performance.now() - begun) / 1000;
    return { kills: most, wronged: rehearsal.wronged(), redone: [...rehearsal.redone], seconds };
  } finally {
    rehearsal.close();
  }
}

/** Here, `seconds` begin at the kill. */
export interface QueueOutcome extends Outcome {
  /** How many submissions the two machines were grading at the kill, and how long it took until these had their results. */
  readonly openCount: number;
  readonly recoverySeconds: number;
}

/** Grades `count` submissions on two machines that share a Redis, and kills one machine half-way. `more` are options of `grade:class`. */
export async function withQueue(count: number, more: readonly string[] = []): Promise<QueueOutcome> {
  const rehearsal = new Rehearsal(count);
  const port = await freePort();
  const options = ["--port", String(port), "--bind", "127.0.0.1", "--save", "", "--appendonly", "no"];
  const redis = spawn("redis-server", options, { stdio: "ignore" });
  const queue = ["--queue", `redis://127.0.0.1:${port}`, "--jobs", "1"];
  try {
    const helper = rehearsal.beginHelper(...queue);
    await new Promise((ready) => helper.stdout?.once("data", ready));
    const grader = rehearsal.begin(...queue, ...more);
    const ended = endOf(grader);
    while (rehearsal.look() < count / 2 && grader.exitCode === null) await setTimeout(200);
    helper.kill("SIGKILL");
    const killed = performance.now();
    const open = activeJobs(port);
    // A job leaves Redis when its result is on the disk.
    while (open.some((job) => askRedis(port, "keys", job).length > 0) && grader.exitCode === null)
      await setTimeout(200);
    const recovery = { openCount: open.length, recoverySeconds: (performance.now() - killed) / 1000 };
    await ended;
    rehearsal.look();
    const seconds = (performance.now() - killed) / 1000;
    return { kills: 1, wronged: rehearsal.wronged(), redone: [...rehearsal.redone], seconds, ...recovery };
  } finally {
    redis.kill("SIGKILL");
    rehearsal.close();
  }
}

function askRedis(port: number, ...words: string[]): string[] {
  return execFileSync("redis-cli", ["-p", String(port), ...words], { encoding: "utf8" }).match(/.+/g) ?? [];
}

/** The keys of the jobs that a machine has taken. */
function activeJobs(port: number): string[] {
  return askRedis(port, "keys", "bull:*:active").flatMap((list) =>
    askRedis(port, "lrange", list, "0", "-1").map((id) => list.replace(/active$/, id)),
  );
}

async function freePort(): Promise<number> {
  const server = createServer();
  await new Promise<void>((done) => server.listen(0, "127.0.0.1", done));
  const address = server.address();
  await new Promise((done) => server.close(done));
  return typeof address === "object" && address ? address.port : 0;
}

// As a program: `npx tsx grader/dev/class-crash-drill.ts 300 20`, or `… 300 queue --runs 10`.
if (import.meta.url === pathToFileURL(process.argv[1] ?? "").href) {
  const [count, how, ...more] = process.argv.slice(2);
  console.log(
    how === "queue" ? await withQueue(Number(count), more) : await withKills(Number(count), Number(how)),
  );
}
