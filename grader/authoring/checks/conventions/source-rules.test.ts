import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, test } from "vitest";
import { extractModuleComment, listLibModules } from "#book/text/doc-examples.ts";
import { listDocuments } from "#book/text/snippets.ts";
import { listCoreChapters, readProjectSource } from "#engine/course/chapters.ts";
import { listFiles } from "#engine/course/list-files.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { withTempFolder } from "#engine/course/temp-folder.ts";
import { checkFolderSizes, checkImportCycles, checkPackages, checkTypeNames } from "./project-rules.ts";
import { listSourceFiles, type ModuleSummary, parseSource } from "./source-files.ts";
import { checkWording, lintSource } from "./source-rules.ts";

describe("the project", () => {
  const modules: ModuleSummary[] = [];
  const violations: string[] = [];

  // Each file is parsed once, and only its summary is kept, because the syntax trees are large.
  beforeAll(() => {
    for (const path of listSourceFiles()) {
      const source = parseSource(path, readProjectSource(path));
      violations.push(...lintSource(source));
      modules.push({ path, imports: source.imports, exportedTypes: source.exportedTypes });
    }
  });

  test.each([
    /^lib\//,
    /^exercises\//,
    /^solutions\//,
    /\.tsx$/,
    /\.mjs$/,
    /^grader\/suites\/[^/]+\/scenarios\b/,
    /^grader\/suites\/[^/]+\/right\//,
  ])("has source files that match %s, so the rules for them aren't vacuous", (pattern) => {
    expect(modules.some(({ path }) => pattern.test(path))).toBe(true);
  });

  test("follows the source and import rules", () => {
    expect(violations).toEqual([]);
  });

  test("has unique exported type names", () => {
    expect(checkTypeNames(modules)).toEqual([]);
  });

  test("has no run-time import cycles", () => {
    expect(checkImportCycles(modules)).toEqual([]);
  });

  test("has no folder of more than 30 modules", () => {
    expect(checkFolderSizes(modules.map(({ path }) => path))).toEqual([]);
  });

  test("has only known packages in grader/, each with a README", () => {
    expect(checkPackages(listFiles(projectRoot, "grader"))).toEqual([]);
  });

  test("has only the entries that grader/suites/README.md lists in the folders of its own chapters", async () => {
    const rows = readProjectSource("grader/suites/README.md").matchAll(/^\| `(.+?)` \|/gm);
    const permitted = new Set([...rows].map(([, name]) => name));
    const paths = (await listCoreChapters(projectRoot)).flatMap((slug) =>
      listFiles(projectRoot, `grader/suites/${slug}`),
    );
    const toEntry = (path: string) => path.split(/(?<=\/)/)[3]?.replace(/^\d-[\w-]+/, "N-name");
    expect(paths.filter((path) => !path.includes("/.") && !permitted.has(toEntry(path)))).toEqual([]);
  });

  test("follows the wording rules in documents and settings", () => {
    const settings = ["package.json", "biome.json", "tsconfig.json", "grader/tsconfig.json", ".ci/run"];
    const paths = new Set([
      ...listDocuments(),
      ...["docs", "grader"]
        .flatMap((folder) => listFiles(projectRoot, folder))
        .filter((path) => path.endsWith(".md")),
      ...listFiles(projectRoot, ".github").filter((path) => /\.(md|ya?ml)$/.test(path)),
      ...settings,
    ]);
    expect([...paths].flatMap((path) => checkWording(path, readProjectSource(path)))).toEqual([]);
  });

  test("names no chapter in the linter's settings", () => {
    expect(readProjectSource("biome.json")).not.toMatch(/\/\d\d-/);
  });

  test.each(listLibModules())("has a module comment in lib/%s/index.ts", (name) => {
    const path = join(projectRoot, "lib", name, "index.ts");
    expect(existsSync(path)).toBe(true);
    expect(extractModuleComment(readFileSync(path, "utf8"))?.trim()).toBeTruthy();
  });
});

const lint = (path: string, text: string) => lintSource(parseSource(path, text)).join("\n");
const longFile = `${"\n".repeat(500)}const a = 1;`;
const longLine = `const a = "${"x".repeat(128)}";`;
const longFunction = `function f() {${"\n".repeat(70)}}`;

test.each([
  ["lib/sim/fooBar.ts", "kebab-case", ""],
  ["lib/sim/utils.ts", "too vague", ""],
  ["lib/sim/a.ts", "default export", "export default 1;"],
  ["lib/sim/a.ts", "uses any", "let a: any;"],
  ["grader/engine/runner/a.ts", "uses any", "let a: Map<string, any>[];"],
  ["grader/book/a.tsx", "uses any", "const a = <p>{b as any}</p>;"],
  ["lib/sim/a.ts", "enum", "enum A { b }"],
  ["solutions/05-a/b.ts", "Math.log", "const a = Math.log(2);"],
  ["solutions/05-a/b.ts", "Math.random", "const a = Math.random();"],
  ["solutions/05-a/b.ts", "**", "const a = (x: number) => x ** 0.5;"],
  ["grader/suites/05-a/scenarios/b.ts", "Math.log2", "const index = Math.log2(amount);"],
  ["exercises/05-a/b.ts", "locale", "keys.sort((a, b) => a.localeCompare(b));"],
  ["lib/sim/a.ts", "uses Date", "const a = Date.now();"],
  ["lib/sim/a.ts", "uses Date", "const a = new Date();"],
  ["grader/suites/05-a/scenarios.ts", "base seed", 'import { vary } from "#engine/testkit/index.ts";'],
  ["lib/sim/a.ts", "unfinished", "// FIXME: later"],
  ["lib/sim/a.ts", "unfinished", "// TODO later"],
  ["grader/engine/runner/a.ts", "machine-specific", `// see ${projectRoot}/x`],
  ["grader/engine/runner/a.ts", "package registry", "// see registry.npmjs.org"],
  ["grader/engine/runner/a.ts", "development history", "// as issue #2 asks"],
  ["lib/sim/a.ts", "has 501 lines", longFile],
  ["grader/engine/runner/a.test.ts", "has 501 lines", longFile],
  ["grader/suites/05-a/1-b.test.ts", "has 501 lines", longFile],
  ["lib/sim/a.ts", "a function of 71 lines", longFunction],
  ["grader/book/a.tsx", "a function of 71 lines", longFunction],
  ["lib/sim/a.ts", ":2 has 141 columns", `\n${longLine}`],
  ["solutions/05-a/b.ts", "has 141 columns", longLine],
  ["lib/sim/a.test.ts", "has 141 columns", `expect(a).toBe(\`\n${longLine}\n\`);`],
  ["lib/sim/a.test.ts", ":4 has 141 columns", `expect(a).toMatchInlineSnapshot(\`\n1\n\`);\n${longLine}`],
  ["lib/sim/a.ts", "tuple", "const [a, b] = [1, 2];"],
  ["lib/sim/a.test.ts", "tuple", "let [a = 0, b] = [c, d] as const;"],
  ["grader/suites/05-a/model/b.ts", "tuple", "if (c) [this.a, this.b] = [a, b];"],
  ["lib/sim/a.ts", "tuple", "[a, b] = [b, a + b];"],
  ["lib/sim/a.ts", "packs fields", "const a = { ...{ b, c }, d };"],
  ["grader/book/a.tsx", "packs props", "const a = <A {...{ b, c }} />;"],
])("%s is rejected with %j (%#)", (path, message, text) => {
  expect(lint(path, text)).toContain(message);
});

test("ordinary code is accepted", () => {
  const text =
    "const a = 2 ** 32;\nconst b = { Date: 1 };\nexport const c = Math.floor(Math.sqrt(a)) + b.Date;\n";
  expect(lint("lib/sim/a.ts", text)).toBe("");
});

test("a line may have 140 columns, and a row of an inline snapshot may have more", () => {
  expect(lint("lib/sim/a.ts", longLine.replace("x", ""))).toBe("");
  expect(lint("lib/sim/a.test.ts", `expect(a).toMatchInlineSnapshot(\`\n${longLine}\n\`);`)).toBe("");
});

test.each([
  ["lib/sim/a.ts", "[a, b] = [b, a];"],
  ["lib/sim/a.ts", "[a[i], a[j]] = [a[j] as T, a[i]!];"],
  ["lib/sim/a.ts", "const [, first] = [...items];"],
  ["lib/sim/a.ts", "const [min, max] = [a, b].sort(compare);"],
  ["exercises/05-a/b.ts", "const [a, b] = [1, 2];"],
  ["solutions/05-a/b.ts", "const [a, b] = [1, 2];"],
  ["grader/suites/05-a/right/b/c.ts", "const [a, b] = [1, 2];"],
])("%s may contain %s", (path, text) => {
  expect(lint(path, text)).toBe("");
});

test("a file may have 500 lines", () => {
  expect(lint("lib/sim/a.ts", longFile.slice(1))).toBe("");
});

test("listFiles skips node_modules at any depth", async () => {
  await withTempFolder(async (root) => {
    mkdirSync(join(root, "a/b/node_modules"), { recursive: true });
    for (const path of ["a/b/c.ts", "a/b/node_modules/d.ts"]) writeFileSync(join(root, path), "");
    expect(listFiles(root, "a")).toEqual(["a/b/c.ts"]);
  });
});

test.each(['a === "12-raft"', 'a.startsWith("19-")', 'a === "09"', 'has("19.7")'])(
  "only a chapter's own code may contain %s",
  (text) => {
    expect(lintSource(parseSource("lib/sim/a.ts", text)).join()).toContain("names a chapter");
    expect(lintSource(parseSource("grader/suites/20-lock-manager/a.ts", text))).toEqual([]);
  },
);

test.each([
  "expect(await page.title()).toBe(a);",
  "expect.soft(await readTitle()).not.toBe(a);",
  "expect([(await link.boundingBox())?.y]).toEqual(a);",
])("a browser test must poll instead of %s", (text) => {
  const path = "grader/book/a.slow.test.ts";
  const header = 'import { browser } from "#support/test-browser.ts";';
  expect(lint(path, header + text)).toContain("use expect.poll");
  expect(lint(path, header + text.replace(/expect.*?\(/, "await expect.poll(async () => "))).toBe("");
  expect(lint(path, text)).toBe("");
});
