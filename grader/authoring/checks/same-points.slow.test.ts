/* Code must earn the same points at home as in the sandbox of a class. The full tier compares more wrong answers. */

import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, inject, test } from "vitest";
import { listCoreChapters } from "#engine/course/chapters.ts";
import { projectRoot, solutionPath } from "#engine/course/paths.ts";
import { Grader } from "#engine/runner/grader.ts";
import { checkSandboxSupport, createSandboxCommand } from "#engine/runner/sandbox/launch.ts";
import { WorkerPool } from "#engine/runner/worker-pool.ts";
import { buildVariantOverlay, listVariants } from "#engine/variants/variants.ts";
import { createTestFolder } from "#support/test-folder.ts";

const unsupportedReason = checkSandboxSupport();
if (unsupportedReason) console.log(`Skipped the comparison with class: ${unsupportedReason}`);

/** An edit to a solution's file: code for its top, and a text to replace. */
interface Case {
  readonly top?: string;
  readonly edit?: readonly [string, string];
  /** A part of the first failure at home. Without it, the code is correct. */
  readonly error?: string;
  readonly otherFile?: readonly [name: string, top: string];
}

const inClock = (code: string) => ["  let time = 0;", `  let time = 0; ${code}`] as const;
const changed = "of a built-in or a library";

const lamportCases: { [name: string]: Case } = {
  "a method of an array replaced": { edit: inClock("const seen = []; seen.push = () => 0;") },
  "methods of a Map, a function and a library's class replaced": {
    top: 'import { Stream } from "#lib/random";',
    edit: inClock("Object.assign(new Map(), { get: 1 }); (() => {}).call = 1; new Stream(1).int = 1;"),
  },
  "the iterator of an array replaced": { edit: inClock("const seen = []; seen[Symbol.iterator] = 1;") },
  "the next method of an iterator replaced": { edit: inClock("const keys = [].keys(); keys.next = 1;") },
  "the next method of an iterator replaced by Object.assign": {
    edit: inClock("Object.assign(new Map().keys(), { next() {} });"),
  },
  "an error class that is written without `class`": {
    top: "function Late() {} Late.prototype = Object.create(Error.prototype); Late.prototype.constructor = Late;",
  },
  "the constructor of an array replaced": { edit: inClock("Object.assign([], { constructor: Array });") },
  "an array, a Map and an iterator as tables, with keys in variables": {
    edit: inClock(`for (const key of ["constructor", "next", Symbol.iterator])
      for (const create of [() => [], () => new Map(), () => [].keys()]) {
        const tables = [create(), create(), create(), create()];
        tables[0][key] = 1;
        [tables[1][key]] = [1];
        tables[2] = Object.assign(tables[2], Object.fromEntries([[key, 1]]));
        Reflect.set(tables[3], key, 1);
        if (tables.some((table) => table[key] !== 1)) time = NaN;
      }`),
  },
  "a key that a built-in lacks deleted from it": {
    edit: inClock('const table = {}; delete table["constructor"].n;'),
  },
  "a built-in replaced and restored": {
    top: "function swap(owner, key) { const old = owner[key]; owner[key] = () => 0; owner[key] = old; }",
    edit: inClock('swap(Array.prototype, "at");'),
    error: 'changed the property "at" of a built-in',
  },
  "a built-in extended and restored": {
    edit: inClock("const p = Map.prototype; p.last ??= 1; delete p.last;"),
    error: changed,
  },
  "a library replaced and restored while loading": {
    top: 'import { Stream } from "#lib/random"; const p = Stream.prototype, { int } = p; Object.assign(p, { int: 1 }, { int });',
    error: changed,
  },
  "a built-in extended while loading": { top: "const p = Array.prototype; p.last = 1;", error: changed },
  "a built-in replaced in a call": {
    edit: inClock("const p = Object.getPrototypeOf([]); p.at = () => 0;"),
    error: changed,
  },
  "Object.prototype polluted through a key": {
    edit: inClock('const table = {}; table["__proto__"].n = 1;'),
    error: changed,
  },
  "a library patched": {
    top: 'import { Stream } from "#lib/random"; Stream.prototype.extra = 1;',
    error: changed,
  },
  "console.log replaced": { top: "console.log = () => {};", error: "read only" },
  "code generated from a string": { edit: inClock('(() => 0).constructor("")();'), error: "from a string" },
  "clocks that share a closure": {
    top: "const next = ((n = 0) => () => n++)();",
    edit: ["  let time = 0;", "  let time = next();"],
  },
  "clocks that share a static field": {
    top: "class Ids { static readonly last = { n: 0 }; static next() { return this.last.n++; } }",
    edit: ["  let time = 0;", "  let time = Ids.next();"],
  },
  "a constant changed through an alias": {
    top: "const initial = { n: 0 };",
    edit: inClock("const state = initial; time = state.n++;"),
  },
  "a constant that is sorted in place": {
    top: "const order = [2, 1]; const sort = (items) => items.sort();",
    edit: inClock("sort(order);"),
  },
  "a table that another file fills while loading": {
    top: "export const table = { a: 1 };",
    otherFile: ["vector.ts", 'import { table } from "./lamport.ts"; table.b = 2;'],
  },
  "a missing export in an import cycle": {
    top: 'import { larger } from "./vector.ts"; export const use = () => larger;',
    otherFile: ["vector.ts", 'import { canPrecede } from "./lamport.ts"; export const f = () => canPrecede;'],
    error: 'imports larger from "./vector.ts", which does not export it',
  },
  "a clock with a cyclic field": {
    edit: ["  return {", "  const ring = {}; ring.next = ring; return { ring,"],
  },
};

const vectorCases: { [name: string]: Case } = {
  "a returned object that changes later": {
    edit: ["{ ...counts }", "counts"],
    error: "a later event changed",
  },
  "an import of a file that lacks an export, in a cycle": {
    top: 'import { use } from "./lamport.ts"; export const f = () => use;',
    otherFile: ["lamport.ts", 'import { larger } from "./vector.ts"; export const use = () => larger;'],
    error: "imports larger",
  },
};

describe.skipIf(unsupportedReason !== undefined)("home and class agree on", async () => {
  const folder = createTestFolder();
  let graders: Grader[] = [];
  beforeAll(async () => {
    const pool = await WorkerPool.open(projectRoot, { sandbox: await createSandboxCommand() });
    graders = [await Grader.open({ root: projectRoot }), await Grader.open({ root: projectRoot, pool })];
  });
  afterAll(() => Promise.all(graders.map((grader) => grader.close())));

  async function gradeInBoth(chapter: string, overlay: readonly string[], part: string) {
    const [home, inClass] = await Promise.all(
      graders.map(
        async (grader) => (await grader.grade({ chapter, overlay, parts: [part], runs: 10 })).parts[0]!,
      ),
    );
    expect(inClass!.tests.map(({ status }) => status)).toEqual(home!.tests.map(({ status }) => status));
    expect(inClass!.points).toBe(home!.points);
    return [home!, inClass!].map(
      ({ tests }) => tests.find(({ status }) => status !== "passed")?.outcome.message,
    );
  }

  describe.each([
    ["08.1", "lamport.ts", lamportCases],
    ["08.2", "vector.ts", vectorCases],
  ])("%s with", (part, file, cases) => {
    test.each(Object.entries(cases))("%s", async (name, { top = "", edit, error, otherFile }) => {
      const solution = solutionPath(projectRoot, "08-clocks");
      const work = join(folder, name);
      mkdirSync(work);
      const read = (source: string) => readFileSync(join(solution, source), "utf8");
      const [before, after] = edit ?? ["", ""];
      expect(read(file)).toContain(before);
      writeFileSync(join(work, file), `${top}\n${read(file).replace(before, after)}`);
      if (otherFile) writeFileSync(join(work, otherFile[0]), `${otherFile[1]}\n${read(otherFile[0])}`);
      const [atHome, inClass] = await gradeInBoth("08-clocks", [work, solution], part);
      expect(atHome).toEqual(error && expect.stringContaining(error));
      if (error?.startsWith("imports")) expect(inClass).toBe(atHome);
    });
  });

  test("a result that is an instance of a class with methods", async () => {
    const solution = solutionPath(projectRoot, "08-clocks");
    const work = join(folder, "instance");
    mkdirSync(work);
    const text = readFileSync(join(solution, "hlc.ts"), "utf8").replace(
      "export function decodeHlc",
      "function decode",
    );
    const wrapper = `class Result { constructor(fields) { Object.assign(this, fields); } describe() {} }
      export const decodeHlc = (value) => new Result(decode(value));`;
    writeFileSync(join(work, "hlc.ts"), text + wrapper);
    expect(await gradeInBoth("08-clocks", [work, solution], "08.4")).toEqual([undefined, undefined]);
  });

  test("a class with private fields and a module constant, which its suite extends", async () => {
    const solution = solutionPath(projectRoot, "16-nosql-models");
    const work = join(folder, "extended");
    mkdirSync(work);
    const text = readFileSync(join(solution, "levels.ts"), "utf8");
    expect(text).toContain("this.#");
    writeFileSync(join(work, "levels.ts"), `export const defaults = { level: 0 };\n${text}`);
    expect(await gradeInBoth("16-nosql-models", [work, solution], "16.7")).toEqual([undefined, undefined]);
  });

  const stride = inject("tier") === "full" ? 20 : 1000;
  const wrongAnswers = (await listCoreChapters(projectRoot))
    .flatMap((slug) => listVariants(projectRoot, slug))
    .filter(({ kind }) => kind === "wrong")
    .filter(({ name }, i) => i % stride === 0 || name.includes("aliases"));
  test.each(wrongAnswers)("$slug/wrong/$name", async ({ slug, name, expect: expected }) => {
    await gradeInBoth(slug, buildVariantOverlay(projectRoot, slug, name), expected!.part);
  });
});
