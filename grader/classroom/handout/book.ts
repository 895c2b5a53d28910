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
import { folders, projectRoot, statePath } from "../../course/paths.ts";
import { writeFileAtomic } from "../../report/json.ts";
import type { HandoutOptions } from "./build.ts";
import { isSolutionNote, listFiles } from "./leak-scan.ts";
import { listOmittedLayers, readOmittedProtocols } from "./omitted-layers.ts";
import { removeDeadLinks } from "./strip-text.ts";

/**
 * Builds a handout's book and packs it into one file. Returns undefined for `--suites none`, because the book's
 * figures and editor run the suites.
 *
 * The site is built from a temporary copy of the course that has only the selected chapters, so that its navigation
 * and search index mention no others. The build takes about 30 s, so the latest result is cached by a hash of its
 * sources.
 */
export async function buildBookArchive(
  root: string,
  { chapters, suites }: HandoutOptions,
): Promise<Buffer | undefined> {
  if (suites === "none") return undefined;
  const sources = collectSources(root, chapters);
  const hash = createHash("sha256");
  for (const [path, content] of sources) hash.update(path).update("\0").update(content).update("\0");
  const cachePath = statePath(projectRoot, "packed", hash.digest("hex").slice(0, 16));
  if (existsSync(cachePath)) return readFileSync(cachePath);
  mkdirSync(dirname(cachePath), { recursive: true });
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
    const archive = packArchive(statePath(course, "book"));
    for (const old of readdirSync(dirname(cachePath))) rmSync(join(dirname(cachePath), old), { force: true });
    writeFileAtomic(cachePath, archive);
    return archive;
  } finally {
    rmSync(course, { recursive: true, force: true });
  }
}

/** Returns the course's source files without the unselected chapters, and with pristine stubs in exercises/. */
function collectSources(root: string, chapters: readonly string[]): Map<string, string | Buffer> {
  const omitted = listChapters(root).filter((slug) => !chapters.includes(slug));
  const isOmitted = (text: string) => omitted.some((slug) => text.includes(slug));
  const paths = [folders.chapters, folders.lib, folders.grader, folders.solutions].flatMap((folder) =>
    listFiles(root, folder),
  );
  // One chapter's scene may build on another's, and figures are computed with the solutions of a chapter's layers.
  const keptFolders = [
    "grader/stage/scenes",
    folders.substitutes,
    ...listOmittedLayers(chapters).map((slug) => `${folders.solutions}/${slug}`),
  ];
  const sources = new Map<string, string | Buffer>(readOmittedProtocols(root, chapters));
  for (const path of ["package.json", "tsconfig.json", "README.md", ...paths]) {
    if (path.endsWith(".test.ts") && !path.startsWith(`${folders.suites}/`)) continue;
    // The leak scan can't see inside the packed book, so its build never gets the notes.
    if (isSolutionNote(path)) continue;
    const isNeeded = keptFolders.some((folder) => path.startsWith(`${folder}/`)) || !isOmitted(path);
    if (isNeeded) sources.set(path, readFileSync(join(root, path)));
  }
  // The book bundles every scene that this table lists, one per line.
  const sceneTable = "grader/stage/find-scene.ts";
  const tableLines = String(sources.get(sceneTable)).split("\n");
  sources.set(sceneTable, tableLines.filter((line) => !isOmitted(line)).join("\n"));
  for (const slug of chapters)
    for (const [name, text] of Object.entries(readPristineStubs(root, slug)))
      sources.set(`${folders.exercises}/${slug}/${name}`, text);
  for (const [path, text] of sources)
    if (/^chapters\/[\w-]+\.md$/.test(path)) sources.set(path, removeDeadLinks(path, String(text), sources));
  return sources;
}
