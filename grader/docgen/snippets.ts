import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { readProjectSource, UsageError } from "../course/chapters.ts";
import { chapterPath, projectRoot } from "../course/paths.ts";
import { Grader } from "../runner/grader.ts";
import { extractCode } from "./extract-code.ts";
import { type MarkdownFence, parseMarkdown } from "./markdown.ts";
import { ChapterMeasurements } from "./measurements.ts";
import { renderTraceSnippet, renderVerdictSnippet } from "./trace-snippets.ts";
import { renderTraceSvg } from "./trace-svg.ts";

/** A document whose quotations are made anew: what it should say, and where it says something else. */
export interface RegeneratedFile {
  /** "chapters/05-partitioning.md" */
  readonly path: string;
  readonly text: string;
  /** "chapters/05-partitioning.md:31 is not what lib/sim/node.ts#Node says": one sentence for each. */
  readonly differences: readonly string[];
  /** Quotations that cannot be made. */
  readonly errors: readonly string[];
}

/** The documents that may quote: the chapters, and what stands at the top. */
export function listDocuments(): string[] {
  const chapters = readdirSync(chapterPath(projectRoot))
    .filter((name) => name.endsWith(".md"))
    .sort()
    .map((name) => `chapters/${name}`);
  const top = ["README.md", "ARCHITECTURE.md", "CONTRIBUTING.md", "docs/instructors.md"];
  return [...top, ...chapters].filter((path) => existsSync(join(projectRoot, path)));
}

/** Makes the quotations of some documents anew. One grader serves all of their verdicts. */
export async function regenerateSnippets(
  paths: readonly string[] = listDocuments(),
): Promise<RegeneratedFile[]> {
  let grader: Promise<Grader> | undefined;
  const open = () => {
    grader ??= Grader.open({ root: projectRoot });
    return grader;
  };
  try {
    const requoted: RegeneratedFile[] = [];
    for (const path of paths) {
      const document = await updateSnippets(path, readFileSync(join(projectRoot, path), "utf8"), open);
      requoted.push(document, ...drawingsOf(document));
    }
    return requoted;
  } finally {
    await (await grader)?.close();
  }
}

export async function updateSnippets(
  path: string,
  text: string,
  open: () => Promise<Grader>,
): Promise<RegeneratedFile> {
  const lines: (string | undefined)[] = text.split("\n");
  const differences: string[] = [];
  const faults: string[] = [];
  const figures = new ChapterMeasurements(path);
  for (const fence of parseMarkdown(text).fences) {
    const origin = originOf(fence, figures);
    if (origin === undefined) continue;
    try {
      const quoted = (await origin.make(open)).trimEnd();
      if (quoted === fence.text.trimEnd()) continue;
      differences.push(`${path}:${fence.line} is not what ${origin.name} says now`);
      const block = quoted.split("\n").map((line) => (fence.indent + line).trimEnd());
      lines.fill(undefined, fence.from, fence.to);
      lines[fence.from - 1] += `\n${block.join("\n")}`;
    } catch (error) {
      faults.push(`${path}:${fence.line} cannot be quoted: ${(error as Error).message}`);
    }
  }
  faults.push(...(await figures.unused()));
  return { path, text: lines.filter((line) => line !== undefined).join("\n"), differences, errors: faults };
}

/** A picture that stands right above a run is a drawing of that run. */
function drawingsOf({ path, text }: RegeneratedFile): RegeneratedFile[] {
  const lines = text.split("\n");
  return parseMarkdown(text).fences.flatMap((fence) => {
    const [, image] = /^!\[.+\]\((images\/[\w-]+\.svg)\)$/.exec(lines[fence.line - 3] ?? "") ?? [];
    if (!fence.attributes.has("trace") || !image) return [];
    const place = join(dirname(path), image);
    const drawing = renderTraceSvg(fence.text);
    const isSame =
      existsSync(join(projectRoot, place)) && readFileSync(join(projectRoot, place), "utf8") === drawing;
    const differences = isSame ? [] : [`${place} is not a drawing of the run at ${path}:${fence.line}`];
    return [{ path: place, text: drawing, differences, errors: [] }];
  });
}

interface Origin {
  readonly name: string;
  make(open: () => Promise<Grader>): Promise<string>;
}

function originOf(fence: MarkdownFence, figures: ChapterMeasurements): Origin | undefined {
  const { attributes: words } = fence;
  const [quote, trace, verdict] = [words.get("quote"), words.get("trace"), words.get("verdict")];
  const figure = words.get("figure");
  if (quote !== undefined) return { name: quote, make: async () => readQuote(quote) };
  if (trace !== undefined) return { name: `trace ${trace}`, make: () => renderTraceSnippet(fence) };
  if (verdict !== undefined) {
    return {
      name: `verdict ${words.get("part") ?? verdict}`,
      make: (open) => renderVerdictSnippet(fence, open),
    };
  }
  if (figure !== undefined) return { name: `figure ${figure}`, make: () => figures.quote(figure) };
  return undefined;
}

/** A chapter may show what a learner has before them anyway. */
function readQuote(origin: string): string {
  const [path = "", name] = origin.split("#");
  if (!/^(lib|exercises)\//.test(path) || path.includes("..")) {
    throw new UsageError(`${path} is neither in lib/ nor in exercises/: solutions and suites are not shown`);
  }
  if (!existsSync(join(projectRoot, path))) throw new UsageError(`there is no ${path}`);
  if (name === undefined) throw new UsageError(`say what of ${path}: quote=${path}#NAME`);
  return extractCode(readProjectSource(path), name);
}
