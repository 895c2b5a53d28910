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
import { RawHtml } from "../pages/html.ts";

/** What a still's picture was drawn from. Neither field depends on a browser or on fonts. */
export interface StillSource {
  /** The HTML of the figure's first frame, at each width of frame.css. */
  readonly frames: string;
  /** A hash of the CSS rules that the frames use, and of the code that draws the picture. */
  readonly styleHash: string;
}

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

/** Adds its source to a picture. The frames are compressed, because together they would take 4 MB. */
export function formatStill(svg: string, { frames, styleHash }: StillSource): string {
  const packed = brotliCompressSync(frames).toString("base64");
  return svg.replace(/<\/svg>$/, `<metadata>${styleHash} ${packed}</metadata>\n</svg>\n`);
}

/** Returns the source of a still, or undefined if the file is missing or has none. */
export function readStillSource(path: string): StillSource | undefined {
  const text = existsSync(path) ? readFileSync(path, "utf8") : "";
  const [, styleHash, packed] = /<metadata>(\w+) (\S+)<\/metadata>\s<\/svg>/.exec(text) ?? [];
  if (!styleHash || !packed) return undefined;
  return { styleHash, frames: String(brotliDecompressSync(Buffer.from(packed, "base64"))) };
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
  const still = readStillSource(getStillPath(root, slug, figure));
  if (!still) return undefined;
  return (
    <div class="figure-still" aria-hidden="true" inert>
      <style dangerouslySetInnerHTML={{ __html: readFigureStyles(root, slug) }} />
      <RawHtml html={still.frames} />
    </div>
  );
}
