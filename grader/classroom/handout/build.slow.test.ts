import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join, posix } from "node:path";
import { beforeAll, describe, expect, inject, test } from "vitest";
import { resolveFileImport } from "#engine/build/import-paths.ts";
import { findImports } from "#engine/compiler/find-imports.ts";
import { listChapters, listCoreChapters, loadRubric, type SuiteMode } from "#engine/course/chapters.ts";
import { getCommandFile, listCommands } from "#engine/course/commands.ts";
import { listHintTexts } from "#engine/course/hints.ts";
import { listFiles } from "#engine/course/list-files.ts";
import { projectRoot } from "#engine/course/paths.ts";
import type { FileTree, HandoutManifest } from "#engine/course/releases/handout-manifest.ts";
import { withTempFolder } from "#engine/course/temp-folder.ts";
import { loadLearnerProgress } from "#engine/progress/learner-progress.ts";
import { initClassFolder } from "../settings/class-files.ts";
import { buildHandout, writeHandout } from "./build.ts";
import { collectGraderFiles } from "./grader-files.ts";
import { assertNoLeaks, collectSecretLines, decodeAsText, type SecretLines } from "./leak-scan.ts";
import { pruneLockFile, prunePackageJson } from "./package-json.ts";
import { renderReadme } from "./readme.ts";
import { selectWork } from "./select-work.ts";
import { removeDeadLinks, stripChapter } from "./strip-text.ts";

const coreChapters = await listCoreChapters(projectRoot);
const chapters = listChapters(projectRoot);
const trees = new Map<SuiteMode, FileTree>();
const suiteModes: readonly SuiteMode[] = ["open", "sealed", "none"];
const secretsByMode = new Map(suiteModes.map((suites) => [suites, collectSecretLines(projectRoot, suites)]));
const projectFiles = ["docs", "grader", "lib", "solutions"].flatMap((folder) =>
  listFiles(projectRoot, folder),
);

beforeAll(async () => {
  for (const suites of suiteModes) {
    const book = suites === "none" ? undefined : Buffer.from("a book");
    trees.set(suites, await buildHandout(projectRoot, { chapters, suites }, book, secretsByMode.get(suites)));
  }
});

describe.each(suiteModes)("a handout with --suites %s", (suites) => {
  const tree = () => trees.get(suites) as FileTree;
  const paths = () => [...tree().keys()];

  test("contains the chapters, the stubs, lib and the grader", () => {
    for (const slug of chapters)
      expect(paths()).toEqual(
        expect.arrayContaining([
          `chapters/${slug}.md`,
          `exercises/${slug}/protocol.ts`,
          `grader/suites/${slug}/stubs.json`,
        ]),
      );
    expect(paths()).toEqual(
      expect.arrayContaining([
        "README.md",
        "LICENSE",
        "chapters/glossary.md",
        "chapters/guide.md",
        "chapters/how-a-node-works.md",
        "chapters/typescript.md",
        "package-lock.json",
        "lib/sim/index.ts",
        "grader/cli.mjs",
        ".devcontainer/devcontainer.json",
      ]),
    );
    const workflows = paths().filter((path) => path.startsWith(".github/"));
    expect(workflows).toEqual(suites === "none" ? [] : [".github/workflows/grade.yml"]);
  });

  test("contains no solutions, variants, or files for authors and instructors", () => {
    const forbidden = [
      /^solutions\//,
      /\/problems\//,
      /\/(wrong|right|steps)\//,
      /\/equivalent-mutants\.md$/,
      /\/flaws\.md$/,
      /\/exam-only\.ts$/,
      /\/short-answers\.ts$/,
      /^grader\/suites\/[^/]+\/(measurements\.ts|questions\/questions\.json)$/,
      /^(?!grader\/suites\/).*\.test\.ts$/,
      /^grader\/authoring\//,
      /^grader\/book\/(text|diagrams|syllabus)\//,
      /^grader\/classroom\/grading\//,
      /^grader\/book\/vite\.config\.ts$/,
      /^docs\//,
      ...listCommands(
        ({ audience, needsSolutions }) => audience !== "learner" || needsSolutions === true,
      ).map(getCommandFile),
    ];
    for (const pattern of forbidden) {
      // A pattern that matches nothing in the project has gone stale, and would let files through unnoticed.
      expect(
        projectFiles.some((path) => path.match(pattern)),
        `${pattern} matches a project file`,
      ).toBe(true);
      expect(paths().filter((path) => path.match(pattern))).toEqual([]);
    }
  });

  test("contains every file that its modules import", () => {
    const unresolved = [...tree()]
      .filter(([path]) => /^grader\/.*\.(ts|mjs)$/.test(path))
      .flatMap(([path, content]) =>
        findImports(String(content))
          .flatMap((specifier) => resolveFileImport(path, specifier) ?? [])
          .filter((target) => !tree().has(target))
          .map((target) => `${path}: ${target}`),
      );
    expect(unresolved).toEqual([]);
  });

  test("contains no screenshots, which the leak scan can't read", () => {
    expect(paths().filter((path) => path.endsWith(".png"))).toEqual([]);
  });

  test("contains the suites only in the requested form", () => {
    const inEveryForm =
      /^grader\/suites\/path\.json$|^grader\/suites\/[^/]+\/((stubs|imports)\.json$|(scene|lab|store|substitute)\/(?!.*\.test\.ts$))/;
    const files = paths().filter((path) => path.startsWith("grader/suites/") && !inEveryForm.test(path));
    const kinds = new Set(files.map((path) => path.split(path.endsWith(".json") ? "/" : ".").at(-1)));
    expect([...kinds].sort()).toEqual(
      { open: ["md", "reached-todos.json", "ts"], sealed: ["sealed"], none: [] }[suites],
    );
  });

  test("contains the substitutes only in sealed form", () => {
    const readable = paths()
      .filter((path) => path.includes("/substitute/"))
      .map((path) => tree().get(path))
      .join();
    expect(readable).toContain("export const createRing");
    expect(readable).not.toMatch(/preferenceList|class ViewstampedLog/);
  });

  test("contains no secret lines", () => {
    const secrets = secretsByMode.get(suites) as SecretLines;
    expect(secrets.origins.size).toBeGreaterThan(500);
    const leaks = [...tree()].flatMap(([path, content]) =>
      decodeAsText(content).flatMap((text) => secrets.findIn(text).map(({ line }) => `${path}: ${line}`)),
    );
    expect(leaks).toEqual([]);
  });

  test("has a lock file that matches its package.json", () => {
    const [manifest, lock] = ["package.json", "package-lock.json"].map((path) =>
      JSON.parse(String(tree().get(path))),
    );
    expect(lock.packages[""].devDependencies).toEqual(manifest.devDependencies);
    expect(Object.keys(manifest.devDependencies)).toEqual(
      expect.arrayContaining(["tsx", "typescript", "typescript-js", "vitest"]),
    );
    expect(Object.keys(manifest.devDependencies)).not.toContain("@biomejs/biome");
    for (const name of Object.keys(manifest.devDependencies))
      expect(lock.packages).toHaveProperty([`node_modules/${name}`]);
    expect(Object.keys(manifest.scripts).join(" ")).toBe(
      "start grade hint replay path quiz lab cluster check:history build:testing reset pack unpack update",
    );
  });

  test("lists all its files in the manifest", () => {
    const manifest = JSON.parse(String(tree().get("handout.json"))) as HandoutManifest;
    expect(manifest).toMatchObject({ schema: 1, suites, chapters });
    expect(Object.keys(manifest.files)).toEqual(paths().filter((path) => path !== "handout.json"));
  });
});

test.each(suiteModes.filter((suites) => suites !== "open"))(
  "a handout with --suites %s contains no test titles or hints in plain text",
  async (suites) => {
    const rubrics = await Promise.all(chapters.map((slug) => loadRubric(projectRoot, slug)));
    const phrases = rubrics
      .flatMap(({ parts }) => parts.flatMap((part) => [...part.tests, ...listHintTexts(part)]))
      // A one-word title, such as the name of a history, reveals nothing.
      .filter((phrase) => phrase.includes(" "));
    expect(phrases.length).toBeGreaterThan(100);
    const grader = [...(trees.get(suites) as FileTree)].filter(([path]) =>
      /^grader\/(?!.*stubs.json)/.test(path),
    );
    const text = grader.map(([, content]) => String(content)).join("\n");
    expect(phrases.filter((phrase) => text.includes(phrase))).toEqual([]);
  },
);

test.runIf(inject("tier") === "full")("building a handout twice gives identical bytes", async () => {
  const again = await buildHandout(projectRoot, { chapters, suites: "sealed" }, Buffer.from("a book"));
  const text = (tree: FileTree) =>
    [...tree].map(([path, content]) => `${path} ${content.toString("base64")}`);
  expect(text(again)).toEqual(text(trees.get("sealed") as FileTree));
});

test("a handout counts the parts that its class assigns", () =>
  withTempFolder(async (folder) => {
    const parts = ["08.1", "08.2"];
    initClassFolder(folder, projectRoot, {
      chapters: { "01": {}, "03": { requiredStretch: "03.9" }, "08": { parts } },
    });
    expect(await selectWork(projectRoot, { class: folder })).toEqual(
      await selectWork(projectRoot, { chapters: "8.2,01,03,03.9,08.1" }),
    );
    await expect(selectWork(projectRoot, { class: folder, chapters: "02" })).rejects.toThrow("got 02-why");
    await expect(selectWork(projectRoot, { chapters: "08.9" })).rejects.toThrow("has no part 08.9");
    const work = await selectWork(projectRoot, { class: folder, chapters: "08" });
    const tree = await buildHandout(
      projectRoot,
      { ...work, suites: "sealed" },
      undefined,
      secretsByMode.get("sealed"),
    );
    expect(String(tree.get("README.md"))).toContain("the parts that count are 08.1, 08.2.");
    writeHandout(join(folder, "handout"), tree);
    const rubric = await loadRubric(join(folder, "handout"), "08-clocks");
    expect(rubric.parts.flatMap(({ part, stretch }) => (stretch ? [] : part))).toEqual(parts);
    const { path } = await loadLearnerProgress(join(folder, "handout"));
    expect(path.formatCount()).toBe("0 of 2 parts of your assignment");
  }));

test("a class's path is in the order of its deadlines, and a handout of the whole course keeps the main path", () =>
  withTempFolder(async (folder) => {
    const due = (day: number) => `2027-01-${day}T23:59:00Z`;
    initClassFolder(
      folder,
      projectRoot,
      { chapters: { "02": {}, "03": { due: due(20) }, "05": { due: due(10) } } },
      "America/New_York",
    );
    const work = await selectWork(projectRoot, { class: folder });
    expect(work.assignment?.map(([first]) => first)).toEqual(["05.1", "03.1", "02.1"]);
    expect(await renderReadme(projectRoot, { ...work, suites: "none" })).toMatch(
      /Jan 10, 2027, 18:59 UTC-05:00 \| 05\.1.*\n.*Jan 20, 2027, 18:59 UTC-05:00 \| 03\.1.*Late work loses 10%/s,
    );
    expect(trees.get("sealed")?.has("grader/suites/path.json")).toBe(false);
  }));

test("a handout of selected chapters doesn't mention the others", async () => {
  const tree = await buildHandout(projectRoot, {
    chapters: (await selectWork(projectRoot, { chapters: "5" })).chapters,
    suites: "none",
  });
  // The substitutes stand in for the chapters that are missing, and an imports.json says what messages call them.
  const slugs = [...tree.keys()]
    .filter((path) => !/\/substitute\/|\/imports\.json$/.test(path))
    .flatMap((path) => /\d\d-[a-z-]+/.exec(path) ?? []);
  const figures = ["-freeze", "-handover", "-ranges", "-ring", "-slots", "-stop-and-copy"];
  expect(new Set(slugs)).toEqual(new Set(["", ...figures].map((end) => `05-partitioning${end}`)));
  expect(String(tree.get("README.md"))).toContain("npm run grade 05");
  const opener = "chapters/images/stills/05-partitioning.machines.svg";
  expect(String(tree.get("README.md"))).toContain(`](${opener})`);
  expect(tree.has(opener)).toBe(true);
  for (const path of ["README.md", "chapters/guide.md"])
    expect(String(tree.get(path)), path).not.toContain("01-first-node");
  await expect(selectWork(projectRoot, { chapters: "01,77" })).rejects.toThrow("There is no chapter 77.");
});

test("a handout has the labs and stores of its own chapters", async () => {
  const { chapters } = await selectWork(projectRoot, { chapters: "01,10,13" });
  const { paths } = collectGraderFiles(projectRoot, chapters);
  expect(paths.filter((path) => /\/(lab|store)\/(index|console)\.ts$/.test(path))).toEqual([
    "grader/suites/01-first-node/store/console.ts",
    "grader/suites/01-first-node/store/index.ts",
    "grader/suites/10-two-phase-commit/lab/index.ts",
    "grader/suites/10-two-phase-commit/store/console.ts",
    "grader/suites/10-two-phase-commit/store/index.ts",
    "grader/suites/13-replicated-kv/lab/index.ts",
    "grader/suites/13-replicated-kv/store/console.ts",
    "grader/suites/13-replicated-kv/store/index.ts",
  ]);
});

test.each([
  ["solutions/", "open", true],
  ["/wrong/", "open", true],
  ["/right/", "open", true],
  ["/directed/", "sealed", true],
  ["/rubric.ts", "none", true],
  [".test.ts", "sealed", true],
  [".test.ts", "open", false],
  ["/stubs.json", "sealed", false],
] as const)("lines from %s, with suites %s, are secret: %s", (fragment, suites, isSecret) => {
  expect(projectFiles.some((path) => path.includes(fragment))).toBe(true);
  const origins = [...(secretsByMode.get(suites) as SecretLines).origins.values()];
  expect(origins.some((path) => path.includes(fragment))).toBe(isSecret);
});

test.each(coreChapters)("the scan finds each solution note of %s, even if it has been rewrapped", (slug) => {
  const path = `solutions/problems/${slug}.md`;
  const notes = readFileSync(join(projectRoot, path), "utf8").split(/^## /m).slice(1);
  expect(notes).not.toEqual([]);
  for (const note of notes) {
    const rewrapped = note.replace(/\s+/g, " ").replace(/(.{1,100}) /g, "$1\n");
    const tree = new Map([["chapters/a.md", Buffer.from(rewrapped)]]);
    for (const secrets of secretsByMode.values()) expect(() => assertNoLeaks(tree, secrets)).toThrow(path);
  }
});

test("the handout's grader includes every file that its code names by path", () => {
  const { paths, packages } = collectGraderFiles(projectRoot);
  // This catches a new entry point or data file that nobody added to the lists in grader-files.ts.
  const named = paths.flatMap((path) =>
    [
      ...readFileSync(join(projectRoot, path), "utf8").matchAll(
        /"([\w./-]+\/[\w.-]+\.\w+|[\w-]+-task\.ts)"/g,
      ),
    ].flatMap(([, name = ""]) => [name, posix.join(posix.dirname(path), name)]),
  );
  const omitted = projectFiles.filter(
    (path) => /^grader\/(?!suites)/.test(path) && named.includes(path) && !paths.includes(path),
  );
  expect(omitted).toEqual([
    // Only instructors have a class, and a handout's book is prebuilt.
    "grader/book/site/build-bundle.ts",
    "grader/book/site/build-text.ts",
    "grader/book/vite.config.ts",
    "grader/classroom/gradebook/find-submission.ts",
    "grader/classroom/grading/job-main.ts",
    "grader/classroom/intake/reader-main.ts",
    "grader/classroom/interviews/list-changes-main.ts",
    "grader/classroom/similarity/tokenize-main.ts",
    // A handout gets a copy of its own lock file there.
    "grader/update/packed/package-lock.json",
  ]);
  expect(paths).toContain("grader/engine/runner/worker/liveness/heartbeat-thread.cjs");
  expect(paths).toContain("grader/labs/worker-main.ts");
  expect([...packages]).toEqual(expect.arrayContaining(["vitest", "rolldown", "magic-string"]));
});

test("import analysis finds real imports, and ignores strings and comments", () => {
  const source = `
    import type { A } from "./a.ts";
    export * from "b/sub";
    await import("./c.ts");
    new Worker(new URL("./d.cjs", import.meta.url));
    // import "./comment.ts";
    console.log("./string.ts", new URL("/path", origin));`;
  expect(findImports(source)).toEqual(["./a.ts", "b/sub", "./c.ts", "./d.cjs"]);
  expect(findImports(source, { skipTypes: true })).toEqual(["b/sub", "./c.ts", "./d.cjs"]);
});

test.each([
  ['import "./suites/05-partitioning/rubric.ts";', "must not import grader/suites/"],
  ['import "../solutions/05-partitioning/ring.ts";', "must not import solutions/"],
  ['import "./moved.ts";', "refers to grader/moved.ts, which doesn't exist"],
])("a learner command that contains %s fails the build", async (source, message) => {
  await withTempFolder(async (root) => {
    mkdirSync(join(root, "grader/suites"), { recursive: true });
    writeFileSync(join(root, "grader/cli.mjs"), source);
    expect(() => collectGraderFiles(root)).toThrow(message);
  });
});

test("a pruned lock file keeps transitive dependencies, including nested ones", () => {
  const manifest = prunePackageJson(
    JSON.stringify({
      name: "x",
      imports: {},
      scripts: { grade: "node grader/cli.mjs grade", test: "vitest" },
      dependencies: { b: "1.0.0" },
      devDependencies: { a: "1.0.0" },
    }),
    ["grade"],
    new Set(["a"]),
  );
  expect(manifest.scripts).toEqual({ grade: "node grader/cli.mjs grade" });
  const locked = (dependencies: object) => ({ version: "1.0.0", dependencies });
  const lock = pruneLockFile(
    JSON.stringify({
      packages: {
        "": { dependencies: { b: "1.0.0" }, devDependencies: { a: "1.0.0" } },
        "node_modules/a": { ...locked({ c: "1" }), dev: true },
        "node_modules/a/node_modules/c": locked({ d: "1" }),
        "node_modules/b": locked({ e: "1" }),
        "node_modules/c": locked({}),
        "node_modules/d": locked({ a: "1" }),
        "node_modules/e": locked({}),
      },
    }),
    manifest,
  );
  expect(Object.keys(lock.packages)).toEqual([
    "",
    "node_modules/a",
    "node_modules/a/node_modules/c",
    "node_modules/d",
  ]);
  expect(lock.packages[""]).toEqual({ devDependencies: { a: "1.0.0" } });
  expect(manifest).not.toHaveProperty("dependencies");
});

test("a handout's chapters name no wrong answers and have no dead links", () => {
  expect(
    stripChapter("```text trace=05/move seed=41 work=grader/suites/05-a/wrong/b past\n1\n```\n", true),
  ).toBe("```text trace=05/move seed=41 past\n1\n```\n");
  const tree = new Map([["chapters/01-a.md", ""]]);
  const text =
    "[one](01-a.md#x), [two](02-b.md), [code](../solutions/02-b/c.ts), [web](https://a.example/b.md)";
  expect(removeDeadLinks("chapters/glossary.md", text, tree)).toBe(
    "[one](01-a.md#x), two, code, [web](https://a.example/b.md)",
  );
});
