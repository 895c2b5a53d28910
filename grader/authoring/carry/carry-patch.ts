/* Moves one patch from the code that it was written for to the code as it is now. */
import { AuthoringError, createAuthoringError } from "#engine/variants/authoring-error.ts";
import { applyPatch, type FilePatch, parsePatches, type VariantPatch } from "#engine/variants/patch.ts";
import { diffFiles, formatFence } from "#engine/variants/write-patch.ts";
import { createRewording, mergeCode } from "./merge.ts";
import type { CodeAnalyzer } from "./renames.ts";
import type { TextsByPath } from "./versions.ts";

/** A patch, with the code that it fitted and the code that it must fit. */
export interface PatchMove {
  readonly patch: VariantPatch;
  /** The text of the patch's section. */
  readonly section: string;
  readonly before: TextsByPath;
  readonly after: TextsByPath;
  readonly analyzer: CodeAnalyzer;
  readonly format: (text: string) => string;
}

/** Returns the patched code, or undefined if the patch doesn't apply. */
export function tryEdits(
  code: TextsByPath | undefined,
  edits: readonly FilePatch[],
): TextsByPath | undefined {
  const result = new Map(code);
  for (const edit of edits) {
    const text = tryEdit(result.get(edit.file), edit);
    if (text === undefined) return undefined;
    result.set(edit.file, text);
  }
  return code && result;
}

function tryEdit(text: string | undefined, edit: FilePatch): string | undefined {
  // Explaining a mismatch takes far longer than noticing it.
  const quotes = edit.hunks.map(({ before }) => before.map((line) => line.text).join("\n"));
  if (text === undefined || !quotes.every((quote) => text.includes(quote))) return undefined;
  try {
    return applyPatch(text, edit, edit.file);
  } catch (error) {
    if (error instanceof AuthoringError) return undefined;
    throw error;
  }
}

const parseFence = (fence: string) =>
  parsePatches(`## a\n> A\n${fence}`, "A merged patch")[0]?.edits[0] as FilePatch;

const createFence = (file: string, before: string, after: string) =>
  diffFiles(new Map([[file, before]]), new Map([[file, after]]))
    .map(formatFence)
    .join("")
    .trimEnd();

/**
 * Returns the patch's new section, in which only the fences that had to change differ.
 *
 * @throws AuthoringError if it needs a person.
 */
export function carryPatch(move: PatchMove): string {
  const { patch, before, after, analyzer } = move;
  const patched = tryEdits(before, patch.edits) as TextsByPath;
  const edits: FilePatch[] = [];
  const section = move.section.replace(/^```diff .*?^```/gms, (fence) => {
    const carried = carryFence(move, patched, patch.edits[edits.length] as FilePatch, fence);
    edits.push(parseFence(carried));
    return carried;
  });
  const files = edits.map(({ file }) => file);
  const errors = analyzer.listErrors(tryEdits(after, edits) as TextsByPath, files);
  if (errors.length === 0) return section;
  // A wrong answer may have had type errors all along. But the old code is checked against today's protocol, so an error
  // that it has even without the patch comes from the edit.
  const outdated = analyzer.listErrors(before, files).map(({ subject }) => subject);
  const oldErrors = analyzer.listErrors(patched, files).filter(({ subject }) => !outdated.includes(subject));
  const count = (list: typeof errors, kind: number) => list.filter((error) => error.kind === kind).length;
  const added = errors.find(({ kind }) => count(errors, kind) > count(oldErrors, kind));
  if (!added) return section;
  throw createAuthoringError(
    patch.location,
    `Merging the edit into ${patch.name} would give it an error: ${added.message} Rewrite the patch for the new code.`,
  );
}

function carryFence(
  move: PatchMove,
  patchedCode: TextsByPath,
  { file, location }: FilePatch,
  fence: string,
): string {
  const { before, after, analyzer, format } = move;
  const reject = (message: string) => createAuthoringError(location, `${move.patch.name} ${message}`);
  const edited = after.get(file);
  if (edited === undefined)
    throw reject(`changes ${file}, which is gone. Name the file that has its lines now.`);
  const renames = analyzer.findRenames(before, after);
  for (const rename of renames) {
    const hasClash = (code: TextsByPath) => analyzer.hasClash(file, code.get(file) ?? "", rename);
    if (hasClash(patchedCode) && !hasClash(before))
      throw reject(
        `declares its own \`${rename.to}\`, which is now the name of \`${rename.from}\`. Rename the patch's.`,
      );
  }
  // Renaming on all sides first reaches the lines that the patch adds, and leaves less to merge.
  const renamed = analyzer.rename(before, file, renames);
  const reword = createRewording(renamed, edited);
  const old = reword(renamed);
  const patched = reword(analyzer.rename(patchedCode, file, renames));
  // Where possible, keep the hunks and the context that the author chose.
  const newLines = `${old}\n${patched}`.split("\n");
  const oldLines = `${before.get(file)}\n${patchedCode.get(file)}`.split("\n");
  const sameHunks = fence.replace(/(?<=^[-+ ]).+/gm, (line) => newLines[oldLines.indexOf(line)] ?? line);
  const renamedFence =
    [fence, sameHunks].find((text) => tryEdit(old, parseFence(text)) === patched) ??
    createFence(file, old, patched);
  const edit = parseFence(renamedFence);
  if (tryEdit(edited, edit) !== undefined) return renamedFence;

  const merged = mergeHunks(old, edit, edited);
  if ("conflictLine" in merged)
    throw reject(
      `and the edit both change ${file} at line ${merged.conflictLine}. Rewrite this diff so that it makes its change to the new code.`,
    );
  // Formatting code that wasn't formatted before would add unrelated hunks.
  const formatted = format(merged.text);
  const text = formatted === merged.text || format(edited) === edited ? formatted : merged.text;
  if (text === edited)
    throw reject(`makes a change that ${file} now has too. Undo that edit, or delete this diff.`);
  const result = createFence(file, edited, text);
  if (tryEdit(edited, parseFence(result)) !== text)
    throw reject("couldn't be written as a diff. Rewrite it for the new code.");
  return result;
}

/** Merges only the hunks that no longer apply. The others find their lines even in a function that has moved, which a merge can't. */
function mergeHunks(old: string, edit: FilePatch, edited: string): ReturnType<typeof mergeCode> {
  const intact = edit.hunks.filter((hunk) => tryEdit(edited, { ...edit, hunks: [hunk] }) !== undefined);
  const broken = edit.hunks.filter((hunk) => !intact.includes(hunk));
  const merged = mergeCode(old, applyPatch(old, { ...edit, hunks: broken }, edit.file), edited);
  if ("conflictLine" in merged) return merged;
  const text = tryEdit(merged.text, { ...edit, hunks: intact });
  return text === undefined ? mergeCode(old, applyPatch(old, edit, edit.file), edited) : { text };
}
