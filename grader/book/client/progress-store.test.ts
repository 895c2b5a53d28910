import { afterEach, expect, test, vi } from "vitest";
import { applyEvents, type LearnerEvent } from "#engine/progress/events.ts";
import { parseProgress } from "#engine/progress/record.ts";
import * as localApi from "./local-api.ts";
import { isUnstored, listStoredKeys, removeStored } from "./storage.ts";

const id = "01/seat";
const repairKey = `progress/repairs/${id}`;
const edit = (text?: string): LearnerEvent => ({ type: "repair-edited", id, repair: { text } });

afterEach(() => {
  listStoredKeys("").forEach(removeStored);
  vi.restoreAllMocks();
  vi.unstubAllGlobals();
  vi.useRealTimers();
});

/** Replaces localStorage with one that refuses the keys that don't fit. */
function stubStorage(entries: { [key: string]: string } = {}) {
  const storage = { entries, fits: (_key: string): boolean => true };
  const methods = {
    getItem: (key: string) => entries[key],
    removeItem: (key: string) => delete entries[key],
    setItem(key: string, text: string) {
      if (!storage.fits(key)) throw new Error("Storage is full.");
      entries[key] = text;
    },
  };
  vi.stubGlobal("localStorage", Object.setPrototypeOf(entries, methods));
  return storage;
}

/** Makes the next page one that `npm start` serves. */
function stubServer(record: object = {}) {
  const server = { progress: parseProgress(record).progress, checks: {}, isRunning: true };
  vi.spyOn(localApi, "isLocalServer", "get").mockReturnValue(true);
  vi.stubGlobal("location", { origin: "http://localhost" });
  vi.stubGlobal("document", {
    getElementById: () => ({ textContent: JSON.stringify(server) }),
  });
  vi.stubGlobal("fetch", async (_url: string, { body = "[]" }) => {
    if (!server.isRunning) throw new Error("The server is stopped.");
    server.progress = applyEvents(server.progress, JSON.parse(body), Date.now());
    return { ok: true, json: async () => server };
  });
  return server;
}

let pageCount = 0;

/** Loads a new instance of the store. Resetting all modules would disturb the test files that share this process. */
async function openPage() {
  listStoredKeys("").filter(isUnstored).forEach(removeStored);
  vi.stubGlobal("addEventListener", () => {});
  vi.stubGlobal("dispatchEvent", () => true);
  const url = `./progress-store.ts?page=${pageCount++}`;
  const page: typeof import("./progress-store.ts") = await import(url);
  page.openProgress([]);
  await page.syncProgress();
  return page;
}

test.each([true, false])("a repair is saved once the server has it (storage works: %s)", async (works) => {
  stubStorage().fits = () => works;
  const server = stubServer();
  const page = await openPage();
  vi.useFakeTimers();
  server.isRunning = false;
  page.updateProgress(edit("// mine"));
  expect([await page.confirmSaved(), page.isRepairSaved(id)]).toEqual([false, false]);
  server.isRunning = true;
  await vi.runAllTimersAsync();
  expect([server.progress.repairs[id]?.text, page.isRepairSaved(id)]).toEqual(["// mine", true]);
});

test("an event that the next page recovers keeps its time", async () => {
  stubStorage();
  const server = stubServer();
  const page = await openPage();
  vi.useFakeTimers({ now: 1 });
  server.isRunning = false;
  page.updateProgress({ type: "path-chosen", choice: "main" });
  await page.syncProgress();
  vi.useRealTimers();
  stubServer({ general: { choice: "whole", choiceTimeMs: 2 } });
  expect((await openPage()).readProgress().general.choice).toBe("whole");
});

test("an entry that didn't fit is stored later, unless another tab has replaced it", async () => {
  const storage = stubStorage();
  const page = await openPage();
  storage.fits = () => false;
  page.updateProgress(edit("// mine"));
  page.updateProgress({ type: "graded", summaries: [{ part: "01.1", status: "failed" }], timeMs: 1 });
  expect(page.isRepairSaved(id)).toBe(false);
  storage.fits = () => true;
  storage.entries["progress/results/01.1"] = '{"status":"passed"}';
  page.updateProgress({ type: "puzzle-won", id, moves: 3 });
  expect(storage.entries[repairKey]).toContain("// mine");
  expect([page.isRepairSaved(id), page.readScore("01.1")?.status]).toEqual([true, "passed"]);
});

test.each(["points/page", "quiz-progress", `puzzle/${id}`, "predictions/01-first-node", "hints/01.1"])(
  "a damaged %s of release 2.0 is reported",
  async (key) => {
    stubStorage({ [key]: "{", "part-numbering-2": "[]" });
    expect((await openPage()).readProgress().general.notice).toContain("was damaged");
  },
);

test("scores from release 1.3 stay where they are, and aren't credited to today's parts", async () => {
  const { entries } = stubStorage({ "points/page": '{"01.1":9}', "hints/01.1": '["A hint"]' });
  const { results, hints, general } = (await openPage()).readProgress();
  expect([results, hints, entries["points/page"]]).toEqual([{}, {}, '{"01.1":9}']);
  expect(general.notice).toContain("from release 1.3");
});

test("the learner is told where a second repair from release 2.0 is", async () => {
  stubStorage({ [`puzzle-code/${id}`]: "// second" });
  stubServer({ repairs: { [id]: { text: "// first" } } });
  const { repairs, general } = (await openPage()).readProgress();
  expect(repairs[id]?.text).toBe("// first");
  expect(general.notice).toContain(`puzzle-code/${id}`);
});

test("a conversion that ran out of room is finished later, and undoes nothing", async () => {
  const skip = { part: "08.1", step: 1, replaced: { "lamport.ts": 7 } };
  const storage = stubStorage({
    "part-numbering-2": "[]",
    "points/path": '{"choice":"whole","latest":"01.2"}',
    "points/skips": JSON.stringify([skip]),
    [`puzzle-code/${id}`]: "// old",
    "puzzle-code/02/long": "// long",
  });
  storage.fits = (key) => !key.endsWith("long");
  const page = await openPage();
  expect(page.listSkips()).toEqual([skip]);
  page.updateProgress({ type: "path-chosen", choice: "main" });
  page.updateProgress({ type: "step-edited", part: "01.4", step: 1 });
  page.updateProgress({ type: "skip-undone", skip });
  page.updateProgress(edit());
  storage.fits = () => true;
  const { general, repairs } = (await openPage()).readProgress();
  expect(general).toMatchObject({ choice: "main", latest: "01.4", skips: [] });
  expect(repairs).toEqual({ [id]: {}, "02/long": { text: "// long" } });
});
