import { existsSync, readFileSync } from "node:fs";
import type { MarkdownIt, Token } from "markdown-it";
import { chapterPath, projectRoot } from "#engine/course/paths.ts";
import type { CourseChapter } from "./course.ts";
import { RawHtml } from "./html.ts";
import { createBlock, createHtml, getNotes } from "./tokens.ts";

/**
 * Replaces each paragraph that shows a diagram of grader/book/diagrams with the layouts in the diagram's file. Unlike
 * an image, inline SVG follows the book's theme switch and uses its fonts.
 */
export function inlineDiagrams(md: MarkdownIt): void {
  md.core.ruler.push("diagrams", ({ tokens }) => {
    for (const [i, { children }] of tokens.entries()) {
      const image = children?.length === 1 ? children[0] : undefined;
      if (image?.type !== "image") continue;
      const path = chapterPath(projectRoot, String(image.attrGet("src")));
      if (!path.endsWith(".svg") || !existsSync(path)) continue;
      const layouts = readFileSync(path, "utf8").match(/<svg class="drawing diagram .*?<\/svg>/gs);
      if (!layouts) continue;
      // Screen readers don't look inside an image, so a diagram with links has to be a group.
      const isMap = layouts[0].includes("<a data-target=");
      const labeled = `<svg role="${isMap ? "group" : "img"}" aria-label="${md.utils.escapeHtml(image.content)}"`;
      const svgs = layouts.map(
        (svg) => labeled + svg.slice("<svg".length).replace(/ style="display:none"|\n/g, ""),
      );
      const figure = createBlock(
        <figure class={isMap ? "static-diagram database-map" : "static-diagram"}>
          <RawHtml html={svgs.join("")} />
        </figure>,
        isMap ? { figure: "database-map" } : {},
      );
      tokens.splice(i - 1, 3, figure);
    }
  });
}

/** Links the map of the database to its chapters and parts, except for those that a handout leaves out. */
export function linkDatabaseMap(tokens: readonly Token[], course: readonly CourseChapter[]): Token[] {
  return tokens.map((token) =>
    getNotes(token).figure === "database-map" ? createHtml(linkTargets(token.content, course)) : token,
  );
}

function linkTargets(svg: string, course: readonly CourseChapter[]): string {
  return svg.replace(/<a data-target="([\d.]+)"/g, (tag, target: string) => {
    const chapter = course.find(({ name }) => name.startsWith(`${target.slice(0, 2)}-`));
    if (!chapter) return tag;
    const part = chapter.parts.find(({ part }) => part === target);
    return `${tag} href="./${chapter.name}.html${part ? `#${part.anchor}` : ""}"`;
  });
}
