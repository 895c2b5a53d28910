import { beforeEach, expect, test } from "vitest";
import { createTestFolder } from "#support/test-folder.ts";
import { resetOutput, submissionConsole } from "../worker/console.ts";
import { limitSharing, resetSharing } from "../worker/sharing.ts";
import { PassExchange } from "./run-ahead.ts";

beforeEach(() => {
  resetSharing("instance");
  return () => resetSharing("process");
});

/** Has an assistant run four tests, of which the second is `run`, and returns the indexes of the passes that a worker takes. */
async function listTakenPasses(run: () => void, afterward = () => {}) {
  const folder = createTestFolder();
  const tests = [() => {}, run, () => {}, () => {}].map((run, i) => ({ name: String(i), run }));
  await new PassExchange(folder, new Set(["Server"])).assist(tests);
  resetOutput();
  resetSharing("instance");
  afterward();
  const usedExports = new Set<string>();
  const worker = new PassExchange(folder, usedExports);
  const taken = [0, 1, 2, 3].filter((index) => worker.take(index)?.status === "passed");
  expect([...usedExports]).toEqual(taken.length > 0 ? ["Server"] : []);
  return taken;
}

test("a worker takes the assistant's passes, with the exports that they used", async () => {
  expect(await listTakenPasses(() => {})).toEqual([0, 1, 2, 3]);
});

test("the assistant stops at a test that fails, prints or changes a module", async () => {
  expect(await listTakenPasses(() => expect.fail())).toEqual([2, 3]);
  expect(await listTakenPasses(() => submissionConsole.log("here"))).toEqual([2, 3]);
  expect(await listTakenPasses(() => limitSharing("process"))).toEqual([2, 3]);
});

test("a worker whose own tests have changed a module takes no passes", async () => {
  const pass = () => {};
  expect(await listTakenPasses(pass, () => limitSharing("process"))).toEqual([]);
});

test("the assistant stops at a test that the worker has started", async () => {
  const folder = createTestFolder();
  const ran: number[] = [];
  const tests = [0, 1, 2].map((index) => ({ name: String(index), run: () => ran.push(index) }));
  new PassExchange(folder, new Set()).take(1);
  await new PassExchange(folder, new Set()).assist(tests);
  expect(ran).toEqual([2]);
});
