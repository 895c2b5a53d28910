import { createHash } from "node:crypto";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { packArchive } from "../../course/book-archive.ts";
import { listChapters, readPristineStubs } from "../../course/chapters.ts";
import { projectRoot, statePath } from "../../course/paths.ts";
import { writeFileAtomic } from "../../report/json.ts";
import type { HandoutOptions } from "./build.ts";
import { listFiles } from "./leak-scan.ts";
import { removeDeadLinks } from "./strip-text.ts";

/**
 * The book of a handout, packed. It is built from a course that has only the handout's chapters, because pages, search and figures follow
 * from the chapters that are there. That takes half a minute, so the last book is kept for as long as its sources stay the same. Without
 * suites there is no book, because its figures and its editor run them.
 */
export async function buildBookArchive(
  root: string,
  { chapters, suites }: HandoutOptions,
): Promise<Buffer | undefined> {
  if (suites === "none") return undefined;
  const sources = sourcesOf(root, chapters);
  const hash = createHash("sha256");
  for (const [path, content] of sources) hash.update(path).update("\0").update(content).update("\0");
  const kept = statePath(projectRoot, "packed", hash.digest("hex").slice(0, 16));
  if (existsSync(kept)) return readFileSync(kept);
  mkdirSync(dirname(kept), { recursive: true });
  const course = mkdtempSync(statePath(projectRoot, "course-"));
  try {
    for (const [path, content] of sources) {
      mkdirSync(dirname(join(course, path)), { recursive: true });
      writeFileSync(join(course, path), content);
    }
    symlinkSync(join(projectRoot, "node_modules"), join(course, "node_modules"), "junction");
    const { build } = await import("vite");
    await build({
      configFile: join(course, "grader/web/vite.config.ts"),
      configLoader: "native",
      logLevel: "warn",
    });
    const packed = packArchive(statePath(course, "book"));
    for (const old of readdirSync(dirname(kept))) rmSync(join(dirname(kept), old), { force: true });
    writeFileAtomic(kept, packed);
    return packed;
  } finally {
    rmSync(course, { recursive: true, force: true });
  }
}

/** The course as it would be if it had only these chapters. */
function sourcesOf(root: string, chapters: readonly string[]): Map<string, string | Buffer> {
  const others = listChapters(root).filter((slug) => !chapters.includes(slug));
  const folders = ["chapters", "lib", "grader", "solutions"].flatMap((folder) => listFiles(root, folder));
  const sources = new Map<string, string | Buffer>();
  for (const path of ["package.json", "tsconfig.json", "README.md", ...folders]) {
    if (path.endsWith(".test.ts") && !/^grader\/\d/.test(path)) continue;
    if (!others.some((slug) => path.includes(slug))) sources.set(path, readFileSync(join(root, path)));
  }
  for (const slug of chapters)
    for (const [name, text] of Object.entries(readPristineStubs(root, slug)))
      sources.set(`exercises/${slug}/${name}`, text);
  for (const [path, text] of sources)
    if (/^chapters\/[\w-]+\.md$/.test(path)) sources.set(path, removeDeadLinks(path, String(text), sources));
  return sources;
}
