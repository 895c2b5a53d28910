import { resolve } from "node:path";
import { pluralize } from "#lib/trace";
import type { Overlay } from "../../compiler/overlay.ts";
import { resolveOverlay } from "../../compiler/resolve-target.ts";
import { type ChapterTarget, listChapters } from "../../course/chapters.ts";
import { statePath } from "../../course/paths.ts";
import { explainFailures } from "../../replay/explain-failures.ts";
import { annotateGitHub } from "../../report/github.ts";
import { HintStore } from "../../report/hint-store.ts";
import { buildReport, writeFileAtomic } from "../../report/json.ts";
import {
  formatChapter,
  formatNextStep,
  formatProgress,
  type TerminalContext,
} from "../../report/terminal.ts";
import type { GradeOptions, Grader } from "../../runner/grader.ts";
import type { ChapterVerdict } from "../../runner/score.ts";
import { defaultRuns } from "../../runner/worker/settings.ts";

export interface GradeRequest {
  readonly root: string;
  readonly targets: readonly ChapterTarget[];
  readonly against: string | undefined;
  readonly seed: number;
  readonly seeds: number;
  readonly json: string | undefined;
}

/** Grades what was asked for and prints it. Gives back the exit status. */
export async function gradeAll(grader: Grader, request: GradeRequest): Promise<number> {
  const verdicts: ChapterVerdict[] = [];
  const around = terminalContextFor(request);
  for (const target of request.targets) {
    const options = optionsFor(request, target);
    const verdict = await explainFailures(grader, await grader.grade(options), options.overlay);
    verdicts.push(verdict);
    print(formatChapter(verdict, around(target.slug)));
  }
  return finishGrading(request, verdicts);
}

/** What the grader is to do for one target of a request. */
export function optionsFor(
  { root, against, seed, seeds }: GradeRequest,
  { slug, part }: ChapterTarget,
): GradeOptions & { readonly overlay: Overlay } {
  return {
    chapter: slug,
    overlay: resolveOverlay(root, slug, against),
    ...(part === undefined ? {} : { parts: [part] }),
    seed,
    runs: seeds,
    types: true,
  };
}

/** Writes the report, prints the last lines, and gives back the exit status. */
export function finishGrading(request: GradeRequest, verdicts: readonly ChapterVerdict[]): number {
  const { root, seed, seeds, json } = request;
  const around = terminalContextFor(request);
  const report = buildReport(seed, verdicts);
  const text = `${JSON.stringify(report, null, 2)}\n`;
  writeFileAtomic(statePath(root, "report.json"), text);
  if (json !== undefined) writeFileAtomic(resolve(json), text);
  const last = ["", formatProgress(verdicts), `base seed ${seed}, ${pluralize(seeds, "run")} a campaign`];
  print([...last, formatNextStep(verdicts, around), ...annotateGitHub(report, process.env)]);
  return statusOf(verdicts);
}

/** 0 full marks, 1 marks missing, 2 could not grade. Stretch parts count beside the points, so not here. */
export function statusOf(verdicts: readonly ChapterVerdict[]): number {
  const parts = verdicts.flatMap((verdict) => verdict.parts);
  if (parts.some((part) => part.status === "error")) return 2;
  const only =
    verdicts.length === 1 && parts.length === 1 ? parts : parts.filter((part) => !part.rubric.stretch);
  return only.every((part) => part.status === "passed") ? 0 : 1;
}

export function terminalContextFor({
  root,
  against,
  seeds,
}: GradeRequest): (slug: string) => TerminalContext {
  const memory = new HintStore(root);
  return (slug) => ({
    folder: resolveOverlay(root, slug, against)[0] as string,
    isOwnSubmission: against === undefined,
    ...(against === undefined ? {} : { against }),
    hintsLeft: (part) => memory.remaining(part),
    showTestNotes: seeds !== defaultRuns,
    ...nextOf(listChapters(root), slug),
  });
}

function nextOf(chapters: readonly string[], slug: string): { nextChapter?: string } {
  const nextChapter = chapters[chapters.indexOf(slug) + 1];
  return nextChapter === undefined ? {} : { nextChapter };
}

export function print(lines: readonly string[]): void {
  process.stdout.write(`${lines.join("\n")}\n`);
}
