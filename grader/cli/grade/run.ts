import { join, resolve } from "node:path";
import { counted } from "#lib/trace";
import { chaptersIn, type Target } from "../../course/chapters.ts";
import { defaultSeeds } from "../../runner/worker/settings.ts";
import { retell } from "../../replay/explain-failures.ts";
import { tellGitHub } from "../../report/github.ts";
import { HintMemory } from "../../report/hint-store.ts";
import { reportOf, writeWhole } from "../../report/json.ts";
import { type Around, chapterLines, nextStep, progress } from "../../report/terminal.ts";
import type { ChapterVerdict } from "../../runner/score.ts";
import type { GradeOptions, Grader } from "../../runner/grader.ts";
import type { Layers } from "../../compiler/overlay.ts";
import { layersFor } from "../../compiler/resolve-target.ts";

export interface GradeRequest {
  readonly root: string;
  readonly targets: readonly Target[];
  readonly against: string | undefined;
  readonly seed: number;
  readonly seeds: number;
  readonly json: string | undefined;
}

/** Grades what was asked for and prints it. Gives back the exit status. */
export async function gradeAll(grader: Grader, request: GradeRequest): Promise<number> {
  const verdicts: ChapterVerdict[] = [];
  const around = aroundOf(request);
  for (const target of request.targets) {
    const options = optionsFor(request, target);
    const verdict = await retell(grader, await grader.grade(options), options.layers);
    verdicts.push(verdict);
    print(chapterLines(verdict, around(target.slug)));
  }
  return conclude(request, verdicts);
}

/** What the grader is to do for one target of a request. */
export function optionsFor(
  { root, against, seed, seeds }: GradeRequest,
  { slug, part }: Target,
): GradeOptions & { readonly layers: Layers } {
  return {
    chapter: slug,
    layers: layersFor(root, slug, against),
    ...(part === undefined ? {} : { parts: [part] }),
    seed,
    seeds,
    types: true,
  };
}

/** Writes the report, prints the last lines, and gives back the exit status. */
export function conclude(request: GradeRequest, verdicts: readonly ChapterVerdict[]): number {
  const { root, seed, seeds, json } = request;
  const around = aroundOf(request);
  const report = reportOf(seed, verdicts);
  const text = `${JSON.stringify(report, null, 2)}\n`;
  writeWhole(join(root, ".workbook", "report.json"), text);
  if (json !== undefined) writeWhole(resolve(json), text);
  const last = ["", progress(verdicts), `base seed ${seed}, ${counted(seeds, "run")} a campaign`];
  print([...last, nextStep(verdicts, around), ...tellGitHub(report, process.env)]);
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

export function aroundOf({ root, against, seeds }: GradeRequest): (slug: string) => Around {
  const memory = new HintMemory(root);
  return (slug) => ({
    folder: layersFor(root, slug, against)[0] as string,
    isOwnWork: against === undefined,
    ...(against === undefined ? {} : { against }),
    hintsLeft: (part) => memory.left(part),
    tellsAccounts: seeds !== defaultSeeds,
    ...nextOf(chaptersIn(root), slug),
  });
}

function nextOf(chapters: readonly string[], slug: string): { nextChapter?: string } {
  const nextChapter = chapters[chapters.indexOf(slug) + 1];
  return nextChapter === undefined ? {} : { nextChapter };
}

export function print(lines: readonly string[]): void {
  process.stdout.write(`${lines.join("\n")}\n`);
}
