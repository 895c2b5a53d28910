/* Decides whose code each layer of a submission runs. It neither parses nor does I/O, so untrusted text needs no sandbox here. */
import { type ChapterLayer, getFileLayer, listLayers } from "../course/layers.ts";
import type { CompiledSubmission, SourceFile, SubmissionSource } from "./compile-files.ts";

/** The code that a submission runs as one of its layers. */
export interface LayerChoice {
  /** The layer's slug, such as "12-raft". */
  readonly chapter: string;
  readonly isSubstitute: boolean;
  /** The parts that the layer needs and in which the learner still has a `todo`. If the chapter is absent, all of them. */
  readonly unfinishedParts: readonly string[];
}

/** Reads the learner's version of a layer, or its substitute. The files include index.ts. */
export type LayerReader = (slug: string, isSubstitute: boolean) => readonly SourceFile[];

/**
 * Adds the files of a chapter's layers to its source. A layer that has a substitute is replaced if it is unfinished, or
 * if its slug is `replaced`.
 */
export function addLayers(source: SubmissionSource, read: LayerReader, replaced?: string): SubmissionSource {
  const files = [...source.files];
  const layers = listLayers(source.slug).map((layer): LayerChoice => {
    const own = read(layer.slug, false);
    const unfinishedParts = listUnfinishedParts(layer, own);
    const isSubstitute =
      layer.substituteExports !== undefined && (unfinishedParts.length > 0 || layer.slug === replaced);
    for (const file of isSubstitute ? read(layer.slug, true) : own)
      files.push({ ...file, file: `${layer.slug}/${file.file}` });
    return { chapter: layer.slug, isSubstitute, unfinishedParts };
  });
  return layers.length === 0 ? source : { ...source, files, layers };
}

/**
 * Matches a comment, or captures a one-line string, in which a comment can't start. The closing delimiters are
 * optional, so that malformed text takes linear time too.
 */
const stringOrComment = /((["'`])(?:\\.|(?!\2).)*\2?)|\/\/.*|\/\*[\s\S]*?(?:\*\/|$)/g;

/** A `todo` doesn't count in a comment, or in a stub that a learner with a design of their own no longer imports. */
export function listUnfinishedParts(
  { parts }: Pick<ChapterLayer, "parts">,
  files: readonly SourceFile[],
): readonly string[] {
  const reached = new Set(["index.ts"]);
  const texts: string[] = [];
  for (const name of reached) {
    const text = files.find(({ file }) => file === name)?.text.replace(stringOrComment, "$1");
    if (text === undefined) continue;
    texts.push(text);
    for (const [, imported = ""] of text.matchAll(/["']\.\/([\w-]+\.ts)["']/g)) reached.add(imported);
  }
  if (texts.length === 0) return parts;
  const hasTodo = (part: string) => new RegExp(`\\btodo\\(["']${part}["']\\)`).test(texts.join("\n"));
  return parts.filter(hasTodo);
}

/** Returns whether a path is that of a file which the learner wrote. An error in a substitute is located at its caller. */
export function isLearnerPath({ files, layers = [] }: CompiledSubmission, path: string): boolean {
  const found = files.find((file) => file.path === path);
  return (
    found !== undefined &&
    !layers.some(({ chapter, isSubstitute }) => isSubstitute && chapter === getFileLayer(found.file))
  );
}
