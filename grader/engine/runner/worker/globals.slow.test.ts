/* Goes through the globals that this version of Node really has, so that a later one's additions are noticed. */

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { getMemberAdvice, isSubmissionGlobal } from "#engine/compiler/built-ins.ts";
import { compileFiles } from "#engine/compiler/compile-files.ts";
import { typeCheck } from "#engine/compiler/type-check.ts";
import { chapterPath, projectRoot } from "#engine/course/paths.ts";
import { readOutputSync } from "#support/subprocess.ts";
import { createTestFolder } from "#support/test-folder.ts";
import { checkSandboxSupport, createSandboxCommand } from "../sandbox/launch.ts";
import { listNodeGlobals } from "../test-globals.ts";
import { loadSubmission } from "./module-loader.ts";
import { closeSandboxes, createSandboxProxy } from "./sandbox-client/sandbox-proxy.ts";

const folder = createTestFolder();
afterAll(() => closeSandboxes());

const compile = (text: string) =>
  compileFiles({
    slug: "99-test",
    files: [{ file: "main.ts", path: "main.ts", text }],
    indexes: ['export { run } from "./main.ts";'],
    libraries: [],
  });
const call = (exports: object) => (exports as { run(): unknown }).run();

const names = listNodeGlobals();
const isRejected = (name: string) =>
  compile(`export const run = () => ${name};`).files[0]?.error !== undefined;
const available = names.filter((name) => isSubmissionGlobal(name) && !isRejected(name));

test.each(names.filter((name) => !available.includes(name)))("%s is refused with a reason", async (name) => {
  const exports = await loadSubmission(compile(`export const run = () => ${name}.a;`), {});
  expect(() => call(exports)).toThrow(
    new RegExp(`uses ${name}[;,] \\w|${name} is not defined in a node: \\w`),
  );
});

test("the table of restrictions lists every global that a node has, apart from the language's own", () => {
  const list = "Object.getOwnPropertyNames(globalThis).join()";
  const language = process.getBuiltinModule("vm").runInNewContext(list).split(",");
  const page = readFileSync(chapterPath(projectRoot, "how-a-node-works.md"), "utf8");
  const section = page.slice(page.indexOf("## Restrictions"));
  const added = available.filter((name) => !language.includes(name));
  const removed = names.filter((name) => language.includes(name) && !available.includes(name));
  expect([...added, ...removed].filter((name) => !section.includes(`\`${name}\``))).toEqual([]);
});

test("every global and method that a node has is typed", async () => {
  const listMethods = (owner: object = {}) =>
    Object.entries(Object.getOwnPropertyDescriptors(owner))
      .filter(([key, { value }]) => typeof value === "function" && !/^(__|constructor$|prototype$)/.test(key))
      .map(([key]) => key);
  // TypeScript leaves out what only V8 or a debugger has.
  const untyped =
    /^(Error\.(capture|prepare)StackTrace|console\.(Console|context|createTask|profile(End)?|timeStamp))$/;
  const uses = available.flatMap((name) => {
    const owner = Object(Reflect.get(globalThis, name));
    const statics = listMethods(owner).filter((key) => !getMemberAdvice(name, key));
    const methods = name === "Iterator" ? [] : listMethods(owner.prototype);
    return [
      name,
      ...statics.map((key) => `${name}.${key}`),
      ...methods.map((key) => `${name}.prototype.${key}`),
    ];
  });
  const typed = uses.filter((use) => !untyped.test(use) && !/^console\._/.test(use));
  writeFileSync(join(folder, "main.ts"), `import "#lib/sim";\nexport const all = [\n${typed.join(",\n")}];`);
  expect((await typeCheck(projectRoot, [folder], createTestFolder())).map(({ message }) => message)).toEqual(
    [],
  );
});

const idioms = [
  "[structuredClone({ a: Float64Array.of(1.5) }).a[0], ArrayBuffer.isView(new Float32Array(1)), String(new Float16Array(2))]",
  "((b) => [structuredClone(b, { transfer: [b] }).byteLength, b.byteLength])(new ArrayBuffer(4))",
  "((d) => d.decode(Uint8Array.of(0xc3), { stream: true }) + d.decode(Uint8Array.of(0xa9)))(new TextDecoder())",
  "[false, true].map((ignoreBOM) => new TextDecoder('utf8', { ignoreBOM }).decode(Uint8Array.of(0xef, 0xbb, 0xbf)).length)",
  "[Uint16Array.of(0x6261), new DataView(Uint8Array.of(97, 98).buffer, 1), Uint8Array.of(99).buffer]" +
    ".map((b) => new TextDecoder().decode(b))",
  "((d) => [d.encoding, d.fatal, d.ignoreBOM, new TextEncoder().encoding])(new TextDecoder('UTF-16LE', { fatal: true }))",
  "((b) => [new TextEncoder().encodeInto('aéé', b.subarray(1)), [...b]])(Uint8Array.of(7, 7, 7, 7, 7))",
  "fail(() => new TextDecoder('utf-8', { fatal: true }).decode(Uint8Array.of(255)))",
  "[() => new TextDecoder('none'), () => atob('*'), () => structuredClone(() => {})].map(fail)",
  "[...Iterator.concat([1], new Set([2]))]",
];
const body = `
  const fail = (action) => { try { action(); } catch (e) { return [e.name, e.code, e instanceof TypeError, e instanceof RangeError]; } };
  return JSON.stringify([${idioms}]);`;
const hosts = checkSandboxSupport() === undefined ? ["at home", "in a sandbox"] : ["at home"];

test.each(hosts)("the globals that are replaced behave as in Node, %s", async (host) => {
  const submission = compile(`export function run() { ${body} }`);
  const protocol = join(createTestFolder(), "protocol.cjs");
  writeFileSync(protocol, "");
  const exports =
    host === "at home"
      ? await loadSubmission(submission, {})
      : createSandboxProxy(submission, protocol, await createSandboxCommand()).instantiate();
  const onNode = readOutputSync(process.execPath, ["-p", `(() => { ${body} })()`]);
  expect(JSON.parse(String(call(exports)))).toEqual(JSON.parse(onNode));
});
