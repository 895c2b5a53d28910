import { readFileSync } from "node:fs";
import { join } from "node:path";
import { isFolder } from "../../compiler/overlay.ts";
import { bookArchiveFile } from "../../course/book-archive.ts";
import {
  handoutManifestFile,
  listChapters,
  readPristineStubs,
  type SuiteMode,
  UsageError,
} from "../../course/chapters.ts";
import { listCommands } from "../../course/commands.mjs";
import { solutionPath } from "../../course/paths.ts";
import { collectGraderFiles } from "./grader-files.ts";
import { assertNoLeaks, collectSecretLines, listFiles, revealsSolution } from "./leak-scan.ts";
import { formatManifest } from "./manifest.ts";
import { pruneLockFile, prunePackageJson } from "./package-json.ts";
import { renderReadme } from "./readme.ts";
import { sealSuites } from "./seal.ts";
import { removeDeadLinks, splitSecretImports, stripChapter } from "./strip-text.ts";

/** Files by their paths: "lib/sim/index.ts". */
export type FileTree = ReadonlyMap<string, Buffer>;

export interface HandoutOptions {
  /** "05-partitioning" */
  readonly chapters: readonly string[];
  readonly suites: SuiteMode;
}

/**
 * What a learner gets. It is gathered from what belongs there, so that nothing else can come along, and refused if it shows a line
 * of a solution, an answer or a closed suite all the same. `book` is what `bookOf` packs.
 */
export async function buildHandout(root: string, options: HandoutOptions, book?: Buffer): Promise<FileTree> {
  if (!isFolder(solutionPath(root)))
    throw new UsageError("A handout is made in a clone of the whole workbook, and this is a handout itself.");
  const secrets = collectSecretLines(root, options.suites);
  const files = new Map<string, string | Buffer>([
    ...common(root),
    ...(await chapterFiles(root, options, book !== undefined)),
    ["README.md", renderReadme(root, options)],
  ]);
  if (book) files.set(bookArchiveFile, book);
  // Without suites, there is nothing that a workflow could tell a learner.
  if (options.suites !== "none")
    files.set(
      ".github/workflows/grade.yml",
      readFileSync(join(root, "grader/classroom/grading/platforms/learner.yml")),
    );
  const tree = new Map<string, Buffer>();
  for (const [path, content] of [...files].sort(([a], [b]) => (a < b ? -1 : 1))) {
    if (path.endsWith(".md")) tree.set(path, Buffer.from(removeDeadLinks(path, String(content), files)));
    else if (path.endsWith(".ts")) tree.set(path, Buffer.from(splitSecretImports(String(content), secrets)));
    else tree.set(path, Buffer.from(content));
  }
  assertNoLeaks(tree, secrets);
  return tree.set(handoutManifestFile, Buffer.from(formatManifest(options, tree)));
}

/** What does not depend on the chapters. */
function common(root: string): Map<string, string | Buffer> {
  const { paths, packages } = collectGraderFiles(root);
  const read = (path: string) => readFileSync(join(root, path), "utf8");
  const files = new Map<string, string | Buffer>();
  for (const path of ["LICENSE", ".devcontainer/devcontainer.json", ".gitattributes", ".gitignore", ".npmrc"])
    files.set(path, read(path));
  // Every chapter links to the texts without a number: the glossary, and how a node works.
  for (const path of listFiles(root, "chapters"))
    if (/^chapters\/[a-z-]+\.md$/.test(path)) files.set(path, read(path));
  for (const path of listFiles(root, "lib")) if (!path.endsWith(".test.ts")) files.set(path, read(path));
  for (const path of paths) files.set(path, read(path));
  // A command that needs a clone keeps its script, so that it can explain why it is unavailable.
  const scripts = listCommands(({ audience }) => audience === "learner");
  const manifest = prunePackageJson(read("package.json"), scripts, packages);
  files.set("package.json", json(manifest));
  files.set("package-lock.json", json(pruneLockFile(read("package-lock.json"), manifest)));
  const { include, ...tsconfig } = JSON.parse(read("tsconfig.json")) as { include: string[] };
  files.set("tsconfig.json", json({ ...tsconfig, include: include.filter((name) => name !== "solutions") }));
  return files;
}

/** The texts, the stubs as stubs.json has them, whatever has become of exercises/, and the suites as they were asked for. */
async function chapterFiles(
  root: string,
  { chapters, suites }: HandoutOptions,
  hasBook: boolean,
): Promise<Map<string, string | Buffer>> {
  const files = new Map<string, string | Buffer>();
  const read = (path: string) => readFileSync(join(root, path), "utf8");
  for (const slug of chapters) {
    files.set(`chapters/${slug}.md`, stripChapter(read(`chapters/${slug}.md`), hasBook));
    for (const path of listFiles(root, "chapters/images"))
      if (path.startsWith(`chapters/images/${slug}`)) files.set(path, readFileSync(join(root, path)));
    files.set(`grader/suites/${slug}/stubs.json`, read(`grader/suites/${slug}/stubs.json`));
    for (const [name, text] of Object.entries(readPristineStubs(root, slug)))
      files.set(`exercises/${slug}/${name}`, text);
    if (suites === "open") {
      // Claims are for clones, and the questions come with the book.
      const isWanted = (path: string) =>
        !revealsSolution(path) && !/^grader\/[^/]+\/(properties\.ts|questions\.json)$/.test(path);
      for (const path of listFiles(root, `grader/suites/${slug}`).filter(isWanted))
        files.set(path, readFileSync(join(root, path)));
    }
    if (suites === "sealed") {
      for (const [name, text] of await sealSuites(root, slug))
        files.set(`grader/suites/${slug}/${name}`, text);
    }
  }
  return files;
}

/** The chapters that `--chapters 01,05` names; all that there are without it. */
export function selectChapters(root: string, asked: string | undefined): string[] {
  const there = listChapters(root);
  if (asked === undefined) return there;
  const numbers = asked.split(",").map((number) => number.trim().padStart(2, "0"));
  for (const number of numbers) {
    if (!there.some((slug) => slug.slice(0, 2) === number))
      throw new UsageError(
        `--chapters ${asked}: there is no chapter "${number}"; there are ${there.join(", ")}.`,
      );
  }
  return there.filter((slug) => numbers.includes(slug.slice(0, 2)));
}

function json(value: unknown): string {
  return `${JSON.stringify(value, null, 2)}\n`;
}
