/* Kills `class grade` while it works, and checks that it loses nothing and does nothing twice. */

import { once } from "node:events";
import { statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { Stream } from "#lib/random";
import { findFreePort } from "#support/free-port.ts";
import { runProcessSync, Subprocess } from "#support/subprocess.ts";
import { sampleWork, TestClass, waitForCommand } from "../grading/test-class.ts";
import { identifyFiles, mapFiles } from "../store/hash.ts";
import { GradebookStore } from "../store/store.ts";
import { readGradebook } from "./build-gradebook.ts";
import type { HistoryEntry } from "./history.ts";

const chapter = "91-counter";

/** The submissions that students take in turn, each with its marks before and after the suite is fixed. */
const cases = [
  { files: sampleWork.offByOne, marks: [5, 10] },
  { files: { ...sampleWork.add, ...sampleWork.counter }, marks: [15] },
  { files: sampleWork.counter, marks: [5] },
] as const;

/** Returns a student's files. They differ in a comment, because identical work would be graded only once. */
export function getDrillFiles(index: number): { [name: string]: string } {
  const files = Object.entries(cases[index % cases.length]?.files ?? {});
  return Object.fromEntries(files.map(([name, text]) => [name, `${text}// ${index}\n`]));
}

const getDrillVersion = (index: number) => ({
  chapter,
  ...identifyFiles(mapFiles(getDrillFiles(index), (text) => Buffer.from(text))),
});

/** A class whose correct marks are known. Its submissions are in the folder `export`. */
export class DrillClass extends TestClass {
  readonly #logins: readonly string[];
  /** The modification times that each student's result has had. */
  readonly #versions = new Map<string, Set<bigint>>();
  #isFixed = false;

  constructor(count: number) {
    const logins = Array.from({ length: count }, (_, i) => `student${i + 1}`);
    super({ chapters: { 91: {} } }, ["login,name", ...logins.map((login) => `${login},${login}`)].join("\n"));
    this.#logins = logins;
    for (const [i, login] of logins.entries()) this.upload("export", login, "91", getDrillFiles(i));
  }

  /** Changes the suite, which makes every result out of date and raises some marks. */
  fixSuite(): void {
    this.relaxSuite("91");
    this.#isFixed = true;
  }

  /** Notes every result that has been written since the last call, and returns the number of students who have one. */
  pollResults(): number {
    const store = new GradebookStore(join(this.path, "class"));
    for (const [i, login] of this.#logins.entries()) {
      const path = join(store.getPath(getDrillVersion(i)), "result.json");
      const file = statSync(path, { throwIfNoEntry: false, bigint: true });
      if (file) this.#versions.getOrInsert(login, new Set()).add(file.mtimeNs);
    }
    return this.#versions.size;
  }

  /** Describes everything that differs from the state that an uninterrupted grader would have left. */
  async listDefects(): Promise<string[]> {
    this.pollResults();
    const store = new GradebookStore(join(this.path, "class"));
    const { rows } = await readGradebook(this.folder);
    return this.#logins.flatMap((login, i) => {
      const { marks } = cases[i % cases.length] as (typeof cases)[number];
      const expected = {
        history: marks
          .slice(0, this.#isFixed ? 2 : 1)
          .map((points, n) => [points, n ? ["suite of 91.1 changed"] : []]),
        files: [getDrillFiles(i)],
        timesGraded: this.#isFixed ? 2 : 1,
      };
      const actual = {
        history: store
          .readHistory<HistoryEntry>(chapter)
          .find((entry) => entry.login === login)
          ?.revisions.map(({ points, reasons }) => [points, reasons]),
        files: rows[i]?.marks.flatMap(({ submission, otherSubmissions }) =>
          [submission, ...otherSubmissions].map((one) => one?.readFiles()),
        ),
        timesGraded: this.#versions.get(login)?.size,
      };
      const isIntact =
        isDeepStrictEqual(actual, expected) &&
        rows[i]?.assignmentMarks[0]?.points === expected.history.at(-1)?.[0];
      return isIntact
        ? []
        : [`${login}: expected ${JSON.stringify(expected)}, got ${JSON.stringify(actual)}`];
    });
  }
}

/** Returns the Node flag that kills a process just before the `count`th write to the store would take effect. */
function killAtWrite(count: number): string {
  const script = `
    import fs from "node:fs";
    import { syncBuiltinESMExports } from "node:module";
    const { renameSync } = fs;
    let writes = 0;
    fs.renameSync = (from, to) => {
      if (to.includes("/class/gradebook/") && ++writes === ${count}) process.kill(process.pid, "SIGKILL");
      renameSync(from, to);
    };
    syncBuiltinESMExports();`;
  return `--import=data:text/javascript,${encodeURIComponent(script)}`;
}

/** The result of a drill, which succeeded if there are no `defects`. */
export interface DrillResult {
  readonly kills: number;
  readonly defects: readonly string[];
}

/**
 * Grades `count` submissions, fixes the suite and regrades them. Each of the two commands is killed with SIGKILL up to
 * `killsPerCommand` times. The kills fall on random writes, which a kill at a random time would almost always miss.
 */
export async function runKillDrill(count: number, killsPerCommand: number): Promise<DrillResult> {
  const drill = new DrillClass(count);
  const random = new Stream(22, "kills");
  let kills = 0;
  const runWithKills = async (command: string, writes: number) => {
    for (let attempt = 0; attempt <= killsPerCommand; attempt++) {
      const write = random.between(2, Math.max(3, Math.ceil((1.5 * writes) / killsPerCommand)));
      const { status, output } = await drill.run(
        command,
        attempt < killsPerCommand ? [killAtWrite(write)] : [],
      );
      drill.pollResults();
      if (status === 0) return;
      if (status !== "SIGKILL") throw new Error(`${command} ended with ${status}:\n${output}`);
      kills++;
    }
  };
  try {
    await runWithKills("class grade export --class=class --jobs=2", 4 * count);
    drill.fixSuite();
    await runWithKills("class grade --class=class --regrade --jobs=2", 2 * count);
    return { kills, defects: await drill.listDefects() };
  } finally {
    drill.close();
  }
}

/** Grades `count` submissions on two machines sharing a Redis queue, and kills one of them halfway through. */
export async function runQueueDrill(count: number): Promise<DrillResult> {
  const drill = new DrillClass(count);
  const port = await findFreePort();
  const options = ["--port", String(port), "--bind", "127.0.0.1", "--save", "", "--appendonly", "no"];
  const redis = new Subprocess("redis-server", options, { stdio: "ignore" });
  // A worker exits if its first connection is refused.
  while (redis.isRunning && runProcessSync("redis-cli", ["-p", String(port), "ping"]).status === 1)
    await setTimeout(20);
  const queue = `--queue=redis://127.0.0.1:${port} --jobs=1`;
  const worker = drill.start(`class grade ${queue}`);
  try {
    await Promise.race([once(worker.stdout!, "data"), worker.ended]);
    const grader = drill.start(`class grade export --class=class ${queue}`);
    const exited = waitForCommand(grader);
    while (drill.pollResults() < count / 2 && grader.isRunning) await setTimeout(200);
    const kills = Number(worker.isRunning);
    await worker.kill();
    const { status, output } = await exited;
    const defects = status === 0 ? await drill.listDefects() : [output];
    return { kills, defects };
  } finally {
    await worker.kill();
    await redis.kill();
    drill.close();
  }
}
