import { existsSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, inject, test } from "vitest";
import { listChapters, loadRubric, type SuiteMode } from "../../course/chapters.ts";
import { projectRoot } from "../../course/paths.ts";
import { buildHandout, type FileTree, selectChapters } from "./build.ts";
import { collectGraderFiles } from "./grader-files.ts";
import { assertNoLeaks, collectSecretLines, decodeAsText, SecretLines } from "./leak-scan.ts";
import type { HandoutManifest } from "./manifest.ts";
import { pruneLockFile, prunePackageJson } from "./package-json.ts";
import { removeDeadLinks, stripChapter } from "./strip-text.ts";

const chapters = listChapters(projectRoot);
const trees = new Map<SuiteMode, FileTree>();
const kinds: readonly SuiteMode[] = ["open", "sealed", "none"];

beforeAll(async () => {
  for (const suites of kinds)
    trees.set(
      suites,
      await buildHandout(
        projectRoot,
        { chapters, suites },
        suites === "none" ? undefined : Buffer.from("a book"),
      ),
    );
});

describe.each(kinds)("a handout with its suites %s", (suites) => {
  const tree = () => trees.get(suites) as FileTree;
  const paths = () => [...tree().keys()];

  test("has the texts, the stubs, lib and the grader", () => {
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
        "chapters/how-a-node-works.md",
        "package-lock.json",
        "lib/sim/index.ts",
        "grader/cli.mjs",
        ".devcontainer/devcontainer.json",
      ]),
    );
    expect(paths().includes(".github/workflows/grade.yml")).toBe(suites !== "none");
  });

  test("has no solution, no answer, and nothing for authors and instructors", () => {
    const closed =
      /^solutions|\/(wrong|right)\/|\.test\.ts$|^grader\/(checks|benchmarks|text|class)|commands\/(test-\w+|generate|properties|bench|build-book|handout|handout-branches|grade-\w+)\.ts$|^(ARCHITECTURE|CONTRIBUTING|INSTRUCTORS)\.md$/;
    const isSuite = (path: string) => suites === "open" && /^grader\/\d\d-[^/]+\/[^/]+\.ts$/.test(path);
    expect(paths().filter((path) => closed.test(path) && !isSuite(path))).toEqual([]);
  });

  test("has no screenshot, because the search for leaks can't read one", () => {
    expect(paths().filter((path) => path.endsWith(".png"))).toEqual([]);
  });

  test("has the suites in that form, and in no other", () => {
    const files = paths().filter((path) => /^grader\/\d\d-/.test(path) && !path.endsWith("/stubs.json"));
    const endings = new Set(files.map((path) => path.split(".").at(-1)));
    expect([...endings]).toEqual({ open: ["ts"], sealed: ["sealed"], none: [] }[suites]);
  });

  test("shows no line of a solution, an answer or a closed suite", () => {
    const secrets = collectSecretLines(projectRoot, suites);
    expect(secrets.origins.size).toBeGreaterThan(500);
    const shown = [...tree()].flatMap(([path, content]) =>
      decodeAsText(content).flatMap((text) => secrets.findIn(text).map(({ line }) => `${path}: ${line}`)),
    );
    expect(shown).toEqual([]);
  });

  test("has a lock file that fits its packages", () => {
    const [manifest, lock] = ["package.json", "package-lock.json"].map((path) =>
      JSON.parse(String(tree().get(path))),
    );
    expect(lock.packages[""].devDependencies).toEqual(manifest.devDependencies);
    expect(Object.keys(manifest.devDependencies)).toEqual(
      expect.arrayContaining(["tsx", "typescript", "vitest"]),
    );
    expect(Object.keys(manifest.devDependencies)).not.toContain("@biomejs/biome");
    for (const name of Object.keys(manifest.devDependencies))
      expect(lock.packages).toHaveProperty([`node_modules/${name}`]);
    expect(Object.keys(manifest.scripts)).toEqual([
      "start",
      "grade",
      "hint",
      "replay",
      "quiz",
      "properties",
      "lab",
      "cluster",
      "check:history",
      "reset",
      "handout:update",
    ]);
  });

  test("has a record of all its files", () => {
    const record = JSON.parse(String(tree().get("handout.json"))) as HandoutManifest;
    expect(record).toMatchObject({ schema: 1, suites, chapters });
    expect(Object.keys(record.files)).toEqual(paths().filter((path) => path !== "handout.json"));
  });
});

test.each(kinds.filter((suites) => suites !== "open"))(
  "with its suites %s, a handout shows no title of a test and no hint",
  async (suites) => {
    const rubrics = await Promise.all(chapters.map((slug) => loadRubric(projectRoot, slug)));
    const sentences = rubrics
      .flatMap(({ parts }) => parts.flatMap(({ tests, hints }) => [...tests, ...hints]))
      // A title of a single word, such as the name of a history, gives nothing away.
      .filter((sentence) => sentence.includes(" "));
    expect(sentences.length).toBeGreaterThan(100);
    const grader = [...(trees.get(suites) as FileTree)].filter(([path]) =>
      /^grader\/(?!.*stubs.json)/.test(path),
    );
    const text = grader.map(([, content]) => String(content)).join("\n");
    expect(sentences.filter((sentence) => text.includes(sentence))).toEqual([]);
  },
);

test.runIf(inject("thorough"))("building it twice gives the same bytes", async () => {
  const again = await buildHandout(projectRoot, { chapters, suites: "sealed" }, Buffer.from("a book"));
  const text = (tree: FileTree) =>
    [...tree].map(([path, content]) => `${path} ${content.toString("base64")}`);
  expect(text(again)).toEqual(text(trees.get("sealed") as FileTree));
});

test("some chapters are handed out, and the others are not mentioned", async () => {
  const tree = await buildHandout(projectRoot, {
    chapters: selectChapters(projectRoot, "5"),
    suites: "none",
  });
  const slugs = [...tree.keys()].flatMap((path) => /\d\d-[a-z-]+/.exec(path) ?? []);
  expect(new Set(slugs)).toEqual(new Set(["05-partitioning"]));
  expect(String(tree.get("README.md"))).toContain("npm run grade 05");
  expect(String(tree.get("README.md"))).not.toContain("01-first-node");
  expect(() => selectChapters(projectRoot, "01,77")).toThrow('there is no chapter "77"');
});

test("a secret line is found alone, inside of a line, in other encodings, and not when lib has it", () => {
  const line = "const median = keys[Math.floor(keys.length / 2)];";
  const open = "export function resetStepBudget(): void {";
  const secrets = new SecretLines(
    new Map([
      [line, "solutions/a.ts"],
      [open, "solutions/b.ts"],
    ]),
    [`  ${open}\n`],
  );
  expect(secrets.origins.size).toBe(1);
  const leaking = (content: Buffer) => () => assertNoLeaks(new Map([["chapters/a.md", content]]), secrets);
  for (const text of [line, `> \`${line}\``, `\n\n    ${line}\n`])
    expect(leaking(Buffer.from(text))).toThrow("would show a line of solutions/a.ts in chapters/a.md");
  expect(leaking(Buffer.from(line, "utf16le"))).toThrow("solutions/a.ts");
  expect(leaking(Buffer.concat([Buffer.from("\0"), Buffer.from(line, "utf16le")]))).toThrow("solutions/a.ts");
  expect(leaking(Buffer.from(`${open}\n${line.slice(1)}`))).not.toThrow();
});

test("the grader of a handout is what its commands import", () => {
  const { paths, packages } = collectGraderFiles(projectRoot);
  expect(paths).toEqual(
    expect.arrayContaining([
      "grader/runner/worker/vitest-setup.ts",
      "grader/runner/worker/heartbeat-thread.cjs",
    ]),
  );
  expect(paths.filter((path) => !existsSync(join(projectRoot, path)))).toEqual([]);
  expect([...packages]).toEqual(expect.arrayContaining(["vitest", "tsx", "typescript", "magic-string"]));
});

test("a lock file keeps what its packages need, wherever that lies", () => {
  const manifest = prunePackageJson(
    JSON.stringify({
      name: "x",
      imports: {},
      scripts: { grade: "node grader/cli.mjs grade", test: "vitest" },
      devDependencies: { a: "1.0.0", b: "1.0.0" },
    }),
    ["grade"],
    new Set(["a"]),
  );
  expect(manifest.scripts).toEqual({ grade: "node grader/cli.mjs grade" });
  const locked = (dependencies: object) => ({ version: "1.0.0", dependencies });
  const lock = pruneLockFile(
    JSON.stringify({
      packages: {
        "": { devDependencies: { a: "1.0.0", b: "1.0.0" } },
        "node_modules/a": locked({ c: "1" }),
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
  expect(lock.packages[""]?.devDependencies).toEqual({ a: "1.0.0" });
});

test("a learner's text names no wrong answer, and links to nothing that is not there", () => {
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
