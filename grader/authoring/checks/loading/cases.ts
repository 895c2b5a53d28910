/* Ordinary TypeScript mistakes and valid programs, which every host must load in the same way. */
import { libModules } from "#engine/runner/worker/lib-modules.ts";

/** A file named slip.ts, whose function `run` returns 7 if all is well. */
export interface LoadingCase {
  readonly name: string;
  readonly code: string;
  /** The text of other.ts. */
  readonly other?: string;
  /** A part of the explanation, if the code fails. */
  readonly error?: string;
}

const run = (expression: string) => `export const run = () => ${expression};`;
const seven = "export const seven = 7; export interface Shape { size: number }";
const fromOther = (clause: string, expression: string) =>
  `import ${clause} from "./other.ts";\n${run(expression)}`;
const libNames = [...new Set(Object.values(libModules).flatMap(Object.keys))];
const browserNames =
  "window self name location status event origin length close postMessage onmessage document".split(" ");

/** Returns code that throws unless reading each of the names throws. */
function expectUnbound(names: readonly string[]): string {
  return `export { check as run };
  function check() {
    for (const read of [${names.map((name) => `() => ${name}`)}]) {
      try { read(); } catch (error) { if (error instanceof ReferenceError) continue; }
      throw new Error("This has a value: " + read);
    }
    return 7;
  }`;
}

const importCases: readonly LoadingCase[] = [
  {
    name: "a value imported with `import type`",
    code: `import type { app, NodeId } from "#lib/sim";\n${run("app.length + 4")}`,
    error:
      'with `import type`, which is erased before the code runs. Import it without `type`: `import { app } from "#lib/sim"`',
  },
  {
    name: "a value imported with an inline `type`",
    code: fromOther("{ type seven as n }", "n"),
    error: 'Import it without `type`: `import { seven as n } from "./other.ts"`',
  },
  {
    name: "a value imported as a type, in code that never runs",
    code: fromOther("type { seven }", "(run ? 7 : seven)"),
  },
  {
    name: "types imported without `type`",
    code: `import { NodeId } from "#lib/sim";\n${fromOther("{ Shape, seven }", "seven as Shape | NodeId")}`,
  },
  {
    name: "a type re-exported without `type`",
    code: `export { Shape } from "./other.ts";\n${run("7")}`,
    error: "write `export type`",
  },
  {
    name: "a library's type re-exported without `type`",
    code: `export { NodeId } from "#lib/sim";\n${run("7")}`,
    error: "write `export type`",
  },
  {
    name: "a name that was never imported",
    code: run("({ app })"),
    error: 'Import it at the top of the file: `import { app } from "#lib/sim"`',
  },
  { name: "every export of lib, never imported", code: expectUnbound(libNames) },
  {
    name: "an unused import of a name that doesn't exist",
    code: `import { nothing } from "#lib/sim";\n${fromOther("{ eight }", "7")}`,
  },
  {
    name: "a used import of a name that doesn't exist",
    code: `import { App } from "#lib/sim";\n${run("App")}`,
    error: "no such export. Check its spelling",
  },
  {
    name: "a missing `export`",
    code: fromOther("{ eight }", "eight"),
    other: `${seven} const eight = 8;`,
    error: "write `export` before its declaration",
  },
  {
    name: "a file without any `export`",
    code: fromOther("{ get }", "get()"),
    other: "const get = () => 7;",
    error: "write `export` before its declaration",
  },
  {
    name: "a missing extension",
    code: `import { seven } from "./other";\n${run("seven")}`,
    error: 'write "./other.ts"',
  },
  {
    name: "a .js extension",
    code: `import { seven } from "./other.js";\n${run("seven")}`,
    error: 'write "./other.ts"',
  },
  {
    name: "the wrong case in a file name",
    code: `import { seven } from "./Other.ts";\n${run("seven")}`,
    error: 'write "./other.ts"',
  },
  {
    name: "a default import of a library",
    code: `import sim from "#lib/sim";\n${run("sim.app")}`,
    error: "name what you need in braces",
  },
  {
    name: "a default import of a named export",
    code: fromOther("seven", "seven"),
    error: "Put the name in braces",
  },
  { name: "a default export", code: fromOther("get", "get()"), other: "export default () => 7;" },
  {
    name: "`import *`",
    code: `import * as sim from "#lib/sim";\n${fromOther("* as all", 'sim.app === "app" && all.seven')}`,
  },
  {
    name: "a duplicate import",
    code: `import { seven } from "./other.ts";\n${fromOther("{ seven }", "seven")}`,
    error: "remove one of the two",
  },
  {
    name: "an import that is also imported as a type",
    code: `import type { seven } from "./other.ts";\n${fromOther("{ seven }", "seven")}`,
  },
  {
    name: "a declaration with the name of an import",
    code: `${fromOther("{ seven }", "seven()")}\nfunction seven() { return 7; }`,
    error: "remove one of the two",
  },
  {
    name: "an import cycle between functions",
    code: `${fromOther("{ get }", "get()")}\nexport const n = 7;`,
    other: 'import { n } from "./slip.ts"; export const get = () => n;',
  },
  {
    name: "an import cycle that is needed while loading",
    code: `${fromOther("{ Child }", "new Child()")}\nexport class Base {}`,
    other: 'import { Base } from "./slip.ts"; export class Child extends Base {}',
    error: "Move what both files need into a third one",
  },
  {
    name: "an assignment to an import, which changes only the local variable",
    code: fromOther("{ seven }", "(seven = 7)"),
  },
  { name: "`require`", code: run('require("./other.ts")'), error: "write an `import` line" },
];

const languageCases: readonly LoadingCase[] = [
  {
    name: "a duplicate declaration",
    code: `const a = 1;\nconst a = 2;\n${run("a")}`,
    error: "remove one of the two",
  },
  {
    name: "a use before initialization",
    code: `const a = b;\nconst b = 7;\n${run("a")}`,
    error: "b is used before its declaration has run. Move",
  },
  {
    name: "an assignment to a constant",
    code: run("{ const a = 6; a++; return a; }"),
    error: "Declare it with `let`",
  },
  {
    name: "an assignment to an undeclared name",
    code: run("{ ({ total = 7 } = {}); }"),
    error: "total is not defined. Check its spelling",
  },
  {
    name: "a field without `this`",
    code: `class A { size = 7; get() { return size; } }\n${run("new A().get()")}`,
    error: "needs `this.`",
  },
  {
    name: "an enum, a namespace and a parameter property",
    code: `enum E { A = 3, B = A + 1 }
    namespace N { export const n = 3; }
    class C { constructor(readonly n: number) {} }
    ${run("new C(E.B + N.n).n")}`,
  },
  {
    name: "a field without an initializer, which resets the parent's",
    code: `class A { n = 1; }
    class B extends A { n: number; }
    class C extends A { declare n: number; }
    ${run("(new B().n ?? 6) + new C().n")}`,
  },
  {
    name: "every kind of scope",
    code: `export function run(name = 1, { self = name, ...rest } = {}) {
      { var status = 1; }
      switch (name) { case 1: let event = 0; status += event; }
      try { throw 1; } catch (origin) { status += origin; }
      length: for (const length of [1]) { status += length; continue length; }
      const Class = class location { static get() { return location ? 1 : 0; } };
      return status + self + Class.get() + close() + arguments.length + (function top(n) { return n ? top(0) : 1; })(1);
      function close() { return rest ? 1 : 0; }
    }`,
  },
  {
    name: "top-level await",
    code: `const n = await 7;\n${run("n")}`,
    error: "send a message or set a timer",
  },
  {
    name: "a byte order mark and CRLF",
    code: `\uFEFF// A comment.\r\n\r\n${run("nothing")}\r\n`,
    error: "nothing is not defined",
  },
];

const globalCases: readonly LoadingCase[] = [
  { name: "`process`", code: run("process.pid"), error: "a node can access only its ctx" },
  { name: "`Buffer`", code: run('Buffer.from("a")'), error: "use a Uint8Array" },
  {
    name: "the globals of browsers and of CommonJS",
    code: expectUnbound([...browserNames, "module", "exports", "__dirname"]),
  },
  {
    name: "a browser's global that is a parameter elsewhere",
    code: `const f = (name: string) => name;\n${run("f(name)")}`,
    error: "name is not defined",
  },
  {
    name: "a host's global that is declared only where the use can't see it",
    code: expectUnbound([
      "{ switch (name) { case 1: const name = 1; } }",
      "{ (function (a = self) { var self; })(); }",
      "{ ((a = () => WebAssembly) => { var WebAssembly; a(); })(); }",
      "{ switch (1) { case 1: switch (WebAssembly) { default: let WebAssembly; } } }",
    ]),
  },
  {
    name: "variables of a `switch` and of a function's body",
    code: `export function run(self = 1, a = self) {
      { var name = 2; }
      switch (name) { case 2: const status = 4; switch (status) { default: return a + name + status; } }
    }`,
  },
  {
    name: "every kind of assignment to one of Node's globals",
    code: expectUnbound(
      [
        ...["Event = 1", "Event++", "[Event] = [1]", "[Event = 1] = []", "[...Event] = [1]"],
        ...["({ Event } = {})", "({ a: Event } = {})", "({ Event = 1 } = {})", "({ ...Event } = {})"],
        ...["for (Event of [1]);", "for (Event in [1]);", "for ([(Event)] of [[1]]);"],
      ].map((statement) => `{ ${statement} }`),
    ),
  },
  {
    name: "reading one of Node's globals inside a pattern",
    code: `export function run() { let a, b; ({ [Event]: a, b = Event } = { undefined: 7 }); return b ?? a; }`,
  },
  {
    name: "a class that both hosts have",
    code: run("new AbortController()"),
    error: "AbortController is not defined",
  },
  {
    name: "testing for globals",
    code: run(
      'typeof self + typeof (Event) === "undefinedundefined" && (navigator?.hardwareConcurrency ?? 7)',
    ),
  },
  { name: "`this` at the top of a file", code: run("this.location ?? this.process ?? 7") },
  {
    name: "the supplied globals",
    code: run(
      'structuredClone(new Float64Array([6]).length) + new TextEncoder().encode(atob(btoa("abcdef"))).length',
    ),
  },
  {
    name: "an inherited method that an object replaces",
    code: run("{ const list = []; list.push = () => 7; return list.push(); }"),
  },
  {
    name: "a module constant that is changed through an alias",
    code: `const initial = { n: 6 };\n${run("{ const state = initial; return ++state.n; }")}`,
  },
  {
    name: "a class that reads the clock",
    code: run("Temporal.Now.instant()"),
    error: "Temporal is not defined",
  },
  {
    name: "methods that are newer than Node 26",
    code: run("[Math.sumPrecise, Iterator.zip, [].values().join].some(Boolean) ? 0 : 7"),
  },
  {
    name: "recent additions to JavaScript",
    code: `export function run() {
      const pattern = new RegExp(RegExp.escape("a.b"));
      const bytes = Uint8Array.fromHex("07ff").toBase64();
      const text = [pattern.test("axb"), /(?i:a)/.test("A"), bytes, new Float16Array([1.5])[0], ...Iterator.concat([1], [2])].join();
      return text === "false,true,B/8=,1.5,1,2" ? 7 : text;
    }`,
  },
  {
    name: "the methods of sets and iterators",
    code: `export function run() {
      const odd = [5, 3, 1];
      const [a, b] = [new Set(odd), new Set([1, 3])];
      const sets = [a.union(b), a.intersection(b), a.difference(b), b.symmetricDifference(a)].map((set) => [...set].join(""));
      const tests = [b.isSubsetOf(a), b.isSupersetOf(a), a.isDisjointFrom(b), a.keys().some((n) => n > 4), a.keys().every((n) => n > 4)];
      const chain = Iterator.from(odd).drop(1).flatMap((n) => [n, n]).map((n, i) => n + i).filter((n) => n !== 4).take(2).toArray();
      const groups = [Object.groupBy(odd, (n) => n > 2).true, Map.groupBy(odd, (n) => n > 2).get(false)];
      const others = [a.values().reduce((x, y) => x + y), a.values().find((n) => n < 4), new Map().getOrInsert(1, 2)];
      const text = [sets, tests.map(Number), chain, groups, others].join(" ");
      return text === "531,13,5,5 1,0,0,1,0 3,3 5,3,1 9,3,2" ? 7 : text;
    }`,
  },
];

export const loadingCases = [...importCases, ...languageCases, ...globalCases];

/** Returns the files of a case, by name. */
export function listCaseFiles({ code, other = seven }: LoadingCase): { [file: string]: string } {
  return { "slip.ts": code, "other.ts": other };
}
