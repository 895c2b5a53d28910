import { type ChildProcess, fork } from "node:child_process";
import { listLocations } from "../../compiler/compile-files.ts";
import { formatSeconds, getDefaultLimits } from "../../runner/limits.ts";
import { computeChargedMs, readHeartbeat } from "../../runner/worker/heartbeat-file.ts";
import { defaultRuns } from "../../runner/worker/settings.ts";
import type { LabServers } from "../postgres/servers.ts";
import { getLab } from "./registry.ts";
import type { ScenarioResult } from "./result.ts";
import type { LabParentMessage, LabTask, LabWorkerMessage, ServerControlRequest } from "./worker-protocol.ts";

const limits = getDefaultLimits(defaultRuns);
/** Only what no count of rounds can stop ever meets it. */
const unresponsiveMs = limits.testMs[0] ?? 0;
const heapMb = 512;
const pollMs = 100;
/** Code that is called so often, while nothing else gets a turn, doesn't hang in one of the calls. */
const busyCallThreshold = 100;

/**
 * The process in which the scenes are played. The learner's code runs in there, and may never come back, or use up all memory: the servers
 * must be stopped all the same.
 */
export class LabWorker {
  readonly #child: ChildProcess;
  readonly #onPrinted: (line: string) => void;
  readonly #inbox: LabWorkerMessage[] = [];
  #wake = () => {};
  #activity: string | undefined;
  /** Why it was killed, as a sentence about what it did. */
  #killReason: string | undefined;
  #stderrTail = "";
  #isEnded = false;
  #isAbandoned = false;

  constructor(onPrinted: (line: string) => void) {
    this.#onPrinted = onPrinted;
    this.#child = fork(new URL("./worker-entry.mjs", import.meta.url), [], {
      execArgv: [`--max-old-space-size=${heapMb}`],
      stdio: ["ignore", "ignore", "pipe", "ipc"],
    });
    this.#child.stderr?.on("data", (text) => {
      this.#stderrTail = `${this.#stderrTail}${text}`.slice(-2000);
    });
    this.#child.on("message", (message: LabWorkerMessage) => this.#onMessage(message));
    this.#child.on("error", () => {});
    this.#child.on("close", () => {
      this.#isEnded = true;
      this.#wake();
    });
  }

  /** Plays all scenes. If the learner's code ends the fork, that is the result of the scene that was played, and the last one. */
  async *run(task: LabTask, { controller }: LabServers): AsyncGenerator<ScenarioResult> {
    this.#send({ task });
    const watch = setInterval(this.#watchdog(task.folder), pollMs);
    let finishedCount = 0;
    try {
      for (;;) {
        const message = await this.#next();
        if (message === undefined) {
          const { title } = getLab(task.submission.slug).scenarios[finishedCount] ?? { title: "" };
          yield {
            title,
            status: "failed",
            message: this.#explainExit(task),
            timedOut: false,
            events: [],
          };
          return;
        }
        if (message.type === "done") return;
        if (message.type === "fault") throw new Error(message.reason);
        if (message.type === "control") void this.#handleControlRequest(message, controller);
        if (message.type !== "result") continue;
        finishedCount++;
        yield message.result;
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

  #onMessage(message: LabWorkerMessage): void {
    if (message.type === "activity") this.#activity = message.activity;
    if (message.type === "printed") this.#onPrinted(message.line);
    this.#inbox.push(message);
    this.#wake();
  }

  /** What it says next; undefined when it has ended. */
  async #next(): Promise<LabWorkerMessage | undefined> {
    for (;;) {
      const message = this.#inbox.shift();
      if (message) return message;
      if (this.#isEnded && !this.#isAbandoned) return undefined;
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
  }

  #send(message: LabParentMessage): void {
    if (this.#child.connected) this.#child.send(message);
  }

  async #handleControlRequest(
    { id, action, server }: ServerControlRequest,
    controller: LabServers["controller"],
  ): Promise<void> {
    try {
      await controller?.[action](server);
      this.#send({ completedId: id });
    } catch (error) {
      this.#send({ completedId: id, reason: (error as Error).message });
    }
  }

  /** Time counts as the fork gets it, by its pulse. */
  #watchdog(folder: string): () => void {
    const pid = this.#child.pid ?? 0;
    let [last, heartbeat, stalledMs, callCount] = [performance.now(), readHeartbeat(folder, pid), 0, 0];
    let hasStarted = false;
    this.#child.on("message", ({ type }: LabWorkerMessage) => {
      if (type === "activity") callCount++;
      if (type === "heartbeat") [hasStarted, stalledMs, callCount] = [true, 0, 0];
    });
    return () => {
      const [now, before] = [performance.now(), heartbeat];
      heartbeat = readHeartbeat(folder, pid);
      // Before its first beat it loads what is ours.
      if (hasStarted || this.#activity !== undefined)
        stalledMs += computeChargedMs(now - last, before, heartbeat);
      last = now;
      if ((heartbeat?.residentBytes ?? 0) > limits.residentBytes)
        this.#kill(describeMemoryLimit(this.#activity));
      else if (stalledMs > unresponsiveMs)
        this.#kill(describeTimeout(callCount > busyCallThreshold ? undefined : this.#activity));
    };
  }

  #kill(reason: string): void {
    this.#killReason ??= reason;
    this.#child.kill("SIGKILL");
  }

  #explainExit({ submission, folder }: LabTask): string {
    const location = listLocations(submission)[readHeartbeat(folder, this.#child.pid ?? 0)?.location ?? -1];
    const locationNote = location === undefined ? "" : ` The last line that ran was ${location}.`;
    if (this.#killReason !== undefined) return `${this.#killReason}${locationNote}`;
    if (this.#activity === undefined && !/heap|memory/.test(this.#stderrTail)) {
      throw new Error(
        `The process that plays the scenes has ended: ${this.#stderrTail.trim() || "it did not say why"}`,
      );
    }
    return `${this.#activity ?? "It"} ran out of memory (${heapMb} MB): does a list or a map grow without end?${locationNote}`;
  }
}

function describeMemoryLimit(activity = "c"): string {
  return `${activity} was stopped when it used more than 1.2 GB of memory: does a list or a map grow without end?`;
}

function describeTimeout(activity: string | undefined): string {
  if (activity === undefined) {
    return `c was still busy after ${formatSeconds(unresponsiveMs)}: does it send itself messages without end?`;
  }
  return `${activity} did not end within ${formatSeconds(unresponsiveMs)}: does a regular expression or a built-in function run forever?`;
}
