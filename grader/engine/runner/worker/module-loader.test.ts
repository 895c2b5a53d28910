import { expect, test } from "vitest";
import { compileFiles } from "#engine/compiler/compile-files.ts";
import { loadSubmission } from "./module-loader.ts";

/** Compiles and loads two files, and calls the `run` function that the first one exports. */
async function run(main: string, other = ""): Promise<unknown> {
  const files = Object.entries({ "main.ts": main, "other.ts": other });
  const submission = compileFiles({
    slug: "99-compiler",
    files: files.map(([file, text]) => ({ file, path: file, text })),
    indexes: ['export { run } from "./main.ts";'],
    libraries: [],
  });
  return ((await loadSubmission(submission, {})).run as () => unknown)();
}

test.each([
  ["a type imported without `type`", "import { T, a }", "({ T: a } as { T: T }).T", "export type T = number"],
  ["a default export", "import b", "b()", "export /* default */ default () => a"],
  ["a named default export", "import b", "b()", "export default function f() { return a }"],
  ["a namespace re-export", "import { all }", "all.a", 'export * as all from "./other.ts"'],
  ["an export list with a type", "import { b }", "b", "interface I {}\nexport { I, a as b }"],
  ["an enum", "import { E }", "E.A", "export enum E { A = a }"],
  ["a namespace", "import { N }", "N.b", "export namespace N { export const b = a }"],
  ["a variable named value", "import { a as value }", "value", ""],
])("links %s", async (_, clause, expression, other) => {
  const main = `\uFEFF#!/usr/bin/env node\n${clause} from "./other.ts"\nexport const run = () => ${expression}`;
  expect(await run(main, `export const a = 7;\n${other}`)).toBe(7);
});

test("a file that SWC reformats keeps its line numbers", async () => {
  const source = `enum Role {
    Follower, // the default
    Leader,
  }

  class Server {
    constructor(
      private readonly role: Role,
    ) {}
    fail() {
      return [this.role]
        .map((role) => role)
        .map(() => { throw new Error("line 13"); });
    }
  }
  export const run = () => new Server(Role.Leader).fail();`;
  await expect(run(source)).rejects.toMatchObject({
    stack: expect.stringMatching(/line 13\n.*main\.ts:13:/),
  });
});
