/* Ties each score to the code that earned it. */
import { useEffect } from "preact/hooks";
import { isLocalServer } from "#book/client/local-api.ts";
import { recheckScores } from "#book/client/progress.ts";
import {
  ChapterCode,
  detectCodeChange,
  fingerprintPart,
  type GradedCode,
} from "#engine/compiler/part-code.ts";
import { listPartFiles, type PartRubric } from "#engine/course/rubric.ts";
import type { FileContents } from "../storage/file-storage.ts";
import type { WorkspaceFiles } from "../storage/workspace-files.ts";
import { snapshotCode } from "./saved-verdict.ts";

function buildChapterCode(workspace: WorkspaceFiles, texts: FileContents): ChapterCode {
  return new ChapterCode(
    texts,
    Object.fromEntries(workspace.files.map((file) => [file, workspace.stub(file)])),
  );
}

/** Returns a function that identifies a part's code in the `texts` that are being graded. */
export function createFingerprinter(
  workspace: WorkspaceFiles,
  texts: FileContents,
): (part: PartRubric) => GradedCode {
  const code = buildChapterCode(workspace, texts);
  return (part) => fingerprintPart(code, part.part, listPartFiles(part));
}

/**
 * Compares the chapter's scores with its code after each edit and each grading. In a hosted book, only the editor can
 * change the code, so other pages can rely on the result. Under `npm start`, the server makes this comparison instead.
 */
export function useScoreCheck(workspace: WorkspaceFiles, grading: unknown): void {
  const texts = snapshotCode(workspace);
  useEffect(() => {
    if (isLocalServer) return;
    const code = buildChapterCode(workspace, texts);
    recheckScores(workspace.slug, (part, graded) => detectCodeChange(code, part, graded));
  }, [JSON.stringify(texts), grading]);
}
