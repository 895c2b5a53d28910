import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pluralize } from "#lib/trace";
import type { Overlay } from "../../compiler/overlay.ts";
import { typeCheck } from "../../compiler/type-check.ts";
import { type ChapterTarget, findTarget, listChapters, loadRubric } from "../../course/chapters.ts";
import { chaptersRoot, solutionPath, statePath } from "../../course/paths.ts";
import { listPartFiles, type PartRubric } from "../../course/rubric.ts";
import { firstFailure } from "../../dev/check-variant.ts";
import { Grader } from "../../runner/grader.ts";
import { withTempFolder } from "../../runner/load-in-process.ts";
import {
  formatMutantName,
  generateMutants,
  type Mutant,
  readEquivalentMutants,
} from "../../variants/mutants.ts";
import { parseArguments, parseInteger } from "../args.ts";
import { onTerminationSignal } from "../on-signal.ts";

const kinds = {
  sample: {
    placeholder: "N",
    description: "only every Nth change, for a sample; 1 unless told",
  },
} as const;

/**
 * Makes every small change to a solution that a library of mutations knows, and tells which ones no suite notices. Each of those is a hole in
 * a suite, or it changes nothing: then `harmless.md` says why.
 */
export async function command(args: string[]): Promise<number> {
  const { positionals, values } = parseArguments("test:mutants", args, kinds, 1);
  const [asked] = positionals;
  const targets =
    asked === undefined
      ? listChapters(chaptersRoot).map((slug) => ({ slug }))
      : [findTarget(chaptersRoot, asked)];
  const every = parseInteger("sample", values.sample, 1, 1);
  const grader = await Grader.open({ root: chaptersRoot });
  const release = onTerminationSignal(() => grader.killWorkers());
  let unnoticed = 0;
  try {
    for (const target of targets) unnoticed += await tryMutations(grader, target, every);
  } finally {
    release();
    await grader.close();
  }
  return unnoticed === 0 ? 0 : 1;
}

/** Those of a chapter, or of the files of a part. */
async function tryMutations(grader: Grader, { slug, part }: ChapterTarget, every: number): Promise<number> {
  const { root } = grader;
  const all = await generateMutants(root, slug);
  const harmless = readEquivalentMutants(root, slug, all);
  const { parts } = await loadRubric(root, slug);
  const asked = parts.find((one) => one.part === part);
  const mutations = all.filter(({ file }) => !asked || listPartFiles(asked).includes(file));
  const sample = mutations.filter((_, i) => i % every === 0);
  const count = { suites: 0, types: 0, explained: 0, unnoticed: 0 };
  for (const mutation of sample) {
    const fate = harmless.has(formatMutantName(mutation))
      ? "explained"
      : await fateOf(grader, slug, parts, mutation);
    count[fate]++;
    if (fate === "unnoticed") {
      console.log(`solutions/${slug}/${mutation.file}:${mutation.line}\n- ${formatMutantName(mutation)}`);
    }
  }
  console.log(
    `${part ?? slug}: ${pluralize(sample.length, "change")}, ${count.suites} caught by the suites, ${count.types} by the type checker, ${count.explained} explained, ${count.unnoticed} unnoticed`,
  );
  return count.unnoticed;
}

/** Who notices a change. Asked first is what mostly does: the parts of its file, and then the type checker, which is quick. */
async function fateOf(
  grader: Grader,
  slug: string,
  parts: readonly PartRubric[],
  mutation: Mutant,
): Promise<"suites" | "types" | "unnoticed"> {
  const layers = layersOf(grader.root, slug, mutation);
  const isOwn = (part: PartRubric) => listPartFiles(part).includes(mutation.file);
  if (await isCaught(grader, slug, parts.filter(isOwn), layers)) return "suites";
  if ((await withTempFolder((folder) => typeCheck(grader.root, layers, folder))).length > 0) return "types";
  const others = parts.filter((part) => !isOwn(part));
  return (await isCaught(grader, slug, others, layers)) ? "suites" : "unnoticed";
}

/** The changed file over the solution. */
function layersOf(root: string, slug: string, { file, text }: Mutant): Overlay {
  const folder = statePath(root, "mutant");
  // Of the change before, nothing may be left.
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, file), text);
  return [folder, solutionPath(root, slug)];
}

/** Whether any of these parts is lost. */
async function isCaught(
  grader: Grader,
  chapter: string,
  parts: readonly PartRubric[],
  layers: Overlay,
): Promise<boolean> {
  for (const { part } of parts) {
    const verdict = await grader.grade({ chapter, overlay: layers, parts: [part], stopAtFirstFailure: true });
    if (firstFailure(verdict)) return true;
  }
  return false;
}
