import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { type CompiledSubmission, listLocations } from "../compiler/compile-files.ts";
import type { ResourceLimits } from "./limits.ts";
import type { PartRun } from "./part-run.ts";
import type { Pool } from "./pool.ts";
import { Watchdog } from "./watchdog.ts";
import { readJournals } from "./worker/journal.ts";
import type { RunSettings } from "./worker/settings.ts";

export interface ChapterRunOptions {
  readonly host: Pool;
  readonly work: CompiledSubmission;
  readonly parts: readonly PartRun[];
  /** A folder of this run's own. */
  readonly folder: string;
  readonly limits: ResourceLimits;
  readonly settings: RunSettings;
}

const mostAttempts = 5;

/** One chapter's parts on one piece of work: an attempt at all of them, and others at what a fork that had to be ended left undone. */
export class ChapterRun {
  /** What the forks had to tell besides results. */
  readonly told: string[] = [];
  readonly #options: ChapterRunOptions;
  #leftMs: number;
  readonly #broken: { [file: string]: string } = {};
  readonly #usedMs = new Map<string, number>();
  #watchdog: Watchdog | undefined;

  constructor(options: ChapterRunOptions) {
    this.#options = options;
    this.#leftMs = options.limits.chapterMs;
  }

  async run(): Promise<void> {
    const { parts, limits, settings } = this.#options;
    let hangs = 0;
    for (let number = 0; number < mostAttempts; number++) {
      const unfinished = parts.filter((part) => part.isUnfinished);
      const testMs = limits.testMs[hangs];
      if (unfinished.length === 0 || testMs === undefined || this.#leftMs <= 0) break;
      await this.#attempt(unfinished, number, testMs);
      for (const { brokenFile } of unfinished)
        if (brokenFile) this.#broken[brokenFile.file] = brokenFile.sentence;
      if (unfinished.some((part) => part.hasHung)) hangs++;
      if (settings.stopAtFirstFailure && hangs > 0) break;
    }
    for (const part of parts) {
      if (part.isUnfinished)
        part.giveUp(part.brokenFile?.sentence ?? "Not run, because earlier tests never ended.");
    }
  }

  /** Ends the forks at once. */
  abandon(): void {
    this.#watchdog?.killAll("chapter");
  }

  async #attempt(parts: readonly PartRun[], number: number, testMs: number): Promise<void> {
    const { host, work, limits } = this.#options;
    const folder = join(this.#options.folder, String(number));
    mkdirSync(folder);
    const watchdog = new Watchdog({
      folder,
      limits,
      testMs,
      chapterMs: this.#leftMs,
      usedMs: this.#usedMs,
      onDeadline: () => void host.cancel(),
    });
    this.#watchdog = watchdog;
    watchdog.start();
    const finished = Object.fromEntries(parts.map((part) => [part.suite, part.finished]));
    // The later parts have the longer campaigns: they begin first, so that no core is idle at the end.
    const suites = parts.map((part) => part.suite).reverse();
    const settings = {
      ...this.#options.settings,
      journalFolder: folder,
      finishedTests: finished,
      unloadableFiles: { ...this.#broken },
    };
    const result = await host.run({ submission: work, suites, settings }).finally(() => watchdog.stop());
    this.#leftMs -= watchdog.spentMs;
    const journals = readJournals(folder);
    for (const journal of journals) this.told.push(...journal.told);
    for (const [suite, ms] of watchdog.usedMs()) {
      this.#usedMs.set(suite, (this.#usedMs.get(suite) ?? 0) + ms);
    }
    for (const part of parts) {
      part.learnFrom({
        folder,
        result,
        journals,
        kills: watchdog.kills,
        testMs,
        limits,
        sites: listLocations(work),
      });
    }
  }
}
