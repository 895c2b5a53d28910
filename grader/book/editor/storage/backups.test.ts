import { afterEach, expect, test, vi } from "vitest";
import { crowdedLength } from "#book/client/storage.ts";
import { addPass, listPasses } from "./backups.ts";

vi.mock("#book/client/progress-store.ts", () => ({ listSkips: () => [] }));
afterEach(() => vi.unstubAllGlobals());

test("a full browser keeps a part's latest whole pass, and no piece of one that doesn't fit", () => {
  const stored = Object.create({
    getItem: (key: string) => stored[key] ?? null,
    setItem(key: string, text: string) {
      if (text.length > 1000) throw new DOMException("Full", "QuotaExceededError");
      stored[key] = text;
    },
    removeItem: (key: string) => delete stored[key],
  });
  stored.other = "x".repeat(crowdedLength);
  vi.stubGlobal("localStorage", stored);
  const save = (fingerprint: number, helper: string) =>
    addPass(
      "90-counter",
      { "add.ts": `// ${fingerprint}`, "helper.ts": helper },
      { part: "90.1", fingerprint },
    );
  expect([save(1, "// Small."), save(2, "x".repeat(1000))]).toEqual([true, false]);
  expect(listPasses("90-counter")).toMatchObject([
    { fingerprint: 1, files: { "add.ts": { text: "// 1" }, "helper.ts": { text: "// Small." } } },
  ]);
});
