/* Reads the hints of each target from a chapter's `hints.md`. */
import type { TargetHints } from "./rubric.ts";

/** Matches a target's section, from a heading such as "## 12.3 target 2" up to the next heading. */
export const targetSectionPattern = /^## (\S+) target (\d+)$((?:\n(?!## ).*)*)/gm;

/**
 * Returns each part's hints by the number of the target. A section has a paragraph with the idea, one with the trap, and
 * then the recipe.
 *
 * @throws Error with the file and line, if the part is unknown or a hint is missing.
 */
export function parseTargetHints(
  markdown: string,
  path: string,
  partIds: readonly string[],
): Map<string, { [target: number]: TargetHints }> {
  const parts = new Map<string, { [target: number]: TargetHints }>();
  const source = markdown.replaceAll("\r\n", "\n");
  for (const { 1: part = "", 2: digits, 3: body = "", index } of source.matchAll(targetSectionPattern)) {
    const paragraphs = body.trim().split(/\n\n+/);
    const [idea = "", trap = "", ...recipe] = paragraphs.map((text) => text.replaceAll("\n", " "));
    if (!partIds.includes(part) || recipe.length === 0)
      throw new Error(
        `${path}:${source.slice(0, index).split("\n").length}: ` +
          "a target needs a part of this chapter, and paragraphs with the idea, the trap and the recipe.",
      );
    parts.set(part, { ...parts.get(part), [Number(digits)]: { idea, trap, recipe: recipe.join("\n\n") } });
  }
  return parts;
}
