import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { decodeText } from "#support/decode-text.ts";
import { displayPath } from "#support/files.ts";
import { readTextFile } from "#support/text-file.ts";
import { readPristineStubs } from "../course/chapters.ts";
import { folders, projectRoot, suitePath } from "../course/paths.ts";
import { sealedSourcesFile, unseal } from "../course/sealed-suites.ts";
import { addLayers, type LayerReader, listLackingLayers, replaceLayers } from "./add-layers.ts";
import { compileFiles } from "./compile-files.ts";
import { findFile, getLayerOverlay, listOverlayFiles, type Overlay } from "./overlay.ts";
import { rejectUnparsable } from "./parser-trial.ts";
import type { CompiledFile, CompiledSubmission, SourceFile, SubmissionSource } from "./submission.ts";

export type { CompiledFile, CompiledSubmission } from "./submission.ts";

/** Compiled files are cached because most variants differ from the solution in only a file or two. */
const cache = new Map<string, CompiledFile>();
const maxCachedFiles = 500;

/** Compiles the submission in an overlay. A file that is rejected carries an error and doesn't affect the others. */
export function compile(
  slug: string,
  overlay: Overlay,
  lineTracking?: SubmissionSource["lineTracking"],
  replacedLayers?: readonly string[],
  renamePath = (path: string) => path,
): CompiledSubmission {
  if (cache.size > maxCachedFiles) cache.clear();
  const source = rejectUnparsable(readSubmissionSource(slug, overlay, replacedLayers));
  const files = source.files.map((file) => ({ ...file, path: renamePath(file.path) }));
  return compileFiles({ ...source, files, lineTracking }, cache);
}

/** Compiles a submission whose parts will all run together, with substitutes for the layers of {@link listLackingLayers}. */
export function compileWhole(slug: string, overlay: Overlay): CompiledSubmission {
  const submission = compile(slug, overlay);
  const lacking = listLackingLayers(submission);
  return lacking.length === 0 ? submission : compile(slug, overlay, undefined, lacking);
}

/** Reads the source files in an overlay, without those of its layers. */
export function readFiles(overlay: Overlay, decode = decodeText): SourceFile[] {
  return listOverlayFiles(overlay).map((file) => {
    const path = findFile(overlay, file) as string;
    return { file, path: displayPath(path), text: decode(readFileSync(path)) };
  });
}

/** Reads the source files of the submission in an overlay, and of its layers. `replacedLayers` get their substitutes. */
export function readSubmissionSource(
  slug: string,
  overlay: Overlay,
  replacedLayers?: readonly string[],
): SubmissionSource {
  const files = readFiles(overlay).filter(({ file }) => file !== "index.ts");
  const indexes = [...overlay].reverse().map((folder) => join(folder, "index.ts"));
  const libFolder = join(projectRoot, folders.lib);
  const source = {
    slug,
    files,
    indexes: [
      ...readOriginalIndex(slug),
      ...indexes.filter((path) => existsSync(path)).map((path) => readTextFile(path)),
    ],
    libraries: readdirSync(libFolder).filter((name) => existsSync(join(libFolder, name, "index.ts"))),
  };
  const readLayer: LayerReader = (layer, isSubstitute) =>
    (isSubstitute ? readSubstitute : readFiles)(getLayerOverlay(overlay, layer, isSubstitute));
  return replaceLayers(addLayers(source, readLayer), replacedLayers);
}

/** Reads the source files of a substitute, which are sealed in a handout. */
function readSubstitute(overlay: Overlay): SourceFile[] {
  const sealed = findFile(overlay, sealedSourcesFile);
  if (sealed === undefined) return readFiles(overlay);
  const texts: { [file: string]: string } = JSON.parse(unseal(sealed));
  return Object.entries(texts).map(([file, text]) => ({
    file,
    path: displayPath(join(sealed, "..", file)),
    text,
  }));
}

/** A learner's index.ts may be older than one of the chapter's parts, whose exports must still lead to its stub. */
function readOriginalIndex(slug: string): string[] {
  if (!existsSync(suitePath(projectRoot, slug, "stubs.json"))) return [];
  return [readPristineStubs(projectRoot, slug)["index.ts"] ?? ""];
}
