import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import {
  type ChapterCatalog,
  isNamedLike,
  readChapterCatalog,
  type SelectedWork,
  selectFiles,
  type UploadedFile,
  ungradedFileName,
} from "#classroom/intake/select-files.ts";
import { getDeadlineEndMs } from "#classroom/tables/class-time.ts";
import { addLayers } from "#engine/compiler/add-layers.ts";
import { compileFiles } from "#engine/compiler/compile-files.ts";
import { readSubmissionSource } from "#engine/compiler/compile-folder.ts";
import { rejectUnparsable } from "#engine/compiler/parser-trial.ts";
import type { SubmissionSource } from "#engine/compiler/submission.ts";
import { findTarget } from "#engine/compiler/targets.ts";
import { loadPartOutlines, readAssignment, readSubmissionStubs } from "#engine/course/chapters.ts";
import { listLayerSlugs, selectLayerFiles, toExercisePath } from "#engine/course/layers.ts";
import { formatPartRange, getChapterNumber, listChapterDeadlines } from "#engine/course/learning-path.ts";
import { chaptersRoot, exercisePath, folders } from "#engine/course/paths.ts";
import { formatArchiveName, packWork } from "#engine/course/work-archive.ts";
import { listCheckedScores } from "#engine/progress/learner-progress.ts";
import { readProgress } from "#engine/progress/progress-file.ts";
import { selectScores } from "#engine/progress/transfer.ts";
import { formatLayerNotices } from "#engine/runner/layer-findings.ts";
import { pluralize } from "#lib/text";
import { decodeText } from "#support/decode-text.ts";
import { displayPath, writeFileAtomic } from "#support/files.ts";
import { UsageError } from "#support/usage-error.ts";
import { wrapOutput } from "#support/wrap.ts";
import { parseArguments } from "../args.ts";
import { readWorkFiles } from "../work-files.ts";

/** Packs all the work into an archive, or that on some chapters into one to hand in. */
export async function command(args: string[]): Promise<number> {
  const { positionals } = parseArguments("pack", args, {}, Number.POSITIVE_INFINITY);
  const slugs = positionals.map((argument) => {
    const { slug, parts, file } = findTarget(chaptersRoot, argument);
    if (parts === undefined && file === undefined) return slug;
    throw new UsageError(`An archive holds whole chapters. Run: npm run pack ${slug.slice(0, 2)}`);
  });
  const { lines, hasErrors, graded } =
    slugs.length === 0
      ? { ...packEverything(chaptersRoot), graded: [] }
      : await packChapters(chaptersRoot, [...new Set(slugs)].sort());
  for (const line of wrapOutput(lines)) console.log(line);
  if (graded.length > 0) await (await import("../grade/receipt.ts")).printReceipt(chaptersRoot, graded);
  return hasErrors ? 1 : 0;
}

/** Writes an archive of every changed or added file and all progress to `root`, and returns the lines to print. */
export function packEverything(root: string, now = new Date()): { lines: string[]; hasErrors: boolean } {
  const { files, skipped } = readWorkFiles(root, [folders.exercises]);
  const path = join(root, formatArchiveName(now));
  writeFileAtomic(path, Buffer.from(packWork({ files, progress: readProgress(root) })));
  const lines = [
    `Packed ${pluralize(files.size, "file")} and your progress into ${displayPath(path)}.`,
    ...skipped,
    "Open it with npm run unpack in another workbook, or with “Import work” in a hosted book's editor.",
    "To check a chapter and hand it in, name it: npm run pack 01",
  ];
  return { lines, hasErrors: false };
}

/**
 * Writes a submission to `root`, and returns the lines to print. A file that doesn't compile is packed anyway, so that
 * nobody is left without a submission at the deadline.
 */
export async function packChapters(
  root: string,
  slugs: readonly string[],
  now = new Date(),
): Promise<{ lines: string[]; hasErrors: boolean; graded: SelectedWork[] }> {
  const catalog = readChapterCatalog(root, slugs);
  const included = [...new Set([...slugs, ...slugs.flatMap(listLayerSlugs)])];
  const { works, notes } = await selectFiles(
    [included.flatMap((slug) => listExerciseFiles(root, slug))],
    catalog,
  );
  const packed = new Map<string, Buffer>();
  const errors: string[] = [];
  const notices: string[] = [];
  const untouched: string[] = [];
  const unwritten: string[] = [];
  for (const slug of slugs) {
    const work = works.find(({ chapter }) => chapter === slug);
    if (work?.problem) throw new UsageError(`No archive was written. ${work.problem}`);
    const files = work?.files ?? {};
    for (const [name, bytes] of Object.entries(work?.bytes ?? {}))
      packed.set(toExercisePath(slug, name), bytes);
    const compiled = compileFiles(rejectUnparsable(toPackedSource(root, { chapter: slug, files })));
    unwritten.push(
      ...compiled.todos.flatMap(({ part }) => (slug.startsWith(getChapterNumber(part)) ? part : [])),
    );
    if (Object.keys(files).length === 0) {
      untouched.push(toExercisePath(slug, ""));
      continue;
    }
    errors.push(...compiled.files.flatMap(({ error }) => error ?? []));
    notices.push(...formatLayerNotices(compiled));
  }
  // Someone who didn't get to one of a week's chapters must still be able to hand in the others.
  const unchanged = `you haven't changed any file in ${untouched.join(" or ")}`;
  if (packed.size === 0)
    throw new UsageError(`No archive was written, because ${unchanged}. Save your work there first.`);
  if (untouched.length > 0) notices.push(`The archive lacks some of what you named, because ${unchanged}.`);
  const skipped = addUngradedFiles(root, included, catalog, packed);
  const progress = selectScores(listCheckedScores(root), included);
  const path = join(root, `submission-${slugs.map((slug) => slug.slice(0, 2)).join("-")}.zip`);
  writeFileAtomic(path, Buffer.from(packWork({ files: packed, progress })));
  const missing = await selectDueParts(root, [...new Set(unwritten)].sort(), now);
  const lines = [
    `Packed ${pluralize(packed.size, "file")} into ${displayPath(path)}:`,
    ...[...packed].map(
      ([name, bytes]) => `  ${name} (${pluralize(decodeText(bytes).trimEnd().split("\n").length, "line")})`,
    ),
    ...(missing.length > 0 ? [`Missing or unfinished, since a todo is left: ${missing.join(", ")}.`] : []),
    ...new Set(notes.map(({ text }) => `For grading: ${text}`)),
    ...skipped,
    ...notices,
    "",
    ...(errors.length > 0
      ? [
          ...new Set(errors),
          "Tests that use these files will fail. Fix them and pack again, or hand in the archive as it is.",
        ]
      : ["Every file compiles. Upload the archive without unpacking it."]),
    ...describeDeadlines(root, slugs, now),
  ];
  const graded = works.filter(
    ({ chapter, files }) => slugs.includes(chapter) && Object.keys(files).length > 0,
  );
  return { lines, hasErrors: errors.length > 0, graded };
}

/** Keeps the parts that are due: in a class, by their chapter's next deadline, and otherwise all but the stretch parts. */
async function selectDueParts(root: string, parts: readonly string[], now: Date): Promise<string[]> {
  const assignment = readAssignment(root);
  const outlines = await loadPartOutlines(root);
  return parts.filter((part) => {
    const deadlines = listChapterDeadlines(assignment, part);
    if (deadlines.length === 0) return !outlines.find((outline) => outline.part === part)?.isStretch;
    const next = deadlines.findIndex(({ due }) => getDeadlineEndMs(due) >= now.getTime());
    return deadlines
      .slice(0, next < 0 ? undefined : next + 1)
      .some((deadline) => deadline.parts.includes(part));
  });
}

/** Adds the learner's tests, notes and unused helpers to `packed`, and returns a sentence for each file that it leaves out. */
function addUngradedFiles(
  root: string,
  slugs: readonly string[],
  { stubs }: ChapterCatalog,
  packed: Map<string, Buffer>,
): string[] {
  const { files, skipped } = readWorkFiles(
    root,
    slugs.map((slug) => `${folders.exercises}/${slug}`),
  );
  for (const [path, bytes] of files) {
    const [, slug = "", ...names] = path.split("/");
    // Outside a chapter's own folder, a file could be taken for any chapter's.
    const rivals = names.length > 1 ? Object.values(stubs) : [stubs[slug] ?? {}];
    if (!rivals.flatMap(Object.keys).some((name) => isNamedLike({ path }, name))) packed.set(path, bytes);
    else if (!packed.has(path))
      skipped.push(`Left out ${path}, because grading could mistake it for an exercise.`);
  }
  return skipped;
}

/** Says when the chapters' parts were due in a class's handout, when the next are, and what else is due then. */
function describeDeadlines(root: string, slugs: readonly string[], now: Date): string[] {
  const assignment = readAssignment(root);
  const { deadlines = [], latePolicy = "" } = assignment ?? {};
  const isPast = ({ due }: { due: string }) => getDeadlineEndMs(due) < now.getTime();
  const next = slugs.map((slug) => listChapterDeadlines(assignment, slug).find((one) => !isPast(one))?.due);
  const isPacked = (part: string) => slugs.map(getChapterNumber).includes(getChapterNumber(part));
  const lines = deadlines.flatMap(({ parts, due, text }) => {
    const packed = formatPartRange(parts.filter(isPacked));
    if (packed !== "" && isPast({ due }))
      return `The deadline for ${packed} was ${text}, so any new work on that is late unless you have an extension.`;
    if (!next.includes(due)) return [];
    const others = formatPartRange(parts.filter((part) => !isPacked(part)));
    const command = `npm run pack ${[...new Set(parts.map(getChapterNumber))].join(" ")}`;
    const reminder =
      others &&
      ` It also covers ${others}, which this archive lacks. To pack all that is due then: ${command}`;
    return `The deadline for ${packed} is ${text}.${reminder}`;
  });
  const isLate = deadlines.some((deadline) => isPast(deadline) && deadline.parts.some(isPacked));
  return isLate && latePolicy ? [...lines, latePolicy] : lines;
}

function listExerciseFiles(root: string, slug: string): UploadedFile[] {
  const folder = exercisePath(root, slug);
  return (existsSync(folder) ? readdirSync(folder).sort() : []).map((name) => {
    // The archive gets the contents of a linked file, which is also what `npm run grade` reads.
    const stats = statSync(join(folder, name), { throwIfNoEntry: false });
    const path = toExercisePath(slug, name);
    const read = () => readFileSync(join(folder, name));
    return { entry: 0, path, label: path, isRegular: stats?.isFile() ?? false, size: stats?.size ?? 0, read };
  });
}

/** Returns the packed files on top of the stubs, as class grading compiles them. */
function toPackedSource(
  root: string,
  { chapter, files }: Pick<SelectedWork, "chapter" | "files">,
): SubmissionSource {
  const texts = { ...readSubmissionStubs(root, chapter), ...files };
  const read = (layer?: string) =>
    Object.entries(selectLayerFiles(texts, layer))
      .filter(([file]) => !ungradedFileName.test(file))
      .map(([file, text]) => ({ file, path: toExercisePath(layer ?? chapter, file), text }));
  const source = {
    ...readSubmissionSource(chapter, []),
    files: read().filter(({ file }) => file !== "index.ts"),
  };
  return addLayers(source, (layer, isSubstitute) => (isSubstitute ? [] : read(layer)));
}
