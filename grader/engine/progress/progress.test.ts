import { readdirSync, readFileSync } from "node:fs";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import * as fileHelpers from "#support/files.ts";
import { writeFileAtomic } from "#support/files.ts";
import { readOutput } from "#support/subprocess.ts";
import { createTestFolder } from "#support/test-folder.ts";
import { projectRoot, statePath } from "../course/paths.ts";
import { packWork, unpackWork } from "../course/work-archive.ts";
import { applyEvents, type LearnerEvent, type PartSummary } from "./events.ts";
import { convertOldFiles, convertOldProgress, convertOldStorage } from "./old-formats.ts";
import { findLastFailure, findOpenStep, findPlaceOnPath, findResumeStep } from "./part-state.ts";
import { assertReadableProgress, getProgressPath, readProgress, updateProgress } from "./progress-file.ts";
import { parseProgress } from "./record.ts";
import { planProgressImport, selectScores } from "./transfer.ts";

const empty = parseProgress({}).progress;
const nowMs = 100;
const play = (...events: LearnerEvent[]) => applyEvents(empty, events, nowMs);
const code = { files: ["client.ts"], fingerprint: 1, unwritten: [] };
const grade = (timeMs: number, summary: Partial<PartSummary>): LearnerEvent => ({
  type: "graded",
  timeMs,
  summaries: [{ part: "01.2", status: "failed", code, ...summary }],
});
const history: LearnerEvent[] = [
  grade(1, { points: 3, passedSteps: 5, lead: { anomaly: { name: "Lost write" } } }),
  { type: "step-edited", part: "01.4", step: 2 },
  { type: "hint-revealed", id: "01.2", key: "question 6" },
  { type: "skipped", skip: { part: "08.1", step: 1, replaced: { "lamport.ts": 7 } } },
  { type: "measured", part: "01.1", fingerprint: 1, figures: { values: { "alone.syncs": 1 }, curve: [] } },
  { type: "path-chosen", choice: "whole" },
  { type: "section-read", id: "01-first-node/recap", sectionCount: 9 },
  { type: "predicted", id: "01-first-node/Why?", answer: "Because" },
  { type: "quiz-answered", id: "01.1/repeats:1", isRight: true, day: "2026-12-30" },
  { type: "puzzle-won", id: "01/seat", moves: 3 },
  { type: "repair-edited", id: "01/seat", repair: { text: "// new", beforeReset: "// old" } },
  { type: "repair-checked", id: "01/seat", isRepaired: true, attack: "deliver 1" },
];

describe("the rules", () => {
  test("repeating events changes nothing", () => {
    expect(play(...history, ...history)).toEqual(play(...history));
  });

  test("every reset of a puzzle keeps its backup, and so does an import", () => {
    const id = "01/seat";
    const reset = (beforeReset: string): LearnerEvent => ({
      type: "repair-edited",
      id,
      repair: { beforeReset },
    });
    const imported: LearnerEvent = { type: "imported", progress: play(reset("c"), reset("d")) };
    expect(play(reset("a"), reset("b"), reset("b"), imported).repairs[id]).toEqual({
      beforeReset: "b",
      olderTexts: ["a", "d", "c"],
    });
  });

  test("a slow grading doesn't replace one that began later, unless that one's clock was wrong", () => {
    expect(play(grade(2, { points: 5 }), grade(1, { points: 3 })).results["01.2"]?.points).toBe(5);
    expect(play(grade(nowMs + 1, { points: 5 }), grade(1, { points: 3 })).results["01.2"]?.points).toBe(3);
  });

  test("a stopped grading keeps the points of the same code only", () => {
    const first = grade(1, { points: 3 });
    expect(play(first, grade(2, {})).results["01.2"]?.points).toBe(3);
    expect(
      play(first, grade(2, { code: { ...code, fingerprint: 2 } })).results["01.2"]?.points,
    ).toBeUndefined();
  });

  test("code that doesn't load leaves the learner on their step", () => {
    expect(findOpenStep(play(grade(1, { passedSteps: 5 }), grade(2, { points: 0 })), "01.2")).toBe(6);
  });

  test("the learner resumes where they typed, until a later grading counts the steps", () => {
    const edit: LearnerEvent = { type: "step-edited", part: "01.2", step: 2, timeMs: 5 };
    const resume = (...events: LearnerEvent[]) =>
      findResumeStep(play(grade(1, { passedSteps: 4 }), edit, ...events), "01.2");
    expect(resume()).toBe(2);
    expect(resume(grade(4, { passedSteps: 4 }))).toBe(2);
    expect(resume(grade(6, { status: "error" }))).toBe(2);
    expect(resume(grade(6, { passedSteps: 4, isRecheck: true }))).toBe(2);
    expect(resume(grade(6, { passedSteps: 0 }))).toBe(1);
    expect(resume({ type: "step-passed", part: "01.2", step: 2 })).toBe(5);
  });

  test("confirming a result doesn't undo a change of path, but editing or grading that part does", () => {
    const passed = { part: "03.1", status: "passed", points: 5, code } as const;
    const wholeCourse = (change: Partial<PartSummary>): LearnerEvent => ({
      type: "graded",
      timeMs: 3,
      summaries: [
        { part: "01.1", status: "not-started" },
        { ...passed, ...change },
      ],
    });
    const findPlace = (event: LearnerEvent) =>
      findPlaceOnPath(play(grade(1, passed), { type: "path-chosen", choice: "short", timeMs: 2 }, event), {
        includes: () => false,
      });
    expect(findPlace(wholeCourse({}))).toBeUndefined();
    expect(findPlace(grade(3, { ...passed, isRecheck: true }))).toBeUndefined();
    expect(findPlace(wholeCourse({ code: { ...code, fingerprint: 2 } }))).toBe("03.1");
    expect(findPlace(grade(3, passed))).toBe("03.1");
  });

  test("events that arrive late don't replace newer work", () => {
    const progress = play(
      grade(9, { passedSteps: 1 }),
      { type: "path-chosen", choice: "whole" },
      { type: "path-chosen", choice: "main", timeMs: 1 },
      { type: "step-passed", part: "01.2", step: 4, timeMs: 2 },
      { type: "step-edited", part: "01.2", step: 5, timeMs: 3 },
      { type: "step-edited", part: "01.4", step: 3, timeMs: 4 },
      grade(5, { part: "01.3", points: 1 }),
    );
    expect(progress.general).toMatchObject({ choice: "whole", latest: "01.2" });
    expect(["01.2", "01.4"].map((part) => findResumeStep(progress, part))).toEqual([2, 3]);
  });

  test("a pass is kept for its code until that same code fails", () => {
    const pass = grade(1, { status: "passed" });
    const other = grade(2, { code: { ...code, fingerprint: 2 } });
    for (const events of [
      [pass, other],
      [other, pass],
      [pass, grade(2, { status: "error" })],
    ])
      expect(play(...events).otherResults).toMatchObject({ "01.2/1": { status: "passed" } });
    expect(play(pass, other, grade(3, {})).otherResults).toEqual({});
    expect(play(pass, grade(3, {})).otherResults).toEqual({});
  });

  test("imports give the same scores in any order, and lower none", () => {
    const records = [
      play(
        grade(1, { status: "passed", points: 9, passedSteps: 6 }),
        grade(2, { points: 1, passedSteps: 1, code: { ...code, fingerprint: 2 } }),
      ),
      play(grade(3, { points: 5, passedSteps: 4 })),
      play(grade(4, { points: 3, passedSteps: 2, code: { ...code, fingerprint: 3 } })),
    ];
    for (const order of ["012", "021", "102", "120", "201", "210"]) {
      const merged = play(
        ...[...order].map((i) => ({ type: "imported", progress: records[Number(i)] ?? empty }) as const),
      );
      expect(merged.results["01.2"]).toMatchObject({ status: "passed", points: 9 });
      expect(Object.keys(merged.otherResults).sort()).toEqual(["01.2/2", "01.2/3"]);
      expect([findOpenStep(merged, "01.2"), merged.general.latest]).toEqual([5, "01.2"]);
    }
  });

  test("an older import leaves the learner's place, repairs and quiz as they are", () => {
    const older = play(
      grade(0, { part: "01.1" }),
      { type: "repair-edited", id: "01/seat", repair: { text: "// new" } },
      { type: "repair-checked", id: "01/seat", isRepaired: false },
      { type: "quiz-answered", id: "01.1/repeats:1", isRight: false, day: "2027-01-30" },
    );
    const { general, puzzles, quiz } = play(...history);
    expect(play(...history, { type: "imported", progress: older })).toMatchObject({ general, puzzles, quiz });
  });

  test("an archive carries every table, and a submission only the scores", () => {
    const progress = play(grade(0, { status: "passed", code: { ...code, fingerprint: 2 } }), ...history);
    const scores = Object.entries(progress.results).map(([part, result]) => ({ ...result, part }));
    for (const table of Object.values(progress)) expect(table).not.toEqual({});
    expect(play(planProgressImport(JSON.parse(JSON.stringify(progress)), empty).event)).toEqual(progress);
    expect(selectScores(scores, ["01-first-node"])).toEqual({
      results: { "01.2": { status: "failed", points: 3, passedSteps: 5, code } },
    });
    expect(selectScores(scores, ["08-clocks"])).toEqual({ results: {} });
  });

  test("an import keeps the better win, and a repair that held, but no attack on other code", () => {
    const { puzzles } = play(
      { type: "puzzle-won", id: "01/seat", moves: 5 },
      { type: "repair-edited", id: "01/seat", repair: { text: "// mine" } },
      { type: "imported", progress: play(...history) },
    );
    expect(puzzles).toEqual({ "01/seat": { fewestMoves: 3, isRepaired: true } });
  });

  test("a repair stays recorded when other code is checked and beaten", () => {
    const { puzzles } = play(...history, { type: "repair-checked", id: "01/seat", isRepaired: false });
    expect(puzzles["01/seat"]?.isRepaired).toBe(true);
  });

  test("a later repair is remembered as one that holds, until it is beaten", () => {
    const check = (codeHash: number, isRepaired: boolean) =>
      ({ type: "repair-checked", id: "01/a", codeHash, isRepaired, timeMs: 1 }) as const;
    const read = (...events: LearnerEvent[]) => play(...events).puzzles["01/a"];
    expect(read(check(1, true), check(2, true), check(3, false))).toMatchObject({
      repairHash: 1,
      laterRepairHash: 2,
    });
    expect(read(check(1, true), check(2, true), check(2, false))?.laterRepairHash).toBeUndefined();
  });

  test("an attack takes a repair away only if it is on the code that earned it, even after an import", () => {
    const check = { type: "repair-checked", id: "01/seat" } as const;
    const earned: LearnerEvent[] = [1, 2].map((codeHash) => ({ ...check, codeHash, isRepaired: true }));
    const imported: LearnerEvent[] = [
      { type: "repair-edited", id: check.id, repair: { text: "// mine" } },
      { type: "imported", progress: play(...earned) },
    ];
    for (const before of [earned, imported]) {
      const beat = (codeHash: number) =>
        play(...before, { ...check, codeHash, isRepaired: false, attack: "deliver 1" }).puzzles[check.id];
      expect([1, 2, 3].map((codeHash) => beat(codeHash)?.isRepaired)).toEqual([false, true, true]);
    }
  });
});

describe("the file", () => {
  test("two processes that write at once lose nothing", async () => {
    const root = createTestFolder();
    // Each one waits for the other's first event, so that they really overlap.
    const write = (name: string) => `
      import { readProgress, updateProgress } from "#engine/progress/progress-file.ts";
      const root = ${JSON.stringify(root)};
      for (let i = 0; i < 50; i++) {
        await updateProgress(root, { type: "hint-revealed", id: "01.1", key: "${name}" + i });
        while (readProgress(root).hints["01.1"].length < 2) await new Promise((resolve) => setTimeout(resolve));
      }`;
    const run = (name: string) =>
      readOutput(process.execPath, ["--input-type=module", "-e", write(name)], {
        cwd: projectRoot,
      });
    await Promise.all(["a", "b"].map(run));
    expect(readProgress(root).hints["01.1"]).toHaveLength(100);
  });

  test.each([
    ['{ "hints": { "01.1": ["kep', ["new"]],
    ['{ "hints": { "01.1": ["kept"], "01.2": 7 } }', ["kept", "new"]],
  ])("the damaged record %s is set aside, with one message", async (text, hints) => {
    const root = createTestFolder();
    const print = vi.spyOn(console, "error").mockImplementation(() => {});
    onTestFinished(() => print.mockRestore());
    writeFileAtomic(getProgressPath(root), text);
    readProgress(root);
    await updateProgress(root, { type: "hint-revealed", id: "01.1", key: "new" });
    const backup = readdirSync(statePath(root)).find((name) => name.includes("damaged")) as string;
    expect(readFileSync(statePath(root, backup), "utf8")).toBe(text);
    expect(readProgress(root).hints).toEqual({ "01.1": hints });
    expect(print.mock.calls).toEqual([[expect.stringContaining(backup)]]);
  });

  test("a damaged record that can't be backed up is read, but not replaced", async () => {
    const root = createTestFolder();
    const print = vi.spyOn(console, "error").mockImplementation(() => {});
    onTestFinished(() => print.mockRestore());
    writeFileAtomic(getProgressPath(root), "{");
    const fail = () => {
      throw new Error("ENOSPC");
    };
    const write = vi.spyOn(fileHelpers, "writeFileAtomic");
    onTestFinished(() => write.mockRestore());
    // Only the two backups fail, so a writer that went ahead would replace the record.
    write.mockImplementationOnce(fail).mockImplementationOnce(fail);
    expect(readProgress(root).general.notice).toContain("the disk has room");
    await expect(updateProgress(root)).rejects.toThrow("ENOSPC");
    expect(readFileSync(getProgressPath(root), "utf8")).toBe("{");
  });

  test.each(["hints.json", "quiz-progress.json"])(
    "a damaged %s of release 2.0 is reported once",
    async (name) => {
      const root = createTestFolder();
      const print = vi.spyOn(console, "error").mockImplementation(() => {});
      onTestFinished(() => print.mockRestore());
      writeFileAtomic(statePath(root, name), "{");
      readProgress(root);
      await updateProgress(root);
      expect(readProgress(root).general.notice).toContain(name);
      expect(print.mock.calls).toEqual([[expect.stringContaining(name)]]);
    },
  );

  test("a workbook or an archive from release 1.3 is told to pass through 2.0", () => {
    const root = createTestFolder();
    assertReadableProgress(root);
    writeFileAtomic(statePath(root, "hints.json"), "{}");
    expect(() => assertReadableProgress(root)).toThrow("pass through release 2.0");
    writeFileAtomic(statePath(root, "part-numbering-2"), "");
    assertReadableProgress(root);
    const archive = packWork({ files: new Map(), progress: { scores: [] } });
    expect(() => unpackWork("old.zip", archive, [])).toThrow("pass through release 2.0");
  });

  test("a record from a newer release is refused, and stays as it is", async () => {
    const root = createTestFolder();
    await updateProgress(root, ...history);
    const saved = JSON.parse(readFileSync(getProgressPath(root), "utf8"));
    const text = JSON.stringify({ ...saved, version: saved.version + 1, badges: {}, hints: 7 });
    writeFileAtomic(getProgressPath(root), text);
    expect(() => assertReadableProgress(root)).toThrow("is from a newer release");
    await expect(updateProgress(root, ...history)).rejects.toThrow("is from a newer release");
    expect(readFileSync(getProgressPath(root), "utf8")).toBe(text);
    expect(readdirSync(statePath(root)).join()).not.toContain("damaged");
  });

  test("a record that was saved as UTF-16 isn't damaged", () => {
    const root = createTestFolder();
    writeFileAtomic(
      getProgressPath(root),
      Buffer.from(`\ufeff${JSON.stringify(play(...history))}`, "utf16le"),
    );
    expect(readProgress(root)).toEqual(play(...history));
  });

  test("a malformed event is refused, and doesn't hold up the next", async () => {
    const root = createTestFolder();
    await expect(updateProgress(root, grade(1, { points: -1 }))).rejects.toThrow("malformed");
    await updateProgress(root, ...history.map((event) => ({ timeMs: nowMs, ...event })));
    expect(readProgress(root)).toEqual(play(...history));
  });
});

describe("progress from release 2.0", () => {
  const sample = JSON.parse(readFileSync(new URL("sample-release-2.0.json", import.meta.url), "utf8"));
  const converted = {
    files: convertOldFiles((name) => sample.files[name]),
    hosted: convertOldStorage(
      sample.hostedStorage,
      ["01.1", "01.2"].map((part) => ({ part, points: 9 })),
    ),
    packed: convertOldProgress(sample.packed),
    exported: convertOldProgress(sample.exported),
  };

  test.each(Object.entries(converted))(
    "%s: full marks stay, and partial points await a regrade",
    (_, { progress, isDamaged }) => {
      expect(isDamaged).toBe(false);
      expect(progress).toMatchObject({
        results: {
          "01.1": { status: "passed", points: 9, code: { files: ["server.ts"] } },
          "01.2": { needsRegrade: true, passedSteps: 5 },
        },
        quiz: { "01.1/repeats:1": { right: 0 } },
        general: { latest: "01.2" },
      });
      expect(progress.results["01.2"]?.points).toBeUndefined();
      expect(findOpenStep(progress, "01.2")).toBe(6);
    },
  );

  test("each format gives up the rest of what it had", () => {
    const { files, hosted, packed, exported } = converted;
    for (const { progress } of [files, hosted])
      expect(progress.hints["01.2"]?.[0]).toContain("Find the last request");
    for (const { progress } of [files, packed])
      expect(progress).toMatchObject({
        reading: { "01-first-node/quiz": 22 },
        general: { choice: "whole", skips: [{ part: "08.1" }] },
      });
    for (const { progress } of [hosted, exported]) {
      expect(Object.values(progress.puzzles)).toEqual([{ fewestMoves: 3, isRepaired: true }]);
      expect(progress.repairs["01/one-seat-two-charges"]?.text).toContain("// Mine");
      expect(Object.values(progress.predictions)).toEqual(["An error from the network"]);
    }
  });

  test("a regrade doesn't take the learner away from their part", () => {
    const events = [grade(10, { part: "01.4", points: 1 }), grade(11, { points: 4, isRecheck: true })];
    const progress = applyEvents(converted.files.progress, events, nowMs);
    expect([progress.results["01.2"]?.points, progress.general.latest, findLastFailure(progress)]).toEqual([
      4,
      "01.4",
      "01.4",
    ]);
  });
});
