import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { createTestFile } from "#book/server/local-api.ts";
import { replayEvents } from "#drawing/player/actor-states.ts";
import { readSubmissionSource } from "#engine/compiler/compile-folder.ts";
import { projectRoot, solutionPath } from "#engine/course/paths.ts";
import { checkMoves } from "#engine/replay/check-moves.ts";
import { loadForDebugging } from "#engine/replay/load-for-replay.ts";
import { formatMoveReplay, type MoveReplay, parseMoveReplay } from "#engine/replay/move-replay.ts";
import { planReplay } from "#engine/replay/replay-run.ts";
import { importSubmission } from "#engine/runner/worker/chapter-modules.ts";
import { formatMoves, parseMoves } from "#lib/harness";
import { createTestFolder } from "#support/test-folder.ts";
import { describeEdit, listMoveEvents } from "./compare-runs.ts";
import { formatMoveLink, formatMoveTest, hashForLink, parseMoveLink } from "./export-moves.ts";
import type { PositionRequest, TakeoverPosition } from "./position.ts";
import { TakeoverSession } from "./session.ts";

const slug = "04-quorum-store";
const point = { replay: "04/lose-n1-of-n1-n3:1", eventCount: 0 };
const onWrite = 'case "ReplicaWrite":';

/** Loads the solution, with a statement that runs after a piece of the replica's code, by default whenever it receives a write. */
async function load(statement = "", place: string | RegExp = onWrite): Promise<object> {
  const source = readSubmissionSource(slug, [solutionPath(projectRoot, slug)]);
  const files = source.files.map((file) => ({
    ...file,
    text: file.text.includes(onWrite)
      ? `${file.text.replace(place, `$& ${statement}`)}\nimport { todo } from "#lib/exercise";`
      : file.text,
  }));
  await loadForDebugging(projectRoot, { ...source, files });
  return (await importSubmission(slug)) as object;
}

async function play(session: TakeoverSession, moves: string, mode: PositionRequest["mode"] = "play") {
  const result = await session.getPosition({ played: { ...point, moves: parseMoves(moves) }, mode });
  expect(result).not.toHaveProperty("refusal");
  return result as TakeoverPosition;
}

const open = async (statement = "") => new TakeoverSession(slug, await load(statement));
const read = "advance.10+deliver.n1.n3.ReplicaRead+deliver.n3.n1.ReplicaReadReply";
const write = `${read}+deliver.n1.n3.ReplicaWrite`;
const acknowledge = `${write}+deliver.n3.n1.ReplicaWriteAck`;

test("a move continues the run, and undoing it gives the earlier position", async () => {
  const session = await open();
  const before = await play(session, read);
  const after = await play(session, write);
  expect(after.skipped).toEqual([]);
  expect(listMoveEvents(after).map(({ source }) => source?.file)).toContain("replica.ts");
  expect(await play(session, read)).toEqual(before);
  expect(await play(await open(), write)).toEqual(after);
});

test("the original run's next move is offered until the player departs from it", async () => {
  const session = await open('if (from !== ctx.self) throw new Error("oops");');
  let position = await play(session, "");
  const names: string[] = [];
  while (position.next) {
    expect(position.failure).toBeUndefined();
    names.push(position.next.description);
    const played = { ...position.played, eventCount: position.next.to };
    position = (await session.getPosition({ played, mode: "play" })) as TakeoverPosition;
  }
  expect(names.at(-1)).toMatch(/^Deliver \w+ from/);
  expect(position.failure?.message).toContain("oops");
  expect(await session.getPosition({ played: position.played, mode: "open" })).toMatchObject({
    next: { description: names.at(-1) },
  });
  expect((await play(session, read)).next).toBeUndefined();
});

test.each(["", read])("saving the moves `%s` says whether the test passes", async (moves) => {
  const wrong = await play(await open('throw new Error("oops");'), moves, "save");
  expect(wrong.savedOutcome?.status).toBe("failed");
  expect((await play(await open(), moves, "save")).savedOutcome?.status).toBe("passed");
});

test("a position has the memory before and after its move, and a short or finished run has all of its history", async () => {
  const session = new TakeoverSession(
    slug,
    await load("if (from !== ctx.self) (this.times ??= []).push(ctx.now);", /onMessage\(.*\{/),
  );
  const visit = async (played: MoveReplay, mode: PositionRequest["mode"] = "play") =>
    (await session.getPosition({ played, mode })) as TakeoverPosition;
  const listDeliveries = ({ recording }: TakeoverPosition) =>
    recording.events.filter(({ actor, kind }) => actor === "n1" && kind === "message");
  const countCopies = (position: TakeoverPosition) =>
    listDeliveries(position).filter(({ memory }) => memory?.some(([[field]]) => field === "times")).length;
  let position = await visit({ replay: "04/old-hint:1", eventCount: 301, moves: [] });
  while (!/^Deliver \w+ from \w+ to n1/.test(position.next!.description))
    position = await visit({ ...position.played, eventCount: position.next!.to });
  const { played, next } = position;
  const followed = await visit({ ...played, eventCount: next!.to });
  const departed = await visit({ ...played, moves: [next!.move!] });
  for (const after of [followed, departed]) {
    const times = listDeliveries(after).map(({ ms }) => ms);
    const handler = replayEvents(after.recording)[after.handlerIndex];
    expect(handler?.before.memory.times).toEqual(times.slice(0, -1));
    expect(handler?.now.memory.times).toEqual(times);
    expect(countCopies(after)).toBeLessThan(times.length);
  }
  const short = await visit({ ...played, eventCount: 290 });
  expect([short.hasHistory, followed.hasHistory]).toEqual([true, false]);
  expect(countCopies(short)).toBe(listDeliveries(short).length);
  const finished = await visit(played, "finish");
  expect(countCopies(finished)).toBe(listDeliveries(finished).length);
});

test("the test's own timers are hidden, and its clients act as time passes", async () => {
  const session = await open();
  const listItems = ({ stage }: TakeoverPosition) => stage.actors.flatMap(({ items }) => items);
  const start = await play(session, "");
  expect(start.recording.events.some(({ kind, actor }) => kind === "setTimer" && /app$/.test(actor))).toBe(
    true,
  );
  expect(start.stage.actors.filter(({ isPerson }) => isPerson).flatMap(({ items }) => items)).toEqual([]);
  expect(start.next?.description).not.toContain("timer");
  expect(listItems(start).map(({ kind }) => kind)).not.toContain("message");
  const later = await play(session, formatMoves(start.stage.actions.map(({ move }) => move)));
  expect(listItems(later).map(({ kind }) => kind)).toContain("message");
  expect(later.stage.caption).not.toContain("app's timer");
});

test("the simulator can finish the run", async () => {
  const session = await open();
  const finished = await play(session, write, "finish");
  expect(finished.failure).toBeUndefined();
  expect(finished.recording.events.length).toBeGreaterThan(
    (await play(session, write)).recording.events.length,
  );
});

test.each([
  ['if (from !== ctx.self) throw new Error("oops");', /oops/],
  ["while (from !== ctx.self) {}", /without finishing/],
])("`%s` is reported on its move", async (statement, message) => {
  const { failure, moveRows } = await play(await open(statement), acknowledge);
  expect(failure?.message).toMatch(message);
  expect(moveRows).toHaveLength(4);
});

test("a todo is reported as one", async () => {
  const { failure } = await play(await open('todo("04.2");'), write);
  expect(failure?.status).toBe("not-started");
});

test("an edit shows its first difference, and the moves that no longer apply", async () => {
  const old = await play(await open(), acknowledge);
  expect(describeEdit(old, await play(await open("void 0;"), acknowledge))).toContain("the same as before");
  const edited = await play(await open("if (from !== ctx.self) return;"), acknowledge);
  expect(describeEdit(old, edited)).toMatch(/from move 4 on.\nBefore: n3 writes/);
  expect(edited.skipped).toEqual([{ index: 4, text: expect.stringContaining("no longer applies") }]);
  const later = { played: { ...point, eventCount: 60, moves: [] }, mode: "play" } as const;
  const first = (await (await open()).getPosition(later)) as TakeoverPosition;
  const second = (await (await open("return;")).getPosition(later)) as TakeoverPosition;
  expect(describeEdit(first, second)).toContain("the run differs.");
});

test("moves that the scenario doesn't support are left out, and a run that can't be taken over says why", async () => {
  const session = await open();
  expect((await play(session, "crash.n1+send.n1.n2.1+heal.n1.n2")).skipped).toHaveLength(3);
  const played = { replay: "04/gone:1", eventCount: 0, moves: [] };
  expect(await session.getPosition({ played, mode: "open" })).toEqual({
    refusal: expect.stringContaining("04/gone"),
  });
});

test("a saved test and a replay string fail with a bug, and pass once it is fixed", async () => {
  const bug = 'if (from !== ctx.self) throw new Error("oops");';
  const saved = { ...point, moves: [...write.split("+"), "drop.n2.n1.Gone"] };
  const target = formatMoveReplay({ ...point, moves: parseMoves(saved.moves.join("+")) });
  const replay = async () => (await planReplay({ slug, target, seed: 0, runs: 1 }, async () => {})).execute();
  await expect(checkMoves(await load(bug), saved)).rejects.toThrow("oops");
  expect((await replay()).failure?.message).toContain("oops");
  await expect(checkMoves(await load(bug), { ...point, moves: [] })).rejects.toThrow("oops");
  const fixed = await load();
  await checkMoves(fixed, { ...point, moves: [] });
  const warn = vi.spyOn(console, "warn").mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  await checkMoves(fixed, saved);
  expect(warn).toHaveBeenCalledWith(expect.stringMatching(/^Move 5 .* no longer applies/));
  expect(await replay()).toEqual({
    failure: undefined,
    lines: expect.arrayContaining([warn.mock.lastCall?.[0]]),
  });
});

test("a write that outlasts the grace period is a lesson on the stage, in a replay and in a saved test", async () => {
  const moves = ["deliver.n2.n3.PurgeTombstone", "fire.p.again", "fire.n3.GraceExpired"];
  const saved = { replay: "04/deletes:101", eventCount: 56, moves };
  const played = { ...saved, moves: parseMoves(moves.join("+")) };
  const lesson = expect.stringContaining("grace period of 6000 ms");
  const position = await (await open()).getPosition({ played, mode: "finish" });
  expect(position).toMatchObject({ failure: undefined, brokenAssumption: lesson });
  const plan = await planReplay({ slug, target: formatMoveReplay(played), seed: 0, runs: 1 }, async () => {});
  expect(await plan.execute()).toEqual({
    failure: undefined,
    isUnjudged: true,
    lines: expect.arrayContaining([lesson]),
  });
  const warn = vi.spyOn(console, "warn").mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  await checkMoves(await load(), saved);
  expect(warn).toHaveBeenCalledWith(lesson);
  await expect(checkMoves(await load('if (ctx.now > 5000) throw new Error("oops");'), saved)).rejects.toThrow(
    "oops",
  );
});

test("saving a test never overwrites a file", () => {
  const folder = createTestFolder();
  const saved = formatMoveTest({ ...point, moves: parseMoves(read) }, "Stale read");
  expect(createTestFile(folder, saved)).toBe("stale-read.test.ts");
  expect(createTestFile(folder, { ...saved, text: "" })).toBe("stale-read-2.test.ts");
  expect(readFileSync(join(folder, "stale-read.test.ts"), "utf8")).toContain('"deliver.n1.n3.ReplicaRead",');
  expect(() => createTestFile(folder, { ...saved, name: "../x" })).toThrow('"name"');
});

test("a link survives intact, and is refused if it is cut short or changed anywhere", () => {
  const played = { replay: "04/quorum:3:crash.n1.2=1", eventCount: 7, moves: parseMoves(`${write}=1`) };
  expect(parseMoveReplay(formatMoveReplay(played))).toEqual(played);
  const link = formatMoveLink(played, "setup", "04.2");
  expect(parseMoveLink(link.replaceAll("+", "%2B"))).toEqual({
    played,
    setupHash: hashForLink("setup"),
    part: "04.2",
  });
  for (let i = "#run=moves:".length; i < link.length; i++) {
    expect(parseMoveLink(link.slice(0, i))).toHaveProperty("refusal");
    expect(parseMoveLink(`${link.slice(0, i)}X${link.slice(i + 1)}`)).toHaveProperty("refusal");
  }
});

test("a link without a part still opens", () => {
  const link = formatMoveLink({ replay: "04/quorum:3", eventCount: 7, moves: [] }, "setup");
  expect(parseMoveLink(link)).toHaveProperty("played.eventCount", 7);
});

test("a link that would put shell syntax into the replay command is refused", () => {
  const played = { replay: "04/quorum:3:drop.$(reboot).1", eventCount: 5, moves: [] };
  expect(parseMoveLink(formatMoveLink(played, "setup"))).toHaveProperty("refusal");
});
