import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { packArchive, readArchive } from "#engine/course/book-archive.ts";
import { listChapters, listSubstituteFolders, readPristineStubs } from "#engine/course/chapters.ts";
import { listFiles } from "#engine/course/list-files.ts";
import { folders, isSuiteTest, projectRoot, statePath } from "#engine/course/paths.ts";
import { formatAssignedParts } from "./build.ts";
import { assertNoLeaksInBook, collectSecretLines, isSolutionNote, type SecretLines } from "./leak-scan.ts";
import { listOmittedLayers, readOmittedProtocols } from "./omitted-layers.ts";
import type { HandoutOptions } from "./options.ts";
import { withScratchFolder } from "./scratch-folder.ts";
import { removeDeadLinks, stripSpeakerNotes } from "./strip-text.ts";

/**
 * Builds a handout's book and packs it into one file. Returns undefined for `--suites none`, because the book's
 * figures and editor run the suites.
 *
 * The site is built from a temporary copy of the course that has only the selected chapters, so that its navigation
 * and search index mention no others. It shares this checkout's cache, and prints its progress to stderr.
 */
export async function buildBookArchive(
  root: string,
  options: HandoutOptions,
  secrets?: SecretLines,
): Promise<Buffer | undefined> {
  if (options.suites === "none") return undefined;
  const sources = [...collectSources(root, options.chapters), ...formatAssignedParts(options)];
  return await withScratchFolder(projectRoot, async (course) => {
    for (const [path, content] of sources) {
      mkdirSync(dirname(join(course, path)), { recursive: true });
      writeFileSync(join(course, path), content);
    }
    symlinkSync(join(projectRoot, "node_modules"), join(course, "node_modules"), "junction");
    // The copy may be of another commit, so it is built by its own code.
    const { writeBook }: typeof import("#book/site/write-book.ts") = await import(
      /* @vite-ignore */ pathToFileURL(join(course, folders.book, "site/write-book.ts")).href
    );
    await writeBook(course, { cacheRoot: projectRoot, onProgress: console.error });
    console.error("Packing the book, and scanning it for leaks");
    const archive = packArchive(statePath(course, "book"));
    assertNoLeaksInBook(readArchive(archive), secrets ?? collectSecretLines(root, "open"));
    return archive;
  });
}

/** Returns the course's source files without the unselected chapters, and with pristine stubs in exercises/. */
function collectSources(root: string, chapters: readonly string[]): Map<string, string | Buffer> {
  const omitted = listChapters(root).filter((slug) => !chapters.includes(slug));
  const isOmitted = (text: string) => omitted.some((slug) => text.includes(slug));
  const paths = [folders.chapters, folders.lib, folders.grader, folders.solutions].flatMap((folder) =>
    listFiles(root, folder),
  );
  // Figures are computed with the solutions of a chapter's layers.
  const keptFolders = [
    ...listSubstituteFolders(root),
    ...listOmittedLayers(chapters).map((slug) => `${folders.solutions}/${slug}`),
  ];
  const sources = new Map<string, string | Buffer>(readOmittedProtocols(root, chapters));
  for (const path of ["package.json", "package-lock.json", "tsconfig.json", "README.md", ...paths]) {
    if (path.endsWith(".test.ts") && !isSuiteTest(path)) continue;
    // The leak scan could miss the notes once they are rendered, so the build never gets them.
    if (isSolutionNote(path)) continue;
    const isNeeded = keptFolders.some((folder) => path.startsWith(`${folder}/`)) || !isOmitted(path);
    if (isNeeded) sources.set(path, readFileSync(join(root, path)));
  }
  for (const slug of chapters)
    for (const [name, text] of Object.entries(readPristineStubs(root, slug)))
      sources.set(`${folders.exercises}/${slug}/${name}`, text);
  for (const [path, text] of sources)
    if (/^chapters\/[\w-]+\.md$/.test(path)) sources.set(path, removeDeadLinks(path, String(text), sources));
    else if (/^chapters\/lectures\/.*\.md$/.test(path)) sources.set(path, stripSpeakerNotes(String(text)));
  return sources;
}
