/* Goes through the globals that this version of Node really has, so that a later one's additions are noticed. */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { listNodeGlobals } from "#engine/runner/test-globals.ts";
import { driveCluster } from "#lib/testing";
import { readOutputSync } from "#support/subprocess.ts";
import { createTestFolder } from "#support/test-folder.ts";
import { epochMs, loadNodes } from "./async.ts";

const file = join(createTestFolder(), "probe.mjs");
writeFileSync(
  file,
  `import crypto from "node:crypto";
  export class Probe {
    constructor(code) { this.code = code; }
    onStart() { this.result = new Function("nodeCrypto", "return " + this.code)(crypto); }
    onMessage() {}
  }`,
);
type Module = { Probe: new (code: string) => { result: unknown; onMessage(): void } };
const { Probe } = await loadNodes<Module>(file);

function evaluateInNode(code: string): unknown {
  const node = new Probe(code);
  driveCluster({ nodes: { n1: () => node }, eventually: () => true }).finish();
  return node.result;
}

const names = listNodeGlobals();

test("a node has each of Node's globals, with the same type", () => {
  const code = `JSON.stringify([${names.map((name) => `["${name}", "${name}" in globalThis, typeof ${name}]`)}])`;
  const onNode = readOutputSync(process.execPath, ["--no-warnings", "-p", code]);
  expect(JSON.parse(String(evaluateInNode(code)))).toEqual(JSON.parse(onNode));
});

test("only the network's globals are refused with advice about sockets", () => {
  const refused = evaluateInNode(
    `${JSON.stringify(names)}.filter((name) => globalThis[name]?.name === "refuse")`,
  );
  const aboutSockets = [...(refused as string[])].filter((name) => {
    try {
      return evaluateInNode(`${name}()`) === undefined;
    } catch (error) {
      expect(String(error)).toContain(`used ${name}`);
      return String(error).includes("sockets");
    }
  });
  expect(aboutSockets.sort()).toEqual([
    "BroadcastChannel",
    "MessageChannel",
    "MessagePort",
    "WebSocket",
    "fetch",
  ]);
});

test("a node that overwrites the language's built-ins, or reads its clock, changes none of the test's", () => {
  const members =
    "Temporal.Now.instant Temporal.Duration.from Intl.Collator WebAssembly.compile Atomics.wait Math.abs";
  const read = () => members.split(" ").map((path) => new Function(`return ${path}`)());
  const before = read();
  evaluateInNode(`[${members.split(" ").map((path) => `${path} = null`)}]`);
  expect(() => evaluateInNode("Temporal.Now.instant()")).toThrow("n1 used Temporal.Now.instant");
  expect(read()).toEqual(before);
  expect(new Function("return Temporal.Now.instant().epochMilliseconds")()).toBeGreaterThan(0);
  expect(evaluateInNode('Temporal.Duration.from({ seconds: 2 }).total("milliseconds")')).toBe(2000);
});

test("each kind of UUID has its version, and is the same in every run", () => {
  const time = epochMs.toString(16).padStart(12, "0");
  const prefixes = {
    randomUUID: "[\\da-f]{8}-[\\da-f]{4}-4",
    randomUUIDv7: `${time.slice(0, 8)}-${time.slice(8)}-7`,
  };
  expect(Object.keys(process.getBuiltinModule("crypto")).filter((name) => /uuid/i.test(name))).toEqual(
    Object.keys(prefixes),
  );
  for (const [name, prefix] of Object.entries(prefixes)) {
    const uuid = evaluateInNode(`nodeCrypto.${name}()`);
    expect(uuid).toMatch(new RegExp(`^${prefix}[\\da-f]{3}-[89ab][\\da-f]{3}-[\\da-f]{12}$`));
    expect(evaluateInNode(`nodeCrypto.${name}()`)).toBe(uuid);
  }
});
