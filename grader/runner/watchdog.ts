import type { ResourceLimits } from "./limits.ts";
import { computeChargedMs, type Heartbeat, readHeartbeat } from "./worker/heartbeat-file.ts";
import { readJournals, type WorkerJournal } from "./worker/journal.ts";

export type KillReason = "unresponsive" | "memory" | "part-timeout" | "chapter-timeout";

export interface WorkerKill {
  readonly reason: KillReason;
  /** What the fork held in memory then. */
  readonly residentBytes: number;
}

export interface WatchdogOptions {
  /** Where the forks of this attempt write. */
  readonly folder: string;
  readonly limits: ResourceLimits;
  readonly testMs: number;
  /** What is left of the chapter's time. */
  readonly chapterMs: number;
  /** What a part has used in earlier attempts, by its suite. */
  readonly usedMs: ReadonlyMap<string, number>;
  /** Called once when the chapter's time is over. */
  onDeadline(): void;
}

/** What it costs the chapter when no fork is there yet. */
const waitShare = 1 / 3;

interface Watched {
  readonly suite: string;
  /** All the time that it was given, and that for what it does now. */
  totalMs: number;
  doingMs: number;
  doing: string;
  pulse: Heartbeat | undefined;
}

/**
 * Ends forks that will not end by themselves: nothing inside a fork that hangs can do that. Time counts as a fork gets it, by its pulse.
 */
export class Watchdog {
  readonly kills = new Map<string, WorkerKill>();
  readonly #options: WatchdogOptions;
  readonly #watched = new Map<string, Watched>();
  #timer: NodeJS.Timeout | undefined;
  #lastLook = 0;
  #isOver = false;
  /** How much of the chapter's time has passed. */
  spentMs = 0;

  constructor(options: WatchdogOptions) {
    this.#options = options;
  }

  start(): void {
    this.#lastLook = performance.now();
    this.#timer = setInterval(() => this.#look(), 100);
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  /** How long each part was seen to run. */
  usedMs(): Map<string, number> {
    return new Map([...this.#watched.values()].map((fork) => [fork.suite, fork.totalMs]));
  }

  /** Ends every fork that is still at work. */
  killAll(reason: KillReason): void {
    for (const journal of readJournals(this.#options.folder)) if (!journal.done) this.#kill(journal, reason);
  }

  #look(): void {
    const now = performance.now();
    const passedMs = now - this.#lastLook;
    this.#lastLook = now;
    let most = 0;
    let isAnyoneThere = false;
    for (const journal of readJournals(this.#options.folder)) {
      if (journal.done || this.kills.has(journal.suite)) continue;
      isAnyoneThere = true;
      const { fork, givenMs } = this.#account(journal, passedMs);
      most = Math.max(most, givenMs);
      const reason = this.#verdictOn(journal, fork);
      if (reason) this.#kill(journal, reason);
    }
    this.spentMs += isAnyoneThere ? most : passedMs * waitShare;
    if (this.spentMs > this.#options.chapterMs && !this.#isOver) {
      this.#isOver = true;
      this.#options.onDeadline();
      this.killAll("chapter-timeout");
    }
  }

  /** Adds what a fork was given since the last look. */
  #account(journal: WorkerJournal, passedMs: number): { fork: Watched; givenMs: number } {
    const { pid, suite } = journal;
    const pulse = readHeartbeat(this.#options.folder, pid);
    const doing = `${journal.outcomes.size} ${journal.running} ${journal.progress} ${journal.loading}`;
    const known = this.#watched.get(`${pid} ${suite}`);
    const fork = known ?? { suite, totalMs: 0, doingMs: 0, doing, pulse };
    this.#watched.set(`${pid} ${suite}`, fork);
    const givenMs = computeChargedMs(passedMs, fork.pulse, pulse);
    fork.pulse = pulse;
    fork.totalMs += givenMs;
    fork.doingMs = fork.doing === doing ? fork.doingMs + givenMs : 0;
    fork.doing = doing;
    return { fork, givenMs };
  }

  #verdictOn(journal: WorkerJournal, fork: Watched): KillReason | undefined {
    const { testMs, limits, usedMs } = this.#options;
    const isLoading = journal.running === undefined && journal.loading !== undefined;
    if (fork.doingMs > (isLoading ? limits.loadMs : testMs)) return "unresponsive";
    if (fork.totalMs + (usedMs.get(fork.suite) ?? 0) > limits.partMs) return "part-timeout";
    if ((fork.pulse?.residentBytes ?? 0) > limits.residentBytes) return "memory";
    return undefined;
  }

  #kill({ pid, suite }: WorkerJournal, reason: KillReason): void {
    const { residentBytes = 0 } = readHeartbeat(this.#options.folder, pid) ?? {};
    this.kills.set(suite, { reason, residentBytes });
    try {
      process.kill(pid, "SIGKILL");
    } catch {
      // It has ended by itself in the meantime.
    }
  }
}
