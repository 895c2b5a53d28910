import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, describe, expect, test } from "vitest";
import { compileFiles } from "#engine/compiler/compile-files.ts";
import type { CompiledSubmission } from "#engine/compiler/submission.ts";
import { callEach } from "#engine/testkit/context/batch-calls.ts";
import { addSteps, maxSteps, resetStepBudget } from "#lib/exercise";
import { NodeHarness } from "#lib/sim";
import { createTestFolder } from "#support/test-folder.ts";
import { libModules } from "../worker/lib-modules.ts";
import { loadSubmission } from "../worker/module-loader.ts";
import { canShareProcess } from "../worker/process-sharing.ts";
import { closeSandboxes, createSandboxProxy } from "../worker/sandbox-client/sandbox-proxy.ts";
import { checkSandboxSupport, createSandboxCommand } from "./launch.ts";

const unsupportedReason = checkSandboxSupport();
if (unsupportedReason) console.log(`Skipped the isolation tests: ${unsupportedReason}`);

const folder = createTestFolder();
const protocol = join(folder, "protocol.cjs");
writeFileSync(protocol, "exports.table = { rows: [] };");
afterAll(() => closeSandboxes());

type Callable = (...args: unknown[]) => unknown;
/** What a test's submission may export. */
interface Exports {
  run: Callable;
  create(): { run: Callable };
  Node: new () => { onMessage(): void; run: Callable };
}

function compile(text: string): CompiledSubmission {
  const submission = compileFiles({
    slug: "99-test",
    files: [{ file: "main.ts", path: "main.ts", text }],
    indexes: ['export { run, create, Node } from "./main.ts";'],
    libraries: Object.keys(libModules).map((id) => id.slice("#lib/".length)),
  });
  expect(submission.files[0]?.error).toBeUndefined();
  return submission;
}

/**
 * Loads a file into a single process, even if it imports all of a library. Nothing repeats these tests if it uses `try`.
 * The string "global object" becomes that object, as if the code had found a way past the compiler.
 */
async function loadShared(text: string): Promise<Exports> {
  const submission = compile(text);
  const files = submission.files.map((file) => ({
    ...file,
    code: file.code.replace('"global object"', "globalThis"),
    imports: [],
  }));
  const proxy = createSandboxProxy({ ...submission, files }, protocol, await createSandboxCommand());
  return proxy.instantiate() as unknown as Exports;
}

test.each([
  ['import { app, type Json } from "#lib/sim"; export const run = () => app; // try { console', true],
  ["export function run() { try { console.log(1); } catch {} }", true],
  ["export const run = () => new Float64Array(1);", false],
  ["export const run = () => ({ \\u0046loat16Array });", false],
  ["export const run = () => run < ({ a: Float32Array } as object) > (0);", false],
  ['import * as sim from "#lib/sim"; export const run = () => sim;', false],
  ['export { runHandler as run } from "#lib/sim";', false],
])("whether the nodes of `%s` may share a process is %s", (text, expected) => {
  expect(canShareProcess(compile(text))).toBe(expected);
});

/**
 * A node that collects every object that it can get hold of, including the results and errors of calling each function
 * in several ways. It tries to mark them all, and reports those that were already marked or are only partly frozen.
 */
const crawler = `
  import { Component } from "#lib/component";
  import { todo } from "#lib/exercise";
  import * as query from "#lib/query";
  import * as random from "#lib/random";
  import * as sim from "#lib/sim";
  import * as sql from "#lib/sql";
  import * as protocol from "#protocol/99-test";
  const getGlobal = () => this;
  function collect(paths, value, path) {
    if (Object(value) !== value || paths.has(value)) return;
    paths.set(value, path);
    collect(paths, Object.getPrototypeOf(value), path + ".__proto__");
    for (const key of Reflect.ownKeys(value))
      for (const part of Object.values(Object.getOwnPropertyDescriptor(value, key))) collect(paths, part, path + "." + String(key));
  }
  const createSamples = () => [undefined, "a", [1], new Map(), new Set(), /a/g, [1].values(), new Uint8Array(1), () => 0];
  export class Node {
    onMessage(ctx) {
      const paths = new Map();
      const syntax = [function* () {}, (function () { return arguments; })(), ((strings) => strings)\`\`, new Error()];
      const { app, canonical, copyAndFreeze, MisuseError, timerKey } = sim;
      const libs = [query, random, sql, protocol, app, canonical, copyAndFreeze, MisuseError, timerKey];
      collect(paths, { global: getGlobal(), syntax, libs, console }, "");
      // The spy poses as any argument, and keeps whatever is passed to its methods.
      const spy = new Proxy(() => {}, { get: () => spy, apply: (_, self, args) => (collect(paths, args, "spy()"), spy) });
      const functions = [...paths].filter(([value]) => typeof value === "function");
      for (const [call, path] of functions.filter(([, path]) => !/console|random$|Date/.test(path)))
        for (const sample of [...createSamples(), ...(path.includes(".libs") ? [spy] : [])])
          for (const attempt of [() => call.call(sample, sample), () => new call(sample)])
            try { collect(paths, attempt(), path + "()"); } catch (error) { collect(paths, error, path + " threw"); }
      const keep = (...args) => collect(paths, args, "component");
      const onStart = (inner) => {
        inner.disk.log.append([[]]);
        inner.disk.sync();
        inner.setTimer("tick", 1);
        inner.send("app", {});
        keep(inner, inner.disk.log.get(0), inner.disk.keys());
      };
      const component = new Component("a", { onStart }, keep);
      component.start({ setTimer: keep, disk: { keys: () => [], get: keep, set: keep, sync: keep } });
      collect(paths, { ctx, todo, sim, component }, "");
      const isShared = (value) => !Object.isFrozen(value) && Object.hasOwn(value, "mark");
      const marked = [...paths].filter(([value]) => isShared(value)).map(([, path]) => path);
      const writable = [...paths].filter(([value, path]) => !Object.isExtensible(value) && !Object.isFrozen(value) && !path.includes("()"));
      const markCount = [...paths.keys()].filter((value) => Reflect.defineProperty(value, "mark", { value: 1 })).length;
      ctx.send("app", { marked, writable: writable.map(([, path]) => path), hasMarked: markCount > 1000 });
    }
  }`;

describe.skipIf(unsupportedReason !== undefined)("nodes that share a process", () => {
  test("can't reach a common object that is mutable", async () => {
    const { Node } = await loadShared(crawler);
    for (const self of ["n1", "n2"]) {
      const [report] = new NodeHarness(new Node(), { self, peers: [] }).receive("app", {});
      expect(report?.message).toEqual({ marked: [], writable: [], hasMarked: true });
    }
  });

  test("can't store anything on the prototypes of iterator helpers, even in a cost test", async () => {
    const submission = compile(`
      export function run() {
        const helpers = ["map", "filter", "flatMap"].map((name) => [].values()[name](() => []));
        helpers.push([].values().take(1), [].values().drop(1), Iterator.from({ next() {} }));
        return helpers.filter((helper) => !Object.isFrozen(Object.getPrototypeOf(helper))).length;
      }`);
    const proxy = createSandboxProxy(submission, protocol, await createSandboxCommand());
    const counts = [(proxy.instantiate() as unknown as Exports).run()];
    await proxy.withMeteredInstance((instance) => void counts.push((instance as unknown as Exports).run()));
    expect(counts).toEqual([0, 0]);
  });

  test("have no clock, no shared random numbers, no last match and no promises", async () => {
    const { run } = await loadShared(`
      const read = (path) => path.split(".").reduce((value, name) => value?.[name], "global object");
      export function run(path) {
        try { return typeof read(path) === "function" ? read(path)() : read(path); } catch (error) { return error.message; }
      }`);
    const missing = `performance process Intl.DateTimeFormat Temporal Promise Array.fromAsync WeakRef FinalizationRegistry
      SharedArrayBuffer Atomics WebAssembly DisposableStack Buffer console RegExp.input RegExp.$1 RegExp.lastMatch Math.random`;
    expect(missing.split(/\s+/).filter((path) => run(path) !== undefined)).toEqual([]);
    for (const path of ["Date", "Date.now", "Date.now.__proto__"])
      expect(run(path)).toMatch(/is not available|without 'new'/);
  });

  test("have the same built-ins as at home, however the code gets at them", async () => {
    // The parameter keeps the compiler from rejecting any name, which leaves the module loader to hide it.
    const names = Object.getOwnPropertyNames(globalThis).filter(
      (name) => !/^(__|eval$|globalThis$)/.test(name),
    );
    const text = `
      const declare = (${names.filter((name) => name !== "undefined")}) => {};
      const listKeys = (value) => Reflect.ownKeys(Object(value)).map(String).sort();
      // Whether this hook exists depends on the host.
      const describe = (value) => [typeof value, listKeys(value).filter((key) => key !== "prepareStackTrace"), listKeys(value?.prototype)];
      export const run = () => ({ ${names.map((name) => `${name}: describe(typeof ${name} === "undefined" ? undefined : ${name})`)} });`;
    const atHome = ((await loadSubmission(compile(text), {})) as unknown as Exports).run();
    expect(atHome).toMatchObject({ Map: ["function", expect.anything(), expect.arrayContaining(["get"])] });
    expect((await loadShared(text)).run()).toEqual(atHome);
  });

  test("have no float arrays, and can't see the bits of a NaN that they have stored in a DataView", async () => {
    const { run } = await loadShared(`
      export function run() {
        const view = new DataView(BigUint64Array.of(0x7ff8123400000000n, 0n, 0n).buffer);
        const nan = view.getFloat64(0, true);
        view.setFloat64(0, { valueOf: () => nan }, true);
        view.setFloat32(8, nan, true);
        view.setFloat16(16, -nan, true);
        const floats = Reflect.ownKeys("global object").filter((name) => /Float\\d/.test(String(name)));
        return [floats, ...[...new BigUint64Array(view.buffer)].map((bits) => bits.toString(16))];
      }`);
    expect(run()).toEqual([[], "7ff8000000000000", "7fc00000", "7e00"]);
  });

  test("can't leave a position behind in the SQL tokenizer", async () => {
    const { create } = await loadShared(`
      import { parse } from "#lib/sql";
      const interrupt = (count) => ({ toString: () => (count-- > 0 ? "select a from t" : null.x) });
      export const create = () => ({
        run(count) {
          try { return parse(count ? { trim: () => interrupt(count) } : "select a from t"); } catch (error) { return error.message; }
        },
      });`);
    const expected = create().run(0);
    expect(create().run(2)).not.toEqual(expected);
    expect(create().run(0)).toEqual(expected);
  });

  test("can't get Node's `inspect` from the console", async () => {
    const { run } = await loadShared(`
      export function run(type = "nothing") {
        console.log({ [Symbol.for("nodejs.util.inspect.custom")]: (depth, options, inspect) => (type = typeof inspect) });
        return type;
      }`);
    expect(run()).toBe("nothing");
  });

  test("can't get a stack trace to catch an exception for them", async () => {
    const text = `
      const withMessage = (get) => Object.defineProperty(new Error(), "message", { get });
      export function run() {
        let hasThrown = false;
        withMessage(() => withMessage(() => { hasThrown = true; throw 1; }).stack).stack;
        const target = { get message() { return Error.captureStackTrace(inner) ?? inner.stack; } };
        const inner = { get message() { hasThrown = true; throw 1; } };
        Error.captureStackTrace(target);
        return target.stack && hasThrown;
      }`;
    expect(((await loadSubmission(compile(text), {})) as unknown as Exports).run()).toBe(true);
    expect((await loadShared(text)).run()).toBe(false);
  });

  test("can't get the module loader to catch an exception for them", async () => {
    const { run } = await loadShared(`
      import * as self from "./main.ts";
      const addGetter = () => Reflect.defineProperty(self, "run", { get: () => null.x });
      const whileLoading = addGetter();
      export const run = () => [whileLoading, addGetter()];`);
    expect(run()).toEqual([false, false]);
  });

  test("don't share module variables with each other or with plain functions", async () => {
    const { run, create, Node } = await loadShared(`
      export const run = ((count = 0) => () => ++count)();
      export const create = () => ({ run });
      export class Node { run() { return run(); } }`);
    expect([create().run(), run(), run(), create().run(), new Node().run(), new Node().run(), run()]).toEqual(
      [1, 1, 2, 1, 1, 1, 3],
    );
  });

  test("are dropped once the worker has let go of them, even in the middle of a test", async () => {
    const { Node } = await loadShared(
      "export class Node { bytes = new Uint8Array(5e7); run() { return this.bytes.length; } }",
    );
    const kept = new Node();
    // Together, these exceed the sandbox's memory limit.
    for (let i = 0; i < 35; i++) new Node();
    expect(kept.run()).toBe(5e7);
  });

  test("can do what ordinary code does, although the built-ins are frozen", async () => {
    const text = `
      class Custom extends RangeError { constructor() { super(); this.name = "Custom"; this.message = "m"; } }
      export function run() {
        const table = {};
        for (const key of ["constructor", "toString", "valueOf", "hasOwnProperty"]) table[key] = key;
        const bytes = new TextEncoder().encode("é😀");
        return [table, String(new Custom()), [...bytes], new TextDecoder().decode(bytes), atob(btoa("a")),
          structuredClone(new Map([[1, [2]]])), new Intl.Collator("en").compare("a", "B"), "ab".replace(/(a)/, "$1$1")];
      }`;
    const local = (await loadSubmission(compile(text), {})) as unknown as Exports;
    expect(JSON.stringify((await loadShared(text)).run())).toBe(JSON.stringify(local.run()));
  });

  test("report the file that failed to load", async () => {
    const { run } = await loadShared('throw new Error("not today");');
    expect(() => run()).toThrow(expect.objectContaining({ name: "ModuleLoadError", file: "main.ts" }));
  });

  test("get the calls of a batch one at a time, and within what is left of the step budget", async () => {
    const { run } = await loadShared(
      "export function run(n) { for (let i = 0; i < n; i++); return [n, arguments.length]; }",
    );
    resetStepBudget();
    addSteps(maxSteps - 20);
    expect(callEach(run, [3, 4])).toEqual([
      [3, 1],
      [4, 1],
    ]);
    expect(() => callEach(run, [3, 7])).toThrow(/steps without finishing/);
    resetStepBudget();
  });
});
