/* Fingerprints the reader's code, and never runs it. This is a worker because deeply nested text can hang the parser. */
import type { GradedCode } from "#engine/compiler/part-code.ts";
import type { ChapterFiles } from "#engine/compiler/part-dependencies.ts";
import type { CodeCheck, ResultHistory } from "#engine/progress/part-state.ts";

/**
 * A chapter's code, and the parts to look at. One with `files` gets a fingerprint and its needed files, and any other is
 * compared with its results.
 */
export interface CodeCheckRequest {
  readonly slug: string;
  readonly texts: ChapterFiles;
  readonly stubs: ChapterFiles;
  readonly parts: readonly (
    | ResultHistory
    | { readonly part: string; readonly files: readonly string[]; readonly unwritten?: readonly string[] }
  )[];
}

/** The result for each part. It is empty if the check failed. */
export type CodeCheckReply = {
  readonly [part: string]:
    | (CodeCheck & { readonly code?: GradedCode; readonly neededFiles?: readonly string[] })
    | undefined;
};

addEventListener("message", async ({ data }: MessageEvent<CodeCheckRequest>) => {
  try {
    // With a static import, a message that arrived while the parser was loading would be lost.
    const { ChapterCode, fingerprintPart, listNeededFiles } = await import("#engine/compiler/part-code.ts");
    const { checkResults } = await import("#engine/progress/check-code.ts");
    const chapter = new ChapterCode(data.texts, data.stubs, data.slug);
    const results = data.parts.map((request) => [
      request.part,
      "files" in request
        ? {
            code: fingerprintPart(chapter, request.part, request.files, request.unwritten),
            neededFiles: listNeededFiles(chapter, request.part, request.files),
          }
        : checkResults(chapter, request),
    ]);
    postMessage(Object.fromEntries(results));
  } catch (error) {
    console.warn(error);
    postMessage({});
  }
});
