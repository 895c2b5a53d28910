import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { AnyNode } from "#lib/sim";
import {
  always,
  type ClusterFailure,
  driveCluster,
  exploreCluster,
  fuzzCluster,
  replicas,
} from "#lib/testing";
import { createTestFolder } from "#support/test-folder.ts";
import { epochMs, loadNodes } from "./async.ts";

type Probe = AnyNode & { readonly seen: unknown[] };

const folder = createTestFolder();
let fileCount = 0;

/** Loads a node whose `onStart` has this body, in which `see` records a value. */
async function loadProbe(body: string, imports = "", members = "onMessage() {}") {
  const path = join(folder, `node-${fileCount++}.ts`);
  const source = `${imports}
    export class Probe {
      seen: unknown[] = [];
      async onStart(ctx) { const see = (value) => void this.seen.push(value); ${body} }
      ${members}
    }`;
  writeFileSync(path, source);
  return (await loadNodes<{ Probe: new (...args: unknown[]) => Probe }>(path)).Probe;
}

/** Runs such a node for 30 seconds, and returns what it saw. */
async function observe(body: string, imports = ""): Promise<unknown> {
  const Probe = await loadProbe(body, imports);
  const node = new Probe();
  driveCluster({ nodes: { n1: () => node }, eventually: () => true }).finish();
  return JSON.parse(JSON.stringify(node.seen));
}

test("ticks, microtasks, immediates and timers run in Node's order", async () => {
  const body = `
    setTimeout(see, 5, "timeout");
    setImmediate(see, "immediate");
    Promise.resolve("then").then(see);
    queueMicrotask(() => see("microtask"));
    process.nextTick(see, "tick");
    see(await Promise.resolve("hi").then(Buffer.from).then(String));`;
  expect(await observe(body)).toEqual(["tick", "then", "microtask", "hi", "immediate", "timeout"]);
});

test("timers and clocks use virtual time", async () => {
  const body = `
    const start = [performance.now(), process.hrtime.bigint()];
    const stamp = (name) => () => see([name, Date.now() - ${epochMs}]);
    const interval = setInterval(stamp("interval"), 400).unref();
    const refreshed = setTimeout(stamp("refreshed"), 1000);
    clearTimeout(+setTimeout(stamp("canceled"), 10));
    await sleep(900);
    clearInterval(interval);
    refreshed.refresh();
    await promisify(setTimeout)(100);
    see([performance.now() - start[0], Number(process.hrtime.bigint() - start[1]), new Date().toISOString()]);
    while (Date.now() < ${epochMs} + 1005) await new Promise(setImmediate);`;
  const imports =
    'import { setTimeout as sleep } from "node:timers/promises"; import { promisify } from "util";';
  expect(await observe(body, imports)).toEqual([
    ["interval", 400],
    ["interval", 800],
    [1000, 1e9, "2030-01-01T00:00:01.000Z"],
    ["refreshed", 1900],
  ]);
});

test("events, streams, signals and buffers work", async () => {
  const body = `
    const emitter = new (class extends EventEmitter {})();
    setTimeout(() => emitter.emit("ready", 1), 10);
    see(await once(emitter, "ready"));
    const stream = new PassThrough();
    stream.pipe(new PassThrough()).on("data", (chunk) => see(chunk instanceof Uint8Array && String(chunk)));
    stream.end("bytes");
    await once(emitter, "never", { signal: AbortSignal.timeout(50) }).catch((error) => see(error instanceof Error && error.name));
    see(structuredClone(new Map([[1, []]])).get(1) instanceof Array);`;
  const imports =
    'import EventEmitter, { once } from "node:events"; import { PassThrough } from "node:stream";';
  expect(await observe(body, imports)).toEqual([[1], "bytes", "AbortError", true]);
});

test("random values are the same in every run", async () => {
  const body = `
    see([Math.random(), crypto.randomUUID(), randomBytes(4).toString("hex"), randomInt(1e9)]);
    see([...crypto.getRandomValues(new Uint32Array(2))]);`;
  const imports = 'import { randomBytes, randomInt } from "node:crypto";';
  const seen = (await observe(body, imports)) as unknown[][];
  expect(seen[0]?.[1]).toMatch(/^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/);
  expect(new Set(seen.flat()).size).toBe(6);
  expect(await observe(body, imports)).toEqual(seen);
});

test.each([
  ["cjs", '/* License */ "use strict"; if (!exports) return;', true],
  ["cts", '"use strict"; const a: number = 1;', true],
  ["cjs", 'function f() {\n"use strict";\n}', false],
  ["cjs", '/*\n"use strict";\n*/', false],
  ["cjs", 'exports.a = 1;\n"use strict";', false],
])("a .%s file that starts with %j keeps its mode", async (extension, start, isStrict) => {
  const file = `mode-${fileCount++}.${extension}`;
  writeFileSync(join(folder, file), `${start}\nexports.isStrict = (function () { return !this; })();`);
  expect(await observe("see(isStrict);", `import { isStrict } from "./${file}";`)).toEqual([isStrict]);
});

test("nodes share no state, and a crash discards it along with the pending work", async () => {
  writeFileSync(
    join(folder, "counter.cjs"),
    "try { require('./optional'); } catch {} let count = 0; total = (globalThis.total ?? 0) + 1; exports.next = () => ++count + total;",
  );
  const Probe = await loadProbe(
    'see(next()); setTimeout(see, 100, "late");',
    'import { next } from "./counter.cjs";',
  );
  const created: Probe[] = [];
  const create = () => created[created.push(new Probe()) - 1] as Probe;
  const cluster = driveCluster({ nodes: replicas(2, create), eventually: () => true });
  cluster.crash("n1");
  cluster.finish();
  expect(created.map(({ seen }) => seen.join())).toEqual(["2", "2,late", "2,late"]);
});

test.each([
  'throw new Error("boom");',
  'await null; throw new Error("boom");',
  'void Promise.reject(new Error("boom")).then(see);',
  'setTimeout(async () => { await 1; await see(); throw new Error("boom"); }, 10);',
  'for await (const _ of [Promise.reject(new Error("boom"))]);',
  'const error = new Error("boom"); Promise.reject(error); try { for await (const _ of [Promise.reject(error)]); } catch {}',
  'process.nextTick(() => { throw new Error("boom"); });',
])("an error that nothing handles fails the run: %s", async (body) => {
  const error = await observe(body).catch((thrown: Error) => thrown);
  expect(error).toMatchObject({
    message: expect.stringContaining("threw Error: boom"),
    cause: { stack: expect.stringMatching(/node-\d+\.ts:4:/) },
  });
});

test("a rejection that is handled in the same event is no failure", async () => {
  const body = `
    const fail = async () => { await null; throw new Error("boom"); };
    const early = Promise.reject(1);
    await null;
    await early.catch(see);
    try { await fail(); } catch { see(2); }
    see((await Promise.allSettled([fail(), (async () => fail())()])).length + 1);
    await (class extends Promise {}).reject(4).catch(see);
    const adopted = new Promise((resolve) => resolve(new Promise((_, reject) => setTimeout(reject, 20, 5))));
    await new Promise((resolve) => setTimeout(resolve, 10));
    await adopted.catch(see);`;
  expect(await observe(body)).toEqual([1, 2, 3, 4, 5]);
});

const unused =
  `import net from "node:net"; import fs from "fs"; import { generateKeyPair } from "crypto";` +
  ` import { on, EventEmitter } from "events";
  class Socket extends net.Socket {}`;

test.each([
  ["net.connect(80)", /used net.connect, at .*node-\d+\.ts:5/],
  ["new Socket()", /used net.Socket/],
  ['await fs.promises.readFile("x")', /used fs.promises.readFile/],
  ['await fetch("http://localhost")', /used fetch/],
  ['generateKeyPair("ed25519", see)', /used crypto.generateKeyPair/],
  ['await crypto.subtle.digest("SHA-1", Buffer.alloc(1))', /used crypto.subtle.digest/],
  ['for await (const _ of on(new EventEmitter(), "x"));', /a promise of one of Node's own modules/],
  ["while (Date.now() > 0);", /read the clock a million times/],
])("what can't be simulated is an error, even if the node catches it: %s", async (code, message) => {
  await expect(observe(`try { ${code} } catch {}`, unused)).rejects.toThrow(message);
});

test("a module may be imported without being used, or be given another function", async () => {
  expect(await observe('net.connect = see; net.connect(net.isIP("::1"));', unused)).toEqual([6]);
});

test("a package that is imported late gets the function that replaced Node's", async () => {
  writeFileSync(
    join(folder, "late.cjs"),
    'const { connect } = require("net"); exports.open = () => connect("cjs");',
  );
  writeFileSync(join(folder, "late.mjs"), 'import { connect } from "node:net"; connect("esm");');
  const body = 'net.connect = see; (await import("./late.cjs")).open(); await import("./late.mjs");';
  expect(await observe(body, unused)).toEqual(["cjs", "esm"]);
});

test("a failure of an asynchronous node replays exactly", async () => {
  const Probe = await loadProbe(
    'setInterval(() => ctx.send(ctx.self === "n1" ? "n2" : "n1", { id: crypto.randomUUID() }), 500 + Math.random() * 100);',
    "",
    "async onMessage(_, __, message) { await null; this.seen.push(message.id); }",
  );
  const spec = {
    nodes: replicas(2, () => new Probe()),
    invariants: [
      always<Probe>("no repeats", ({ nodes }) =>
        nodes.every(({ seen }) => new Set(seen).size === seen.length),
      ),
    ],
  };
  let failure: ClusterFailure | undefined;
  try {
    fuzzCluster(spec);
  } catch (error) {
    failure = error as ClusterFailure;
  }
  expect(failure?.message).toContain("is duplicated");
  expect(() => fuzzCluster(spec, { replay: failure?.details.replay ?? "" })).toThrow(failure?.message);
  expect(() => exploreCluster(spec)).toThrow("n1 is asynchronous");
});

test("mistakes in loading are explained", async () => {
  await expect(loadNodes(join(folder, "absent.ts"))).rejects.toThrow("There is no file");
  await expect(loadProbe("see(x)", 'import x from "not-installed";')).rejects.toThrow(
    'needs "not-installed"',
  );
  await expect(loadProbe("", "import {")).rejects.toThrow("can't be loaded");
  await expect(observe("", "await new Promise((resolve) => setTimeout(resolve, 1));")).rejects.toThrow(
    "top-level await",
  );
  const Probe = await loadProbe("", "", "onMessage() {} get isLate() { return Date.now() > 0; }");
  expect(() => new Probe(() => {})).toThrow("nodes share nothing");
  const invariants = [
    always<{ isLate: boolean }>("it is late", ({ nodes }) => nodes.every(({ isLate }) => isLate)),
  ];
  expect(() => driveCluster({ nodes: { n1: () => new Probe() }, invariants })).toThrow(
    "A check called code of n1",
  );
});
