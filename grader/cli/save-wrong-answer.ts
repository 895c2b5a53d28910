import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { displayPath } from "../compiler/overlay.ts";
import { type ChapterTarget, findPart, loadRubric, UsageError } from "../course/chapters.ts";
import { solutionPath } from "../course/paths.ts";
import { firstFailure, type Loss } from "../dev/check-variant.ts";
import { writeFileAtomic } from "../report/json.ts";
import type { Grader } from "../runner/grader.ts";
import { type ChangedFile, listUnstagedChanges, restoreFiles } from "../variants/git-changes.ts";
import { applyPatch, isVariantName, parsePatches, splitLines } from "../variants/patch.ts";
import { findDuplicateVariant, getWrongAnswersPath, listVariants } from "../variants/variants.ts";
import { formatSection, insertSection, pickExpectedMessage } from "../variants/write-patch.ts";

export interface KeepOptions {
  readonly name: string;
  /** The message that it must get, where the author knows better than the grader does today. */
  readonly says: string | undefined;
  readonly seed: number;
  readonly seeds: number;
}

/**
 * Moves the mistake that an author has made in solutions/ to the wrong answers of the part that it loses. It does so as `git stash`
 * would: the solution is right again, and all that was changed in it stands in the section. Gives back what to tell the author.
 */
export async function saveWrongAnswer(
  grader: Grader,
  target: ChapterTarget,
  options: KeepOptions,
): Promise<string[]> {
  const { slug } = target;
  const { name, says } = options;
  const { root } = grader;
  refuseName(root, slug, name);
  const folder = `solutions/${slug}`;
  const changes = listUnstagedChanges(root, folder).filter(({ hunks }) => hunks.length > 0);
  if (changes.length === 0)
    throw new UsageError(`${folder} is as git has it: make the mistake there, then run this again.`);
  const { part, title, loss } = await findLoss(grader, target, options);
  const section = formatSection(name, says ?? pickExpectedMessage(loss?.message ?? ""), changes);
  const [mistake] = parsePatches(section, "the section");
  const twin = mistake && findDuplicateVariant(root, slug, part, mistake);
  if (twin)
    throw new UsageError(`${twin.location}: ${twin.name} is the same mistake already. Nothing was written.`);
  refuseToForget(join(root, folder), changes, section);

  const path = getWrongAnswersPath(root, slug, part);
  const old = existsSync(path) ? readFileSync(path, "utf8") : `# ${part} ${title}: wrong answers\n`;
  const text = insertSection(old, name, section);
  writeFileAtomic(path, text);
  const files = changes.map(({ file }) => `${folder}/${file}`);
  restoreFiles(root, files);
  const fate = loss
    ? [`${part} catches it: ${loss.lostTest}`, ...loss.message.split("\n").map((line) => `  ${line}`)]
    : [`No test of ${part} catches it yet.`];
  return [
    ...fate,
    "",
    `The mistake is now in ${displayPath(path)}:${splitLines(text).indexOf(`## ${name}`) + 1}`,
    "",
    ...splitLines(section).map((line) => `  ${line}`),
    "",
    `${files.join(" and ")} ${files.length === 1 ? "is" : "are"} right again, as git has ${files.length === 1 ? "it" : "them"}.`,
  ];
}

function refuseName(root: string, slug: string, name: string): void {
  if (!isVariantName(name))
    throw new UsageError(
      `"${name}" cannot be a name: write small letters and hyphens, as in "half-is-a-majority".`,
    );
  if (listVariants(root, slug).some((answer) => answer.kind === "wrong" && answer.name === name))
    throw new UsageError(`${slug} already has a wrong answer ${name}: choose another name.`);
}

/** The first part that the solution loses as it is now. If the author named a part, no other is tried. */
async function findLoss(
  grader: Grader,
  { slug, part: asked }: ChapterTarget,
  { name, says, seed, seeds }: KeepOptions,
): Promise<{ part: string; title: string; loss?: Loss }> {
  const rubric = await loadRubric(grader.root, slug);
  const parts = asked === undefined ? rubric.parts : [findPart(rubric, asked)];
  const layers = [solutionPath(grader.root, slug)];
  for (const { part, title } of parts) {
    const verdict = await grader.grade({
      chapter: slug,
      overlay: layers,
      parts: [part],
      stopAtFirstFailure: true,
      seed,
      runs: seeds,
    });
    const loss = firstFailure(verdict);
    if (loss?.isOurs) throw new UsageError(`Part ${part} could not be graded: ${loss.message}`);
    if (loss) return { part, title, loss };
    if (asked !== undefined && says !== undefined) return { part, title };
  }
  const chapter = slug.slice(0, 2);
  throw new UsageError(
    [
      `No test of ${asked ?? chapter} catches this mistake. Nothing was written, and solutions/${slug} still has it.`,
      ...(asked ? [`To ask the other parts too:  npm run test:variants ${chapter} -- --save ${name}`] : []),
      "If the mistake breaks a promise, a test is missing. Write the test, and run this again.",
      `To keep the mistake first:   npm run test:variants ${asked ?? `${chapter}.P`} -- --save ${name} --expect "what it should be told"`,
    ].join("\n"),
  );
}

/** The solution is only restored if the section gives back what the author has there, to the letter. */
function refuseToForget(folder: string, changes: readonly ChangedFile[], section: string): void {
  const edits = parsePatches(section, "the section").flatMap((mistake) => mistake.edits);
  for (const { file, before, after } of changes) {
    const edit = edits.find((one) => one.file === file);
    const again = edit && applyPatch(before, edit, file);
    const now = readFileSync(join(folder, file), "utf8");
    if (now !== after)
      throw new UsageError(`${file} was changed while it was graded. Nothing was written: run this again.`);
    if (again === undefined || splitLines(again).join("\n") !== splitLines(after).join("\n"))
      throw new Error(`The edits of ${file} do not give the mistake back:\n${section}`);
  }
}
