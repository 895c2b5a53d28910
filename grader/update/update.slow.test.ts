import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { changeWorkbook } from "#engine/course/backups/workbook-lock.ts";
import { listChapters } from "#engine/course/chapters.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { formatManifest } from "#engine/course/releases/handout-manifest.ts";
import { formatStubFile } from "#engine/course/stub-file.ts";
import { readOutputSync, runProcessSync } from "#support/subprocess.ts";
import { createTestFolder, writeFiles } from "#support/test-folder.ts";
import { runCreate } from "./create.ts";
import { packedCopies, readFolder } from "./read-folder.ts";
import {
  type CourseTexts,
  chapterFolder,
  createRelease,
  createStub,
  inChapter,
  readText,
  solve,
  toTree,
} from "./test-course.ts";
import { prepareUpdate, updateWorkbook } from "./update.ts";

/** Each release rewords both stubs and the protocol, changes the library, and moves a file of the grader. */
function getRelease(n: number): CourseTexts {
  const stubs = {
    "a.ts": createStub("a", `Advice ${n}.`),
    "b.ts": createStub("b", `Advice ${n}.`),
    "protocol.ts": `// ${n}\n`,
  };
  return createRelease(stubs, {
    [`grader/folder-${n}/moved.ts`]: "// Moved.\n",
    "lib/kernel.ts": `// ${n}\n`,
    "README.md": "Read me.\n",
  });
}

const getWork = (n: number) =>
  inChapter({
    "a.ts": solve(createStub("a", `Advice ${n}.`)),
    "b.ts": solve(createStub("b", `Advice ${n}.`)),
  });
const ownFiles = {
  ...inChapter({ "mine.ts": "// A helper.\n", "mine.test.ts": "// A test.\n" }),
  "notes.md": "Notes.\n",
};
const courseEdits = {
  ...inChapter({ "protocol.ts": "// My protocol.\n" }),
  "lib/kernel.ts": "// Mine.\n",
  "grader/folder-1/moved.ts": "// Mine.\n",
};

function asHandout(files: CourseTexts): CourseTexts {
  return {
    ...files,
    "handout.json": formatManifest({ chapters: ["90-sums"], suites: "sealed" }, toTree(files)),
  };
}

function createFolder(files: CourseTexts = {}): string {
  const folder = createTestFolder();
  writeFiles(folder, files);
  return folder;
}

function git(folder: string, ...args: string[]): string {
  const identity = ["-c", "user.name=a", "-c", "user.email=a@b.example"];
  return readOutputSync("git", [...identity, ...args], {
    cwd: folder,
    stdio: "pipe",
  }).trimEnd();
}

function commit(folder: string): string {
  git(folder, "init", "--quiet");
  git(folder, "add", "--all");
  git(folder, "commit", "--quiet", "--message=A commit");
  return folder;
}

function publish(course: string, files: CourseTexts): void {
  git(course, "rm", "-r", "--quiet", ".");
  writeFiles(course, files);
  commit(course);
}

function clone(course: string): string {
  const folder = createFolder();
  git(folder, "clone", "--quiet", course, ".");
  return folder;
}

const now = new Date("2026-11-22T12:00:00Z");
const backup = ".workbook/backups/2026-11-22T12-00-00-000Z";
const update = async (root: string, source?: string, isDryRun = false) =>
  (await updateWorkbook(root, { source, isDryRun, now })).join("\n");
const readAll = (root: string) =>
  Object.fromEntries([...readFolder(root, () => true)].map(([path, text]) => [path, String(text)]));

describe.each([
  ["a clone", (files: CourseTexts) => files, true],
  ["a ZIP", (files: CourseTexts) => files, false],
  ["a handout", asHandout, false],
  ["a cloned handout", asHandout, true],
])("%s", (_, wrap, isClone) => {
  test("takes two releases without losing a line", async () => {
    const course = commit(createFolder(wrap(getRelease(1))));
    const root = isClone ? clone(course) : createFolder(wrap(getRelease(1)));
    const offer = (n: number) => {
      publish(course, wrap(getRelease(n)));
      return isClone ? undefined : createFolder(wrap(getRelease(n)));
    };
    writeFiles(root, { ...getWork(1), ...ownFiles, ...courseEdits });
    const before = readAll(root);
    const source = offer(2);
    expect(await update(root, source, true)).toContain("Merged the new stubs into 2 files");
    expect(readAll(root)).toEqual(before);
    expect(await update(root, source)).toMatch(/only in the backup:\n.*protocol\.ts/s);
    expect(readAll(root)).toEqual({ ...wrap(getRelease(2)), ...getWork(2), ...ownFiles });
    expect(existsSync(join(root, "grader/folder-1"))).toBe(false);
    expect(readAll(join(root, backup))).toMatchObject({ ...getWork(1), ...courseEdits });
    expect(await update(root, source)).toContain("Already up to date");

    const edits = {
      "README.md": "My README.\n",
      "grader/mine.ts": "// Mine.\n",
      ...inChapter({ "b.ts": solve(createStub("b", "My note.")) }),
    };
    writeFiles(root, edits);
    expect(await update(root, offer(3))).toMatch(
      /clash with your work.*\n.*b\.ts\nRead what changed in .*not-applied\.diff/,
    );
    expect(readAll(root)).toEqual({ ...wrap(getRelease(3)), ...getWork(3), ...ownFiles, ...edits });
    // A second backup at the same time must not overwrite the first.
    const second = backup.replace("000Z", "001Z");
    expect(readText(root, second, "not-applied.diff")).toContain("-   // Advice 2.\n+   // Advice 3.");
  });
});

describe("in git", () => {
  const a = `${chapterFolder}/a.ts`;
  const b = `${chapterFolder}/b.ts`;

  test("committed, staged and unstaged work stays that way, and the release joins the history", async () => {
    const course = commit(createFolder(getRelease(1)));
    const root = clone(course);
    writeFiles(root, { [a]: getWork(1)[a] as string });
    commit(root);
    writeFiles(root, { [b]: getWork(1)[b] as string, "lib/kernel.ts": "// Only staged.\n" });
    git(root, "add", "--all");
    writeFiles(root, { [b]: `${getWork(1)[b]}// Unstaged.\n`, "lib/kernel.ts": "// 1\n" });
    publish(course, getRelease(2));
    await update(root);
    expect(git(root, "status", "--porcelain")).toBe(`MM ${b}`);
    expect(`${git(root, "show", `HEAD:${a}`)}\n`).toBe(getWork(2)[a]);
    expect(`${git(root, "show", `:${b}`)}\n`).toBe(getWork(2)[b]);
    expect(readText(root, b)).toBe(`${getWork(2)[b]}// Unstaged.\n`);
    expect(readText(root, backup, "staged/lib/kernel.ts")).toBe("// Only staged.\n");
    expect(git(root, "rev-parse", "HEAD^2")).toBe(git(course, "rev-parse", "HEAD"));
  });

  test.each([
    ["a fork", (course: string) => clone(clone(course))],
    [
      "a repository with a history of its own",
      () => clone(commit(createFolder({ ...getRelease(1), ...ownFiles }))),
    ],
    ["a ZIP", () => createFolder(getRelease(1))],
  ])("%s remembers the address of the course", async (_, createRoot) => {
    const course = commit(createFolder(getRelease(1)));
    const root = createRoot(course);
    writeFiles(root, getWork(1));
    publish(course, getRelease(2));
    expect(await update(root).catch(String)).toMatch(/npm run update (URL|https)/);
    await update(root, pathToFileURL(course).href);
    publish(course, getRelease(3));
    await update(root);
    expect(readAll(root)).toMatchObject({ ...getRelease(3), ...getWork(3) });
  });

  test("the last address is remembered, even if it had nothing new", async () => {
    const course = commit(createFolder(getRelease(1)));
    const root = clone(course);
    const url = pathToFileURL(course).href;
    git(course, "branch", "term");
    await update(root, `${url}#term`);
    expect(await update(root)).toBe(`Already up to date with ${url}#term.`);
    await update(root, url);
    publish(course, getRelease(2));
    await update(root);
    expect(readAll(root)).toEqual(getRelease(2));
  });

  test("nothing changes if the remote holds answers, is unreachable or is missing, or during a merge", async () => {
    const course = commit(createFolder(getRelease(1)));
    const root = clone(course);
    publish(course, { ...getRelease(1), ...getWork(1) });
    await expect(update(root)).rejects.toThrow(`has someone's answers in ${a}`);
    git(root, "merge", "--no-ff", "--no-commit", "FETCH_HEAD");
    await expect(update(root)).rejects.toThrow("git merge --abort");
    git(root, "merge", "--abort");
    rmSync(course, { recursive: true });
    await expect(update(root)).rejects.toThrow("can't be reached");
    git(root, "remote", "remove", "origin");
    await expect(update(root)).rejects.toThrow("has no git remote");
    expect(readAll(root)).toEqual(getRelease(1));
  });
});

describe("a workbook that npx made", () => {
  function getPackedRelease(n: number, isHandout = false): CourseTexts {
    const files: Record<string, string> = { ...getRelease(n), "package-lock.json": `{ "release": ${n} }` };
    for (const [path, copy] of packedCopies) files[copy] = files[path] as string;
    return isHandout ? asHandout(files) : files;
  }

  /** Puts what npm would pack into `folder`. */
  function pack(folder: string, files: CourseTexts): string {
    return writeFiles(
      folder,
      Object.fromEntries(Object.entries(files).filter(([path]) => !packedCopies.has(path))),
    );
  }

  /** Runs the command as if npx had installed the files from `source`, and returns its status and its output. */
  function create(files: CourseTexts, source: string, ...args: string[]): [number, string] {
    const cache = createFolder({ "package.json": JSON.stringify({ dependencies: { workbook: source } }) });
    const lines: string[] = [];
    for (const stream of ["log", "error"] as const) {
      const spy = vi.spyOn(console, stream).mockImplementation((line) => lines.push(String(line)));
      onTestFinished(() => spy.mockRestore());
    }
    return [runCreate(pack(join(cache, "node_modules/workbook"), files), args), lines.join("\n")];
  }

  test("isn't made below a folder named node_modules, where it couldn't run", () => {
    const root = join(createFolder(), "node_modules/workbook");
    const [status, output] = create(getPackedRelease(1, false), "file:a.tgz", root);
    expect([status, output, existsSync(root)]).toEqual([
      2,
      expect.stringContaining("name a folder elsewhere"),
      false,
    ]);
  });

  test.each([
    ["the course", false, "npm start"],
    ["a handout without a book", true, "npm run grade"],
  ])("from a tarball of %s is whole, and takes the next tarball", async (_, isHandout, command) => {
    const root = join(createFolder(), "new/mon café");
    const [status, output] = create(getPackedRelease(1, isHandout), "file:a.tgz", root);
    expect([status, ...output.split("\n").slice(1)]).toEqual([0, `  cd "${root}"`, `  ${command}`]);
    expect(readAll(root)).toEqual(getPackedRelease(1, isHandout));

    writeFiles(root, { ...getWork(1), ...ownFiles });
    const downloads = createFolder({ "broken.tgz": "Not a tarball." });
    pack(join(downloads, "package"), getPackedRelease(2, isHandout));
    readOutputSync("tar", ["-czf", "next.tgz", "package"], { cwd: downloads });
    await expect(update(root, join(downloads, "broken.tgz"))).rejects.toThrow("tar can't unpack");
    await update(root, `${isHandout ? "file:" : ""}${join(downloads, "next.tgz")}`);
    expect(readAll(root)).toEqual({ ...getPackedRelease(2, isHandout), ...getWork(2), ...ownFiles });
  });

  test.each([
    ["the course", false, false],
    ["a handout", true, false],
    ["a handout, once it is a repository,", true, true],
  ])("from a git branch of %s keeps following that branch", async (_, isHandout, isRepository) => {
    const course = commit(createFolder({ "other.md": "The main branch.\n" }));
    const publishOnBranch = (n: number) => {
      git(course, "checkout", "--quiet", ...(n === 2 ? ["-b"] : []), "term");
      publish(course, getPackedRelease(n, isHandout));
      git(course, "checkout", "--quiet", "-");
    };
    const root = createFolder();
    create(getPackedRelease(1, isHandout), `git+${pathToFileURL(course)}#term`, root);
    writeFiles(root, getWork(1));
    if (isRepository) commit(root);
    for (const n of [2, 3]) {
      publishOnBranch(n);
      await update(root);
      expect(readAll(root)).toEqual({ ...getPackedRelease(n, isHandout), ...getWork(n) });
    }
  });

  test("is finished by a second run, wherever the first one stopped, and keeps what was edited since", () => {
    const files = getPackedRelease(1);
    const edited = inChapter({ "a.ts": "// Mine.\n" });
    for (const [i, path] of Object.keys(files).entries()) {
      const root = createFolder();
      create(files, "file:a.tgz", root);
      for (const later of [...Object.keys(files).slice(i), "package.json"])
        rmSync(join(root, later), { force: true });
      writeFiles(root, { [path]: files[path]!.slice(0, i % files[path]!.length), ...edited });
      expect(create(getPackedRelease(2), "file:b.tgz", root)[0]).toBe(2);
      expect(create(files, "file:a.tgz", root)[0]).toBe(0);
      expect(readAll(root)).toEqual({ ...files, ...edited });
    }
  });

  test("needs one folder that is new or looks empty, and changes nothing otherwise", () => {
    const files = getPackedRelease(1);
    const root = createFolder({ "notes.md": "Mine.\n" });
    const cases: [string[], string][] = [
      [[], "End the command with one name"],
      [["--help"], "End the command with one name"],
      [[join(root, "my"), "workbook"], "put it in double quotes"],
      [[root], "isn't an empty folder"],
      [[join(root, "notes.md")], "isn't an empty folder"],
      [[join(root, "notes.md/inside")], "can't be made there"],
      [[createFolder(files)], "run `npm run update` there"],
    ];
    for (const [args, message] of cases)
      expect(create(files, "file:a.tgz", ...args)).toEqual([2, expect.stringContaining(message)]);
    expect(readAll(root)).toEqual({ "notes.md": "Mine.\n" });
    expect(create(files, "file:a.tgz", createFolder({ ".DS_Store": "" }))[0]).toBe(0);
  });
});

describe("an instructor's own chapter", () => {
  function createChapter(slug: string, rubric: string): CourseTexts {
    const stubs = { "c.ts": createStub("c", rubric), "protocol.ts": `// ${rubric}\n` };
    return {
      [`chapters/${slug}.md`]: rubric,
      [`exercises/${slug}/c.ts`]: stubs["c.ts"],
      [`exercises/${slug}/protocol.ts`]: stubs["protocol.ts"],
      [`solutions/${slug}/c.ts`]: solve(stubs["c.ts"]),
      [`grader/suites/${slug}/rubric.ts`]: `export default rubric({ ${rubric} });`,
      [`grader/suites/${slug}/stubs.json`]: formatStubFile(stubs),
    };
  }
  const next = { ...getRelease(2), ...createChapter("20-testing", "/* isLocal: true */") };
  const advice = /a number from 50 up, as "Renumbering a chapter"/;

  test.each(["20-election", "20-testing"])(
    "stops an update that would take the number of %s",
    async (slug) => {
      const files = { ...getRelease(1), ...createChapter(slug, "isLocal:true") };
      const root = createFolder(files);
      await expect(update(root, createFolder(next))).rejects.toThrow(advice);
      expect(readAll(root)).toEqual(files);
    },
  );

  test("stops other commands if its number was taken by git or by an earlier release's update", () => {
    const root = createFolder({ ...next, ...createChapter("20-election", "isLocal: true") });
    expect(() => listChapters(root)).toThrow(advice);
  });

  test.each(["a clone", "an archive"])("survives whole in %s once it has a free number", async (kind) => {
    const course = commit(createFolder(getRelease(1)));
    const root = kind === "a clone" ? clone(course) : createFolder(getRelease(1));
    const own = createChapter("50-election", "isLocal: true");
    writeFiles(root, own);
    publish(course, next);
    await update(root, course);
    expect(readAll(root)).toEqual({ ...next, ...own });
  });
});

test("a folder must hold an intact, later release of the same kind", async () => {
  const withVersion = (version: string): CourseTexts => ({
    ...getRelease(1),
    "package.json": `{ "version": "${version}" }`,
  });
  const root = createFolder(withVersion("1.10.0"));
  const handout = createFolder(asHandout(getRelease(1)));
  await expect(update(root, createFolder(withVersion("1.9.0")))).rejects.toThrow("older than your 1.10.0");
  const longerHandout = createFolder(
    asHandout({
      ...getRelease(1),
      "grader/suites/91-more/stubs.json": formatStubFile({ "c.ts": "// A stub.\n" }),
    }),
  );
  await expect(update(longerHandout, handout)).rejects.toThrow("lacks 91-more");
  await expect(update(root, createFolder({ "a.txt": "" }))).rejects.toThrow("isn't a release");
  await expect(update(root, join(handout, "README.md"))).rejects.toThrow("isn't a folder");
  await expect(update(root, handout)).rejects.toThrow("is a class's handout");
  await expect(update(handout, root)).rejects.toThrow("is the whole course");
  const altered = createFolder({ ...asHandout(getRelease(2)), "README.md": "Something else.\n" });
  await expect(update(handout, altered)).rejects.toThrow("README.md has changed since it was handed out");
  const wrapper = createFolder();
  writeFiles(join(wrapper, "workbook-main"), asHandout(getRelease(2)));
  await update(handout, wrapper);
  expect(readAll(handout)).toEqual(asHandout(getRelease(2)));
});

test("an interrupted update blocks other commands, and finishes without a working grader or any package", async () => {
  const course = commit(createFolder(getRelease(1)));
  const root = clone(course);
  writeFiles(root, getWork(1));
  publish(course, getRelease(2));
  await prepareUpdate(root, { now });
  // A folder in the place of a new file stops the update partway.
  mkdirSync(join(root, "grader/folder-2/moved.ts/obstacle"), { recursive: true });
  await expect(update(root)).rejects.toThrow("The update stopped partway");
  rmSync(join(root, "grader/folder-2/moved.ts"), { recursive: true });
  const later = inChapter({ "b.ts": "// Written after the interruption.\n" });
  writeFiles(root, { ...later, "lib/kernel.ts": "// Edited later.\n" });
  const entryFiles = ["cli.mjs", "engine/build/check-node.mjs"];
  for (const file of entryFiles) cpSync(join(projectRoot, "grader", file), join(root, "grader", file));
  const run = (command: string) => runProcessSync(process.execPath, [join(root, "grader/cli.mjs"), command]);
  expect(run("grade")).toMatchObject({
    status: 2,
    stderr: expect.stringContaining("Run `npm run update` to finish"),
  });
  expect(run("update")).toMatchObject({
    status: 0,
    stdout: expect.stringContaining("b.ts during the update"),
  });
  for (const name of ["cli.mjs", "engine"]) rmSync(join(root, "grader", name), { recursive: true });
  git(root, "restore", "grader/cli.mjs");
  expect(readAll(root)).toEqual({ ...getRelease(2), ...getWork(2), ...later });
  expect(readText(root, backup, "edited-later/lib/kernel.ts")).toBe("// Edited later.\n");
  expect(existsSync(join(root, ".workbook/update"))).toBe(false);
  expect(await update(root)).toContain("Already up to date");
});

test("an update is refused while another command changes the workbook, even one that has written its journal", async () => {
  const root = createFolder(getRelease(1));
  const source = createFolder(getRelease(2));
  const results = await Promise.allSettled([update(root, source), update(root, source)]);
  expect(results.map(({ status }) => status).sort()).toEqual(["fulfilled", "rejected"]);
  expect(readAll(root)).toEqual(getRelease(2));
  await prepareUpdate(root, { source: createFolder(getRelease(3)), now });
  for (const file of ["cli.mjs", "engine/build/check-node.mjs"])
    cpSync(join(projectRoot, "grader", file), join(root, "grader", file));
  const run = () => runProcessSync(process.execPath, [join(root, "grader/cli.mjs"), "update"]);
  expect((await changeWorkbook(root, run)).stderr).toContain("another one is changing the workbook");
  expect(run().status).toBe(0);
});

describe.each([
  ["has lost its files", (folder: string) => rmSync(join(folder, "0"))],
  ["is cut short", (folder: string) => writeFiles(folder, { "journal.json": "{" })],
  ["has been deleted", (folder: string) => rmSync(folder, { recursive: true })],
])("an update whose journal %s", (_, damage) => {
  test.each(["a clone", "a clone with commits", "a ZIP", "a handout"])("starts again in %s", async (kind) => {
    const wrap = kind === "a handout" ? asHandout : (files: CourseTexts) => files;
    const course = commit(createFolder(getRelease(1)));
    const root = kind.startsWith("a clone") ? clone(course) : createFolder(wrap(getRelease(1)));
    const source = kind.startsWith("a clone") ? undefined : createFolder(wrap(getRelease(2)));
    writeFiles(root, getWork(1));
    if (kind === "a clone with commits") commit(root);
    publish(course, getRelease(2));
    await prepareUpdate(root, { source, now });
    // The update gets as far as moving HEAD.
    const { git: change } = JSON.parse(readText(root, ".workbook/update/journal.json"));
    if (change) git(root, "read-tree", change.indexTree);
    if (change) git(root, "update-ref", "-m", "npm run update", "HEAD", change.newHead);
    damage(join(root, ".workbook/update"));
    expect(await update(root, source)).toContain("Updated");
    expect(readAll(root)).toEqual({ ...wrap(getRelease(2)), ...getWork(2) });
    expect(await update(root, source)).toContain("Already up to date");
  });
});

test.each([
  ["UTF-16", (text: string) => Buffer.from(`\ufeff${text}`, "utf16le")],
  ["mixed line endings", (text: string) => Buffer.from(text.replace("\n", "\r\n"))],
])("a file in %s takes its stub's changes, and keeps its other bytes", async (_, encode) => {
  const root = createFolder(getRelease(1));
  const path = `${chapterFolder}/a.ts`;
  writeFileSync(join(root, path), encode(`${getWork(1)[path]}// Déjà vu.\n`));
  await update(root, createFolder(getRelease(2)));
  expect(readFileSync(join(root, path))).toEqual(encode(`${getWork(2)[path]}// Déjà vu.\n`));
});

test("a file that isn't valid UTF-8 keeps all its bytes", async () => {
  const root = createFolder(getRelease(1));
  const path = `${chapterFolder}/a.ts`;
  const bytes = Buffer.from(`${getWork(1)[path]}// Déjà vu.\n`, "latin1");
  writeFileSync(join(root, path), bytes);
  await update(root, createFolder(getRelease(2)));
  expect(readFileSync(join(root, path))).toEqual(bytes);
});

test("an update that isn't confirmed changes nothing", async () => {
  const root = createFolder({ ...getRelease(1), ...getWork(1) });
  const before = readAll(root);
  const path = `${chapterFolder}/a.ts`;
  const confirm = async (texts: ReadonlyMap<string, string>) => {
    expect(texts.get(path)).toBe(getWork(2)[path]);
    throw new Error("No.");
  };
  const source = createFolder(getRelease(2));
  await expect(updateWorkbook(root, { source, now, confirm })).rejects.toThrow(/^No\.$/);
  expect([readAll(root), existsSync(join(root, backup))]).toEqual([before, false]);
});
