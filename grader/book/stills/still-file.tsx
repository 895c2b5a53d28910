/*
 * A still is an SVG picture for GitHub and VS Code, which carries the HTML that it was drawn from. The book shows that
 * HTML instead of the picture, because it reflows as the live figure does, and so the page doesn't jump.
 */

import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { brotliCompressSync, brotliDecompressSync } from "node:zlib";
import type { VNode } from "preact";
import { stillsFolder } from "#engine/course/live-figures.ts";
import { chapterPath, folders, suiteFolders, suitePath } from "#engine/course/paths.ts";
import { writeFileAtomic } from "#support/files.ts";
import { RawHtml } from "../pages/html.ts";

/** Returns the path of the still of a figure, such as "12/partition" in the chapter "12-raft". */
export function getStillPath(root: string, slug: string, figure: string): string {
  return chapterPath(root, `${stillsFolder}/${slug}.${figure.slice("NN/".length)}.svg`);
}

/** Returns the paths of the files in the folder of stills. */
export function listStills(root: string): string[] {
  const folder = chapterPath(root, stillsFolder);
  const names = existsSync(folder) ? readdirSync(folder) : [];
  return names.filter((name) => name.endsWith(".svg")).map((name) => join(folder, name));
}

/**
 * Saves a picture with its frames, which are the HTML of the figure's first frame at each width of frame.css. They are
 * compressed, because together they would take 4 MB. Returns false, and writes nothing, if the file has both already.
 */
export function writeStill(path: string, svg: string, frames: string): boolean {
  const picture = svg.replace(/<\/svg>$/, "<metadata>");
  // Another version of Node may compress the same frames to other bytes.
  if (readStillFrames(path) === frames && readFileSync(path, "utf8").startsWith(picture)) return false;
  writeFileAtomic(path, `${picture}${brotliCompressSync(frames).toString("base64")}</metadata>\n</svg>\n`);
  return true;
}

/** Returns the frames of a still, or undefined if the file is missing or has none. */
export function readStillFrames(path: string): string | undefined {
  const text = existsSync(path) ? readFileSync(path, "utf8") : "";
  const [, packed] = /<metadata>(\S+)<\/metadata>\s<\/svg>/.exec(text) ?? [];
  return packed && String(brotliDecompressSync(Buffer.from(packed, "base64")));
}

/** Returns the path of the file of hashes. They are kept apart from the stills, since most edits to a style change no picture. */
function getStyleHashesPath(root: string): string {
  return chapterPath(root, `${stillsFolder}/style-hashes.tsv`);
}

/** Maps the file name of each still to a hash of the CSS rules and the code with which it was last drawn. */
export function readStyleHashes(root: string): Map<string, string> {
  const path = getStyleHashesPath(root);
  const rows = (existsSync(path) ? readFileSync(path, "utf8") : "").matchAll(/^(\S+)\t(\w+)/gm);
  return new Map([...rows].map(([, name = "", hash = ""]) => [name, hash]));
}

/** Records the hash of a still, or removes it if `hash` is undefined. */
export function writeStyleHash(root: string, name: string, hash: string | undefined): void {
  const hashes = readStyleHashes(root);
  if (hash === undefined) hashes.delete(name);
  else hashes.set(name, hash);
  const rows = [...hashes].map((row) => `${row.join("\t")}\n`);
  writeFileAtomic(getStyleHashesPath(root), rows.sort().join(""));
}

/** Returns the rules that otherwise arrive with a chapter's scripts. frame.css is part of every page already. */
export function readFigureStyles(root: string, slug: string): string {
  return [join(root, folders.book, "figures"), suitePath(root, slug, suiteFolders.figures)]
    .filter((folder) => existsSync(folder))
    .flatMap((folder) =>
      readdirSync(folder, { recursive: true, encoding: "utf8" })
        .filter((name) => name.endsWith(".css") && name !== "frame.css")
        .sort()
        .map((name) => readFileSync(join(folder, name), "utf8")),
    )
    .join("")
    .replace(/\/\*.*?\*\/|\n\s*/gs, " ");
}

/**
 * Returns a figure's first frame, which goes into its placeholder in a page. A figure that has no still yet keeps its
 * caption until it has loaded, so that its author can try it out first.
 */
export function renderStill(root: string, slug: string, figure: string): VNode | undefined {
  const still = readStillFrames(getStillPath(root, slug, figure));
  if (!still) return undefined;
  return (
    <div class="figure-still" aria-hidden="true" inert>
      <style dangerouslySetInnerHTML={{ __html: readFigureStyles(root, slug) }} />
      <RawHtml html={still} />
    </div>
  );
}
