import { describe, expect, test } from "vitest";
import { replayEvents } from "#drawing/player/actor-states.ts";
import type { ViewerData } from "#engine/replay/viewer-data.ts";
import { listRecordedLines, type Recording } from "#lib/trace";
import { toOperationBar } from "./client/client-history.tsx";
import { getSampleRun } from "./sample-runs.ts";
import { packViewerData, type ViewerLimits, viewerLimits } from "./serialize.ts";
import { renderTraceHtml } from "./trace-html.tsx";
import { buildHostileData, hostileStrings } from "./xss-fixtures.ts";

const repack = (data: ViewerData, limits: Partial<ViewerLimits> = {}) =>
  JSON.parse(packViewerData(data, { ...viewerLimits, ...limits })) as ViewerData;

test("operations are formatted as requests and responses", () => {
  const common = { id: 0, process: "c1", outcome: "ok", invokedAt: 0, invokedMs: 5 } as const;
  const operations = [
    { ...common, input: { op: "put", key: "k1", value: 7 }, output: "6" },
    { ...common, input: { op: "get", key: "k1", value: null }, output: null, isWitness: true },
    { ...common, input: { request: 3, operation: { type: "Add", amount: 1 } } },
  ] as const;
  expect(operations.map(toOperationBar).map(({ text, isWitness }) => [text, isWitness])).toEqual([
    ['put k1 = 7 → "6"', false],
    ["get k1 → null", true],
    ["Add amount = 1", false],
  ]);
});

describe("packViewerData", () => {
  test("round-trips a run", async () => {
    const data = await getSampleRun("done-twice");
    expect(repack(data)).toEqual(data);
  });

  test.each([1, 7, 150])(
    "keeps the last %i events of a long run, and every node's state",
    async (maxEvents) => {
      const data = await getSampleRun("done-twice");
      const { recording } = repack(data, { maxEvents });
      expect(listRecordedLines(recording)).toEqual(listRecordedLines(data.recording).slice(-maxEvents));
      const listFinalStates = (run: Recording) => {
        const last = replayEvents(run).at(-1);
        return ["d", "n1", "n2", "n3"].map((id) => {
          const { isUp, memory, disk, unsynced, log } = last?.getState(id) ?? {};
          return { isUp, memory, disk, unsynced, log };
        });
      };
      expect(listFinalStates(recording)).toEqual(listFinalStates(data.recording));
    },
  );

  test("enforces the limit on total size", async () => {
    const data = await getSampleRun("done-twice");
    const maxCharacters = packViewerData(data).length / 2;
    expect(packViewerData(data, { ...viewerLimits, maxCharacters }).length).toBeLessThan(maxCharacters);
    expect(listRecordedLines(repack(data, { maxCharacters: 1 }).recording)).toHaveLength(1);
  });

  test("truncates an oversized string", () => {
    const { test: title } = repack({ ...buildHostileData(["a"]), test: "x".repeat(1_000_000) });
    expect(title.length).toBeLessThan(25_000);
    expect(title).toContain("(1000000 characters, truncated)");
  });
});

describe("renderTraceHtml", () => {
  test.each(hostileStrings.map((text) => [text.slice(0, 40), text]))("escapes %j", async (_, text) => {
    const html = await renderTraceHtml(buildHostileData([text]));
    expect(html.match(/<script/g)?.length).toBe(2);
    expect(html.match(/<\/script/g)?.length).toBe(2);
    expect(/<!--|<img|[\u2028\u2029\p{Surrogate}]/u.test(html)).toBe(false);
    const { recording } = JSON.parse(/id="data">(.*?)<\/script>/s.exec(html)?.[1] ?? "") as ViewerData;
    const copies = [
      recording.failure?.rule?.statement,
      recording.actors[0]?.id,
      recording.events[1]?.memory?.[0]?.[1],
    ];
    const isTruncated = text.length > viewerLimits.maxStringLength;
    expect(copies).toEqual(Array(3).fill(isTruncated ? expect.stringContaining("truncated") : text));
  });

  test("allows only its own script and stylesheet", async () => {
    const html = await renderTraceHtml(buildHostileData(["a"]));
    const policy = /Content-Security-Policy" content="([^"]+)"/.exec(html)?.[1] ?? "";
    expect(policy).toMatch(
      /^default-src 'none'; script-src 'sha256-[^']+'; style-src 'sha256-[^']+'; base-uri 'none'; form-action 'none'$/,
    );
    expect(/\b(src|href)=|url\(|@import/.test(html)).toBe(false);
  });

  test("produces a small page for a run of 400 events", async () => {
    expect((await renderTraceHtml(await getSampleRun("done-twice"))).length).toBeLessThan(400_000);
  });
});
