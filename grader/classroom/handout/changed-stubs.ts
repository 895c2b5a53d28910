/*
 * Compares exercises/ with stubs.json. Students get the latter, so a fix reaches them only once it has been recorded
 * there, and an instructor's own answers must never be recorded.
 */

import { existsSync } from "node:fs";
import { fingerprintCode } from "#engine/compiler/ast.ts";
import { hasAnswer } from "#engine/compiler/find-todos.ts";
import { listChapters, readPristineStubs, readStubs } from "#engine/course/chapters.ts";
import { formatCommand } from "#engine/course/format-command.ts";
import { listLayerSlugs, toExercisePath } from "#engine/course/layers.ts";
import { suitePath } from "#engine/course/paths.ts";
import { decodeText } from "#support/decode-text.ts";
import { UsageError } from "#support/usage-error.ts";

/** The names of a chapter's files that differ from stubs.json. */
export interface ChangedStubs {
  /** The files that look like fixed, new or deleted stubs. */
  readonly fixes: readonly string[];
  /** The files that look like someone's work on the exercise. */
  readonly answers: readonly string[];
}

/** Reads a chapter's files from exercises/ with LF line endings, apart from those that can't be stubs. */
function readCandidateStubs(root: string, slug: string): { [file: string]: string } {
  const files = Object.entries(readStubs(root, slug)).filter(
    ([file]) => !/\.test\.ts$|^properties\.ts$/.test(file),
  );
  return Object.fromEntries(files.map(([file, text]) => [file, decodeText(Buffer.from(text))]));
}

/** Like `readPristineStubs`, but a new chapter has none. */
function readRecordedStubs(root: string, slug: string): { [file: string]: string } {
  return existsSync(suitePath(root, slug, "stubs.json")) ? readPristineStubs(root, slug) : {};
}

/** Returns what stubs.json should hold: the files in exercises/, except that those with `answers` keep their recorded stubs. */
export function collectStubs(
  root: string,
  slug: string,
  answers: readonly string[],
): { [file: string]: string } {
  const fixed = Object.entries(readCandidateStubs(root, slug)).filter(([file]) => !answers.includes(file));
  const kept = Object.entries(readRecordedStubs(root, slug)).filter(([file]) => answers.includes(file));
  return Object.fromEntries([...fixed, ...kept].sort(([a], [b]) => (a < b ? -1 : 1)));
}

/**
 * Sorts a chapter's changed files into fixes and answers. Answers spill over into helpers and files without a `todo`, so
 * once a chapter has any, only changes to its protocol and to comments count as fixes.
 */
export function findChangedStubs(root: string, slug: string): ChangedStubs {
  const stubs = readRecordedStubs(root, slug);
  const current = readCandidateStubs(root, slug);
  const changed = Object.keys({ ...stubs, ...current }).filter((file) => stubs[file] !== current[file]);
  const isWorkedOn = changed.some(
    (file) => file in current && hasAnswer(current[file] ?? "", stubs[file] ?? ""),
  );
  const isFix = (file: string) =>
    !isWorkedOn ||
    file === "protocol.ts" ||
    fingerprintCode(current[file] ?? "") === fingerprintCode(stubs[file] ?? "");
  return { fixes: changed.filter(isFix), answers: changed.filter((file) => !isFix(file)) };
}

/**
 * Checks that what is about to be built from stubs.json has every fix. Returns notes on the files that it leaves out
 * because they hold answers.
 *
 * @param nextStep What the user must do after recording the fixes.
 * @throws UsageError if a fix hasn't been recorded.
 */
export function checkStubsAreRecorded(root: string, slugs: readonly string[], nextStep: string): string[] {
  const chapters = slugs.map((slug) => ({ slug, ...findChangedStubs(root, slug) }));
  const stale = chapters.filter(({ fixes }) => fixes.length > 0);
  const paths = stale.flatMap(({ slug, fixes }) => fixes.map((file) => toExercisePath(slug, file)));
  if (paths.length > 0) {
    const lines = [
      "Nothing was built, because students get their stubs from stubs.json, which lacks your changes to:",
      ...paths.map((path) => `  ${path}`),
      "If students should get these changes, record them:",
      ...stale.map(({ slug }) => `  ${formatCommand("generate", ["stubs", slug.slice(0, 2)])}`),
      "If a file holds your own work, `npm run reset FILE` backs it up and restores its stub. Move any file that you added.",
      nextStep,
    ];
    throw new UsageError(lines.join("\n"));
  }
  return describeAnswers(chapters);
}

/** Returns the lines that say which files were taken for answers, and how to overrule that. */
export function describeAnswers(chapters: readonly { slug: string; answers: readonly string[] }[]): string[] {
  const worked = chapters.filter(({ answers }) => answers.length > 0);
  const [first] = worked;
  if (!first) return [];
  const example = toExercisePath(first.slug, first.answers[0] as string);
  return [
    "These files seem to hold your own answers, so students get none of the changes in them:",
    ...worked.map(({ slug, answers }) => `  exercises/${slug}: ${answers.join(", ")}`),
    "To fix such a stub, first restore it with `npm run reset FILE`, which backs up your answer. To give students a file",
    `exactly as it is, name it: ${formatCommand("generate", ["stubs", example])}`,
  ];
}

/** Throws a `UsageError` if grading would use a protocol.ts that differs from the one in handouts. */
export function assertProtocolsAreRecorded(root: string, slugs: readonly string[]): void {
  const layers = slugs
    .flatMap((slug) => listLayerSlugs(slug))
    .filter((layer) => listChapters(root).includes(layer));
  for (const slug of new Set([...slugs, ...layers])) {
    if (readCandidateStubs(root, slug)["protocol.ts"] === readPristineStubs(root, slug)["protocol.ts"])
      continue;
    const path = toExercisePath(slug, "protocol.ts");
    throw new UsageError(
      `${path} differs from the one in handouts, so students would be graded against a protocol that they never got. ` +
        `Record it with \`${formatCommand("generate", ["stubs", path])}\` and send out a new handout, ` +
        `or restore it with \`${formatCommand("reset", [path])}\`.`,
    );
  }
}
