import { emitKeypressEvents } from "node:readline";
import { getLayerOverlay } from "../../compiler/overlay.ts";
import { resolveOverlay } from "../../compiler/resolve-target.ts";
import type { ChapterTarget } from "../../compiler/targets.ts";
import { listLayerSlugs } from "../../course/layers.ts";
import { explainFailures } from "../../replay/explain-failures.ts";
import { withLayerCache } from "../../replay/layer-experiments.ts";
import { formatChapter } from "../../report/terminal.ts";
import { wrap } from "../../report/wrap.ts";
import type { Grader } from "../../runner/grader.ts";
import type { ChapterVerdict } from "../../runner/score.ts";
import { choosePart, revealNextHint } from "../commands/hint.ts";
import { onTerminationSignal } from "../on-signal.ts";
import { openGrader } from "../trust.ts";
import {
  announceLayerChecks,
  buildGradeOptions,
  createContextLookup,
  escapeIfUntrusted,
  finishGrading,
  type GradeRequest,
  getExitStatus,
  print,
} from "./run.ts";
import { type FileChange, watchFolders } from "./watch-files.ts";

/**
 * Regrades a chapter on every save, starting with the parts of the changed file. The workers stay warm between runs.
 */
export async function watchChapter(request: GradeRequest, target: ChapterTarget): Promise<number> {
  const session = new WatchSession(
    await openGrader(request.root, request.isSandboxed === true),
    { ...request, targets: [target] },
    target,
  );
  return await session.run();
}

class WatchSession {
  readonly #grader: Grader;
  readonly #request: GradeRequest;
  readonly #target: ChapterTarget;
  #status = 1;
  #isRunning = false;
  #pendingChange: FileChange | undefined;
  #finish: (status: number) => void = () => {};

  constructor(grader: Grader, request: GradeRequest, target: ChapterTarget) {
    this.#grader = grader;
    this.#request = request;
    this.#target = target;
  }

  async run(): Promise<number> {
    const { root, against } = this.#request;
    const release = onTerminationSignal(() => this.#grader.killWorkers());
    const ended = new Promise<number>((done) => {
      this.#finish = done;
    });
    const overlay = resolveOverlay(root, this.#target.slug, against);
    const stopWatching = watchFolders(
      [...overlay, ...listLayerSlugs(this.#target.slug).flatMap((layer) => getLayerOverlay(overlay, layer))],
      (change) => void this.#grade(change),
    );
    const stopListening = this.#listenToKeys();
    await this.#grade({});
    const status = await ended;
    stopListening();
    stopWatching();
    release();
    await this.#grader.close();
    return status;
  }

  /** Grades once. A change that arrives during a run is queued and graded afterward. */
  async #grade(change: FileChange): Promise<void> {
    if (this.#isRunning) {
      this.#pendingChange = change;
      return;
    }
    this.#isRunning = true;
    clearScreen();
    if (isTerminal()) print(["", `grading ${this.#target.parts?.join(", ") ?? this.#target.slug} …`]);
    const startMs = performance.now();
    try {
      this.#status = await this.#gradeAndPrint(change);
    } catch (error) {
      console.error((error as Error).message);
    }
    const duration = `${((performance.now() - startMs) / 1000).toFixed(1)} s`;
    const keys = process.stdin.isTTY ? "\npress r to rerun, h for a hint, q to quit" : "";
    print(["", ...wrap(`graded in ${duration}; waiting for a save${keys}`, 0)]);
    this.#isRunning = false;
    const next = this.#pendingChange;
    this.#pendingChange = undefined;
    if (next) await this.#grade(next);
  }

  /**
   * Shows results in up to three stages, each replacing the last: the changed parts, the whole chapter, and the shrunk
   * failure traces. If the screen can't be cleared, as in a pipe, the whole chapter is printed only once.
   */
  async #gradeAndPrint({ file }: FileChange): Promise<number> {
    const context = createContextLookup(this.#request)(this.#target.slug);
    const options = buildGradeOptions(this.#request, this.#target);
    const prepare = (result: ChapterVerdict) => escapeIfUntrusted(this.#request, result);
    const verdict = await withLayerCache(this.#grader, options, () =>
      this.#grader.gradeFileFirst(options, file, (first) => {
        redraw([...formatChapter(prepare(first), context), "", "… grading the other parts"]);
      }),
    );
    const initial = formatChapter(prepare(verdict), context);
    let status = getExitStatus([verdict]);
    if (isTerminal() || status !== 1 || this.#pendingChange) {
      redraw(initial);
      status = finishGrading(this.#request, [prepare(verdict)]);
    }
    // Skip shrinking if a newer save is waiting, because its results matter more.
    if (status !== 1 || this.#pendingChange) return status;
    const explained = await explainFailures(this.#grader, verdict, options.overlay, {
      seed: this.#request.seed,
      runs: this.#request.runs,
      onExperiment: announceLayerChecks(this.#target.slug),
    });
    const detailed = formatChapter(prepare(explained), context);
    if (isTerminal() && detailed.join("\n") === initial.join("\n")) return status;
    redraw(detailed);
    return finishGrading(this.#request, [explained]);
  }

  #listenToKeys(): () => void {
    const { stdin } = process;
    if (!stdin.isTTY) return () => {};
    emitKeypressEvents(stdin);
    stdin.setRawMode(true);
    stdin.resume();
    stdin.on("keypress", (_text, key: { name?: string; ctrl?: boolean }) => {
      if (key.name === "q" || (key.ctrl && key.name === "c")) {
        this.#quit();
      } else if (key.name === "r") void this.#grade({});
      else if (key.name === "h" && !this.#isRunning) void this.#printHint();
    });
    return () => {
      stdin.setRawMode(false);
      stdin.pause();
    };
  }

  /** Quits. During a run it exits immediately, since the killed workers would otherwise be reported as failures. */
  #quit(): void {
    if (this.#isRunning) {
      this.#grader.killWorkers();
      process.stdin.setRawMode(false);
      process.exit(130);
    }
    this.#finish(this.#status);
  }

  async #printHint(): Promise<void> {
    const { root } = this.#request;
    print(["", ...revealNextHint(root, await choosePart(root, this.#target))]);
  }
}

function isTerminal(): boolean {
  return process.stdout.isTTY === true;
}

function redraw(lines: readonly string[]): void {
  clearScreen();
  print(lines);
}

function clearScreen(): void {
  if (isTerminal()) process.stdout.write("\x1b[2J\x1b[3J\x1b[H");
}
