import { expect, onTestFinished, test, vi } from "vitest";
import { updateProgress } from "./progress-store.ts";
import { listUngradedParts, renumberStorage } from "./renumber-storage.ts";
import { readStoredJson, writeStored } from "./storage.ts";

test("storage from 1.3 loses the results of changed parts once", () => {
  const entries = new Map<string, string>();
  vi.stubGlobal("localStorage", {
    getItem: (key: string) => entries.get(key),
    setItem: (key: string, text: string) => entries.set(key, text),
    removeItem: (key: string) => entries.delete(key),
  });
  onTestFinished(() => void vi.unstubAllGlobals());
  writeStored("points/page", { "12.1": 9, "12.5": 9 });
  writeStored("hints/12.5", ["seen"]);
  writeStored("points/skips", [{ part: "12.5", step: 1, replaced: { "membership.ts": 7 } }]);
  renumberStorage();
  expect(readStoredJson("points/page")).toEqual({ "12.1": 9 });
  expect(entries.has("hints/12.5")).toBe(false);
  expect(listUngradedParts("12-raft")).toEqual(["12.6"]);

  vi.stubGlobal("dispatchEvent", () => true);
  updateProgress({ type: "graded", summaries: [{ part: "12.6", status: "passed" }], timeMs: 1 });
  renumberStorage();
  expect(listUngradedParts("12-raft")).toEqual([]);
  expect(readStoredJson("points/skips")).toMatchObject([{ part: "12.6" }]);
});
