import { type ChildProcess, fork } from "node:child_process";
import { listLocations } from "../../compiler/compile-files.ts";
import { formatSeconds, getDefaultLimits } from "../../runner/limits.ts";
import { computeChargedMs, readHeartbeat } from "../../runner/worker/heartbeat-file.ts";
import { defaultRuns } from "../../runner/worker/settings.ts";
import type { Servers } from "../postgres/servers.ts";
import { playOf } from "./registry.ts";
import type { SceneResult } from "./result.ts";
import type { FromFork, ServerControlRequest, Task, ToFork } from "./worker-protocol.ts";

const limits = getDefaultLimits(defaultRuns);
/** Only what no count of rounds can stop ever meets it. */
const silentMs = limits.testMs[0] ?? 0;
const heapMb = 512;
const lookMs = 100;
/** Code that is called so often, while nothing else gets a turn, doesn't hang in one of the calls. */
const manyCalls = 100;

/**
 * The process in which the scenes are played. The learner's code runs in there, and may never come back, or use up all memory: the servers
 * must be stopped all the same.
 */
export class Fork {
  readonly #child: ChildProcess;
  readonly #onPrinted: (line: string) => void;
  readonly #words: FromFork[] = [];
  #wake = () => {};
  #doing: string | undefined;
  /** Why it was killed, as a sentence about what it did. */
  #killed: string | undefined;
  #lastWords = "";
  #isEnded = false;
  #isAbandoned = false;

  constructor(onPrinted: (line: string) => void) {
    this.#onPrinted = onPrinted;
    this.#child = fork(new URL("./worker-entry.mjs", import.meta.url), [], {
      execArgv: [`--max-old-space-size=${heapMb}`],
      stdio: ["ignore", "ignore", "pipe", "ipc"],
    });
    this.#child.stderr?.on("data", (text) => {
      this.#lastWords = `${this.#lastWords}${text}`.slice(-2000);
    });
    this.#child.on("message", (words: FromFork) => this.#hear(words));
    this.#child.on("error", () => {});
    this.#child.on("close", () => {
      this.#isEnded = true;
      this.#wake();
    });
  }

  /** Plays all scenes. If the learner's code ends the fork, that is the result of the scene that was played, and the last one. */
  async *play(task: Task, { killer }: Servers): AsyncGenerator<SceneResult> {
    this.#tell({ task });
    const watch = setInterval(this.#watchdog(task.folder), lookMs);
    let playedCount = 0;
    try {
      for (;;) {
        const words = await this.#next();
        if (words === undefined) {
          const { title } = playOf(task.work.slug).scenes[playedCount] ?? { title: "" };
          yield {
            title,
            status: "failed",
            sentence: this.#causeOfDeath(task),
            isLate: false,
            story: [],
          };
          return;
        }
        if (words.says === "done") return;
        if (words.says === "fault") throw new Error(words.why);
        if (words.says === "wish") void this.#grant(words, killer);
        if (words.says !== "result") continue;
        playedCount++;
        yield words.result;
      }
    } finally {
      clearInterval(watch);
      this.end();
    }
  }

  /** Ends it at once; nothing more is heard from it. */
  end(): void {
    this.#isAbandoned = true;
    this.#child.kill("SIGKILL");
  }

  #hear(words: FromFork): void {
    if (words.says === "doing") this.#doing = words.what;
    if (words.says === "printed") this.#onPrinted(words.line);
    this.#words.push(words);
    this.#wake();
  }

  /** What it says next; undefined when it has ended. */
  async #next(): Promise<FromFork | undefined> {
    for (;;) {
      const words = this.#words.shift();
      if (words) return words;
      if (this.#isEnded && !this.#isAbandoned) return undefined;
      await new Promise<void>((done) => {
        this.#wake = done;
      });
    }
  }

  #tell(words: ToFork): void {
    if (this.#child.connected) this.#child.send(words);
  }

  async #grant({ number, deed, server }: ServerControlRequest, killer: Servers["killer"]): Promise<void> {
    try {
      await killer?.[deed](server);
      this.#tell({ done: number });
    } catch (error) {
      this.#tell({ done: number, why: (error as Error).message });
    }
  }

  /** Time counts as the fork gets it, by its pulse. */
  #watchdog(folder: string): () => void {
    const pid = this.#child.pid ?? 0;
    let [last, pulse, silent, callCount] = [performance.now(), readHeartbeat(folder, pid), 0, 0];
    let isHeard = false;
    this.#child.on("message", ({ says }: FromFork) => {
      if (says === "doing") callCount++;
      if (says === "beat") [isHeard, silent, callCount] = [true, 0, 0];
    });
    return () => {
      const [now, before] = [performance.now(), pulse];
      pulse = readHeartbeat(folder, pid);
      // Before its first beat it loads what is ours.
      if (isHeard || this.#doing !== undefined) silent += computeChargedMs(now - last, before, pulse);
      last = now;
      if ((pulse?.residentBytes ?? 0) > limits.residentBytes) this.#kill(tooMuch(this.#doing));
      else if (silent > silentMs) this.#kill(tooLong(callCount > manyCalls ? undefined : this.#doing));
    };
  }

  #kill(why: string): void {
    this.#killed ??= why;
    this.#child.kill("SIGKILL");
  }

  #causeOfDeath({ work, folder }: Task): string {
    const place = listLocations(work)[readHeartbeat(folder, this.#child.pid ?? 0)?.location ?? -1];
    const heard = place === undefined ? "" : ` The last line that ran was ${place}.`;
    if (this.#killed !== undefined) return `${this.#killed}${heard}`;
    if (this.#doing === undefined && !/heap|memory/.test(this.#lastWords)) {
      throw new Error(
        `The process that plays the scenes has ended: ${this.#lastWords.trim() || "it did not say why"}`,
      );
    }
    return `${this.#doing ?? "It"} ran out of memory (${heapMb} MB): does a list or a map grow without end?${heard}`;
  }
}

function tooMuch(doing = "c"): string {
  return `${doing} was stopped when it used more than 1.2 GB of memory: does a list or a map grow without end?`;
}

function tooLong(doing: string | undefined): string {
  if (doing === undefined) {
    return `c was still busy after ${formatSeconds(silentMs)}: does it send itself messages without end?`;
  }
  return `${doing} did not end within ${formatSeconds(silentMs)}: does a regular expression or a built-in function run forever?`;
}
