/* Takes over the runs of a chapter's tests of one node at random, to find out whether any move can make correct code fail. */
import { NodeRunDriver } from "#engine/replay/node-takeover/node-run-driver.ts";
import { stopRun } from "#engine/replay/node-takeover/stopped-run.ts";
import { defineTask } from "#engine/runner/task.ts";
import { importSubmission, importTests } from "#engine/runner/worker/chapter-modules.ts";
import { setCheckInterceptor } from "#engine/testkit/context/generated-tests.ts";
import { setSettings } from "#engine/testkit/context/settings.ts";
import type { GeneratedCheck } from "#engine/testkit/generated.ts";
import { findHandlingNode, formatMoves, type Move } from "#lib/harness";
import { Stream } from "#lib/random";
import { Trace } from "#lib/trace";
import { createPlayer } from "../game-policies.ts";

/** The games to play. */
export interface RandomGames {
  readonly part: string;
  readonly seed: number;
  /** The number of games in each test's generated runs, and the same again in its directed runs. */
  readonly gamesPerTest: number;
}

/** The findings of the games. */
export interface GameResults {
  readonly gameCount: number;
  /** The games that failed, each with its test and its moves. */
  readonly accusations: readonly string[];
}

const maxMoves = 30;
/** Later points add little but time. */
const maxSteps = 150;
/** The share of positions in which the move comes from the stage's own list, which is slow to compute. */
const offeredShare = 0.01;

/** Plays random games in each test of a part that has a model of one node. */
export const randomGamesTask = defineTask<RandomGames, GameResults>(
  import.meta.filename,
  async (input, { chapter }) => {
    setSettings({ seed: input.seed, runs: 1 });
    const accusations: string[] = [];
    let gameCount = 0;
    for (const { name, run } of await importTests(
      chapter,
      input.part,
      (await importSubmission(chapter)) as object,
    )) {
      const checks: { readonly check: GeneratedCheck; readonly series: string }[] = [];
      setCheckInterceptor((each) => {
        if (each.kind === "generated")
          checks.push({ check: each.check as GeneratedCheck, series: each.series ?? "" });
      });
      try {
        await run();
      } catch {
        // A test may check totals of the runs that were intercepted.
      } finally {
        setCheckInterceptor(undefined);
      }
      const random = new Stream(input.seed, "games", name);
      const directed = checks.filter(({ series }) => series.startsWith("case"));
      for (const group of [directed, checks.filter((each) => !directed.includes(each))])
        for (let i = 0; i < input.gamesPerTest && group.length > 0; i++) {
          const { check, series } = random.pick(group);
          const seed = random.int(1_000_000);
          const cluster = playGame(check, seed, random);
          if (cluster) gameCount++;
          if (!cluster?.failure) continue;
          const { failure, moves } = cluster;
          accusations.push(
            `${input.part} "${name}" ${series}, seed ${seed}: ${formatMoves(moves)}\n${failure.message}`,
          );
        }
    }
    return { gameCount, accusations };
  },
);

/** Plays one game to its end, or returns undefined if the run can't be taken over. */
function playGame(check: GeneratedCheck, seed: number, random: Stream): NodeRunDriver | undefined {
  const stepCount = stopRun(check, seed, maxSteps)?.watcher.stepRows.length;
  const trace = new Trace();
  if (!stepCount || !stopRun(check, seed, 0, trace) || trace.length === 0) return undefined;
  const cluster = new NodeRunDriver(check, seed, random.int(stepCount), new Trace());
  const { self, peers } = cluster.game.model;
  const player = createPlayer(seed, [self, ...peers], random, maxMoves);
  for (let left = player.moveCount; left > 0 && !cluster.isOver; left--) {
    const moves = random.chance(offeredShare) ? cluster.listMoves() : listAcceptedMoves(cluster, random);
    const move = player.choose(moves);
    const interrupted = { ...move, crashAfter: random.int(4) } as Move;
    const isInterrupted =
      findHandlingNode(move) && random.chance(0.1) && cluster.explainRefusal(interrupted) === undefined;
    cluster.play(isInterrupted ? interrupted : move);
  }
  cluster.runToEnd();
  return cluster;
}

/** Lists moves that the run accepts. They include ones that the stage has no room for, but that a link could contain. */
function listAcceptedMoves(cluster: NodeRunDriver, random: Stream): Move[] {
  const { game } = cluster;
  const { self, timeScaleMs } = game.model;
  const nth = random.between(1, 12);
  const all = game.listMessages();
  const messages =
    all.length === 0 ? [] : [all[0], random.pick(all), random.pick(all)].flatMap((each) => each?.move ?? []);
  const moves: Move[] = [
    ...messages.flatMap((move) =>
      (["deliver", "duplicate", "drop"] as const).map((kind) => ({ ...move, kind })),
    ),
    ...messages.flatMap(({ to, type }) =>
      to === self ? [] : ({ kind: "request", node: to, type, nth } as const),
    ),
    ...game.listEvents().map((type) => ({ kind: "request", node: self, type, nth }) as const),
    ...game
      .listTimers()
      .slice(0, 3)
      .map(({ move }) => move),
    { kind: random.pick(["crash", "restart"] as const), node: self },
    ...[1, 5, timeScaleMs, 4 * timeScaleMs].map((ms) => ({ kind: "advance", ms: Math.ceil(ms) }) as const),
  ];
  return moves.filter((move) => cluster.explainRefusal(move) === undefined);
}
