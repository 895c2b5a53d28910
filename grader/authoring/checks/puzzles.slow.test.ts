/* Every puzzle must be winnable at par, take an idea, and have a repair that works. */

import { inspect } from "node:util";
import { describe, expect, inject, test } from "vitest";
import { readPuzzles } from "#book/pages/course-puzzles.ts";
import { readChapterText } from "#engine/course/chapter-text.ts";
import { listChapters } from "#engine/course/chapters.ts";
import { listLiveFigures } from "#engine/course/live-figures.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { formatMoves, type Move, parseMoves } from "#lib/harness";
import { Stream } from "#lib/random";
import { attack } from "#puzzles/attack.ts";
import { compilePuzzleCode } from "#puzzles/compile-puzzle.ts";
import { listForcedMoves } from "#puzzles/forced-moves.ts";
import { loadPuzzleCode } from "#puzzles/play-compiled.ts";
import { isCheckable, type Puzzle, splitPuzzleCode } from "#puzzles/puzzle.ts";
import { listPuzzles, loadPuzzle, readIntendedRepair, readRepairs } from "#puzzles/puzzle-files.ts";
import { explainUnfinishedWork, PuzzleGame } from "#puzzles/puzzle-game.ts";

const isFull = inject("tier") === "full";
const gameCount = isFull ? 2000 : 200;
/** The limit for attacking the intended repair. A search for a harm that exists always runs until it finds it. */
const maxRepairStates = isFull ? 1_000_000 : 20_000;

const puzzles = await Promise.all(
  listChapters(projectRoot).flatMap((slug) =>
    listPuzzles(projectRoot, slug).map(async (name) => {
      const id = `${slug.slice(0, 2)}/${name}`;
      return { slug, name, id, ...(await loadPuzzle(projectRoot, slug, name)) };
    }),
  ),
);

/** Returns the share of games that random clicks win. */
function measureLuck(puzzle: Puzzle, code: object, maxMoves: number): number {
  const random = new Stream(1, "luck");
  let wins = 0;
  for (let i = 0; i < gameCount; i++) {
    let game = new PuzzleGame(puzzle, code);
    for (;;) {
      const { moves } = game.cluster;
      const { moves: next, interruptions } = game.listChoices();
      if (next.length === 0 || moves.length >= maxMoves) break;
      const move = random.pick<Move>([...next, ...interruptions]);
      if ("crashAfter" in move) game = new PuzzleGame(puzzle, code).play([...moves.slice(0, -1), move]);
      else game.play([move]);
    }
    expect(game.cluster.failure?.message, formatMoves(game.cluster.moves)).toBeUndefined();
    if (game.harm !== undefined) wins++;
  }
  return wins / gameCount;
}

/** Plays each move through a button that the stage offers. An interruption replaces the move before it. */
function clickThrough(puzzle: Puzzle, moves: readonly Move[]): void {
  const listOffered = (played: readonly Move[]) => {
    const { actors, actions, interruptions } = new PuzzleGame(puzzle).play(played).describe();
    const ofActors = actors.flatMap((actor) => [actor, ...actor.items].flatMap((each) => each.actions));
    return [...ofActors, ...actions, ...interruptions].map(({ move }) => formatMoves([move]));
  };
  for (const [i, move] of moves.entries()) {
    const earlier = moves.slice(0, i);
    const [whole = move] = parseMoves(formatMoves([move]).replace(/=\d+$/, ""));
    expect(listOffered(earlier)).toContain(formatMoves([whole]));
    if ("crashAfter" in move) expect(listOffered([...earlier, whole])).toContain(formatMoves([move]));
  }
}

/** Lists the ways in which the nodes start differently from plain instances of the listing's classes. */
function listPresets(puzzle: Puzzle, text: string): string[] {
  const classes = Object.values(puzzle.code).filter((value) => /^class\b/.test(`${value}`));
  const options = puzzle.build(puzzle.code);
  const { actors } = new PuzzleGame(puzzle).cluster;
  const toPlain = (factories: typeof options.nodes = {}) =>
    Object.fromEntries(
      Object.entries(factories).map(([id, create]) => {
        const Listed = classes.find((each) => actors.find(({ name }) => name === id)?.node instanceof each);
        return [id, Listed ? () => new Listed() : create];
      }),
    );
  const build = () => ({ ...options, nodes: toPlain(options.nodes), clients: toPlain(options.clients) });
  const plainActors = new PuzzleGame({ ...puzzle, build }).cluster.actors;
  const describeState = ({ name, node = {}, durable }: (typeof actors)[number]) => {
    const format = ([key, value]: [string, unknown]) =>
      `${name} starts with ${key} = ${inspect(value, { depth: null })}`;
    const records = [...durable.records].filter(([key]) => text.includes(key));
    return [...Object.entries(node).map(format), ...records.map((record) => `${format(record)} on disk`)];
  };
  const expected = plainActors.flatMap(describeState);
  return actors.flatMap(describeState).filter((fact) => !expected.includes(fact));
}

describe.each(puzzles)("$id", ({ slug, name, id, puzzle, text }) => {
  const solution = parseMoves(puzzle.solution);
  const loadRepairs = () =>
    [...readRepairs(projectRoot, slug, name)].map(([repair, code]) => ({
      repair,
      load: () => loadPuzzleCode(compilePuzzleCode(text, code)),
    }));

  test("its solution can be clicked, and wins with its last move", async () => {
    clickThrough(puzzle, solution);
    expect(new PuzzleGame(puzzle).play(solution.slice(0, -1)).harm).toBeUndefined();
    const compiled = await loadPuzzleCode(compilePuzzleCode(text));
    for (const code of [puzzle.code, compiled])
      expect(new PuzzleGame(puzzle, code).play(solution).harm).toBeDefined();
  });

  test("its listing has a comment for each value that a node is given at the start, and for no other", () => {
    const normalize = (fact: string) => fact.replace(/[\s/]+/g, " ").replace(/["']|(?<=\[) | (?=\])/g, "");
    const stated = text.match(/\w+ starts with \w+ = .*?(?=\.$)/gms) ?? [];
    expect(stated.map(normalize).sort()).toEqual(listPresets(puzzle, text).map(normalize).sort());
  });

  test("each tile starts with its name in the code, and no fault is offered that the solution does without", () => {
    const kinds = ["deliver", "fire", "request", ...solution.map(({ kind }) => kind)];
    const game = new PuzzleGame(puzzle);
    for (const next of solution) {
      for (const { kind } of game.listChoices().moves) expect(kinds).toContain(kind);
      for (const { chip, actions } of game.describe().actors.flatMap(({ items }) => items))
        for (const type of actions.flatMap(({ move }) => ("type" in move ? move.type : []))) {
          expect(`${chip.text} `.slice(0, type.length + 1)).toBe(`${type} `);
        }
      game.play([next]);
    }
  });

  test("forced moves never win it from the start, and cost a reader who is on the way to par nothing", () => {
    for (let count = 0; count < solution.length; count++) {
      const played = solution.slice(0, count);
      const moves = [...played, ...listForcedMoves(puzzle, played)];
      if (count > 0 && new PuzzleGame(puzzle).play(moves).isOver)
        expect(moves, formatMoves(played)).toHaveLength(solution.length);
      else expect(solution.slice(0, -1).slice(0, moves.length)).toMatchObject(moves);
    }
  });

  test.runIf(isCheckable(puzzle))("a defender can get a hint, and our repair", () => {
    expect(puzzle.repairHint, "puzzle.ts needs a repairHint").toBeDefined();
    expect(readIntendedRepair(projectRoot, slug, name)?.diff.join("\n")).toMatch(/^[+-]/m);
  });

  test("the list of puzzles has its goal and its par", () => {
    const listed = readPuzzles(projectRoot, slug, readChapterText(projectRoot, slug)).find(
      (each) => each.id === id,
    );
    expect(listed, "It needs a section in the text, and a solution that is one string literal").toMatchObject(
      { goal: puzzle.goal, par: solution.length },
    );
  });

  test("it looks the same with compiled code, which is what the book runs", async () => {
    const compiled = await loadPuzzleCode(compilePuzzleCode(text));
    for (let count = 0; count <= solution.length; count++) {
      const show = (code: object) => new PuzzleGame(puzzle, code).play(solution.slice(0, count)).describe();
      expect(show(compiled)).toEqual(show(puzzle.code));
    }
  });

  test("its code works without faults, and code that does nothing doesn't", () => {
    expect(explainUnfinishedWork(puzzle, puzzle.code)).toBeUndefined();
    class Idle {
      onMessage(): void {}
    }
    const idle = Object.entries(puzzle.code).map(([key, value]) => [
      key,
      /^class\b/.test(`${value}`) ? Idle : value,
    ]);
    expect(explainUnfinishedWork(puzzle, Object.fromEntries(idle))).toBeDefined();
  });

  test.runIf(isCheckable(puzzle))("par is minimal", () => {
    const { moves = [], summary } = attack(puzzle, puzzle.code, {
      maxStates: 2_000_000,
      maxTimeouts: Infinity,
    });
    expect(moves.length, `${summary} ${formatMoves(moves)}`).toBe(solution.length);
    expect(new PuzzleGame(puzzle).play(moves).harm).toBeDefined();
  });

  test.skipIf(puzzle.isWarmUp)("random play with two extra moves wins at most 5% of games", () => {
    expect(measureLuck(puzzle, puzzle.code, solution.length + 2)).toBeLessThanOrEqual(0.05);
  });

  test("the intended repair defeats the solution, still works, and has no other flaw", async () => {
    const intended = loadRepairs().find(({ repair }) => repair === "intended");
    const code = (await intended?.load()) ?? expect.fail('repairs.md needs a section "## intended"');
    const game = new PuzzleGame(puzzle, code).playApplicable(solution);
    expect(game.cluster.failure?.message ?? game.harm).toBeUndefined();
    expect(explainUnfinishedWork(puzzle, code)).toBeUndefined();
    if (isCheckable(puzzle)) {
      const { stopped, moves = [] } = attack(puzzle, code, { maxStates: maxRepairStates });
      expect(stopped, formatMoves(moves)).toMatch(/complete|state budget/);
    } else expect(measureLuck(puzzle, code, 3 * solution.length)).toBe(0);
  });

  test.runIf(isCheckable(puzzle))(
    "each tempting repair leaves work undone, or loses to the model checker in a run that can be played",
    async () => {
      for (const { repair, load } of loadRepairs().filter((each) => each.repair !== "intended")) {
        const code = await load();
        if (explainUnfinishedWork(puzzle, code) !== undefined) continue;
        const { moves = [] } = attack(puzzle, code, { maxStates: 1_000_000 });
        expect(new PuzzleGame(puzzle, code).play(moves).harm, repair).toBeDefined();
      }
    },
  );

  test("it fits on the screen, and its chapter has its heading, its code and its answer", () => {
    const lines = splitPuzzleCode(text).shown.split("\n");
    expect(lines.filter((line) => line.length > 64)).toEqual([]);
    expect(lines.length).toBeLessThanOrEqual(70);
    expect(new PuzzleGame(puzzle).describe().actors.length).toBeLessThanOrEqual(5);
    const sections = readChapterText(projectRoot, slug).split(/^(?=## )/m);
    const section = sections.find((each) => listLiveFigures(each).includes(id));
    expect(section).toMatch(/^## Puzzle: /);
    expect(section).toContain(`\`\`\`ts puzzle=${id}\n`);
    expect(sections.find((each) => each.startsWith("## Answers"))).toContain(`\`\`\`text answer=${id}\n`);
  });
});

test("there are at least 30 puzzles, in at least 16 chapters", () => {
  expect(puzzles.length).toBeGreaterThanOrEqual(30);
  expect(new Set(puzzles.map(({ slug }) => slug)).size).toBeGreaterThanOrEqual(16);
});

test("only the book's first three puzzles may be won by luck", () => {
  const inOrder = listChapters(projectRoot).flatMap((slug) =>
    listLiveFigures(readChapterText(projectRoot, slug)).flatMap(
      (id) => puzzles.find((each) => each.id === id) ?? [],
    ),
  );
  expect(inOrder.slice(3).flatMap(({ id, puzzle }) => (puzzle.isWarmUp ? id : []))).toEqual([]);
});
