import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Rubric } from "../course/rubric.ts";
import { maxTraceWidth } from "../replay/trace-text.ts";
import { type MarkdownDocument, parseMarkdown, slugifyHeading } from "./markdown.ts";

/** What is wrong with a chapter's text, seen from its rubric: "a.md:12 …", one sentence for each. */
export function lintChapterStructure(path: string, text: string, rubric: Rubric): string[] {
  const document = parseMarkdown(text);
  return [
    ...aboutTitle(document, rubric),
    ...aboutSections(document, rubric),
    ...aboutInvariants(document, rubric),
    ...aboutLength(document),
  ].map((sentence) => `${path}${sentence}`);
}

function aboutTitle({ headings }: MarkdownDocument, { chapter, title }: Rubric): string[] {
  const titles = headings.filter(({ level }) => level === 1);
  const wanted = `${chapter.slice(0, 2)} ${title}`;
  if (titles.length !== 1) return [`: a chapter has one title, and this one has ${titles.length}`];
  const [first] = titles;
  return first?.text === wanted
    ? []
    : [`:${first?.line} has the title "${first?.text}": it should be "${wanted}"`];
}

/** One section a part, in order, that begins with what a learner must know before the first line. */
function aboutSections({ headings }: MarkdownDocument, { chapter, parts }: Rubric): string[] {
  const sections = headings.filter(({ level, text }) => level === 2 && /^\d\d\.\d/.test(text));
  const wanted = parts.map(({ part, title }) => `${part} ${title}`);
  const found = sections.map(({ text }) => text);
  if (found.join("\n") !== wanted.join("\n")) {
    return [`: its sections are ${list(found)}, and the parts of the rubric are ${list(wanted)}`];
  }
  return parts.flatMap(({ file, points, stretch }, i) => {
    const section = sections[i];
    const opening = section?.blocks.slice(0, 2).join(" ") ?? "";
    const needed = [`exercises/${chapter}/${file}`, `${points} points`, ...(stretch ? ["stretch"] : [])];
    return needed
      .filter((words) => !opening.includes(words))
      .map(
        (words) =>
          `:${section?.line} begins without "${words}": say it in the first two paragraphs of the section`,
      );
  });
}

/** The invariants are a numbered list under a heading of that name, and the suites name no others. */
function aboutInvariants({ headings }: MarkdownDocument, { parts }: Rubric): string[] {
  const heading = headings.find(({ text }) => /invariants$/i.test(text));
  if (!heading) return [': has no heading "Invariants"'];
  const numbers = (text: string) =>
    [...text.matchAll(/invariants? (\d+)/g)].map(([, number]) => Number(number));
  const named = parts.flatMap(({ tests, hints }) => [...tests, ...hints].flatMap(numbers));
  const most = Math.max(0, ...named);
  return heading.numberedCount >= most
    ? []
    : [
        `:${heading.line} lists ${heading.numberedCount} invariants, and the rubric speaks of invariant ${most}`,
      ];
}

function aboutLength({ wordCount }: MarkdownDocument): string[] {
  if (wordCount < 1500) return [`: has ${wordCount} words, and a chapter has 1,500 at least`];
  return wordCount > 7000 ? [`: has ${wordCount} words, and a chapter has 7,000 at most`] : [];
}

/** What keeps a chapter's page from being read: lines that run off it, and terms that lead to no entry of the glossary. */
export function lintChapterLayout(path: string, text: string): string[] {
  const { fences, paragraphs } = parseMarkdown(text);
  // What a terminal shows in a verdict may be as wide as the terminal.
  const wide = fences
    .filter(({ attributes: words }) => !words.has("verdict"))
    .flatMap((fence) =>
      fence.text
        .split("\n")
        .flatMap((row, i) =>
          row.length > maxTraceWidth ? [`${fence.line + 1 + i} is wider than ${maxTraceWidth} columns`] : [],
        ),
    );
  // A single letter in bold is no term: **W** replicas.
  const terms = paragraphs.flatMap(({ terms, line }) =>
    terms
      .filter(({ text, href }) => text.length > 1 && !/(^|glossary\.md)#/.test(href ?? ""))
      .map(
        ({ text }) =>
          `${line} has "${text}" in bold: link the term to its entry in the glossary, as in [**quorum**](glossary.md#quorum)`,
      ),
  );
  return [...wide, ...terms].map((sentence) => `${path}:${sentence}`);
}

/** Links to files that are not there, or to headings that they do not have. */
export function findBrokenLinks(root: string, path: string, text: string): string[] {
  const anchorsOf = (file: string) => {
    const target = file === path ? text : readFileSync(join(root, file), "utf8");
    return parseMarkdown(target).headings.map((heading) => slugifyHeading(heading.text));
  };
  return parseMarkdown(text).links.flatMap(({ href, line }) => {
    if (/^[a-z]+:/.test(href)) return [];
    const [target = "", anchor] = decodeURI(href).split("#");
    const file = target === "" ? path : join(dirname(path), target);
    if (file !== path && !existsSync(join(root, file)))
      return [`${path}:${line} links to ${href}, and there is no ${file}`];
    if (anchor === undefined || !file.endsWith(".md") || anchorsOf(file).includes(anchor)) return [];
    return [`${path}:${line} links to ${href}, and ${file} has no such heading`];
  });
}

function list(items: readonly string[]): string {
  return items.length === 0 ? "none" : items.map((item) => `"${item}"`).join(", ");
}
