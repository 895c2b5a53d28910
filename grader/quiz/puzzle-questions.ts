/* Generates the two kinds of questions that show code. Every choice is run, which proves that exactly one is correct. */

import type { CodeQuestionKind, QuizQuestion } from "#engine/course/question.ts";
import { findHandlingNode, type Move } from "#lib/harness";
import { type Random, Stream } from "#lib/random";
import { splitPuzzleCode } from "#puzzles/puzzle.ts";
import { countContrasts, isSingledOut } from "./continuation-cues.ts";
import type { FlawedPuzzle, LineEdit, PuzzleFlaw } from "./puzzle-flaws.ts";
import { PuzzleRun } from "./puzzle-run.ts";

/** A question whose first choice is the correct one. */
type CodeQuestionDraft = Pick<QuizQuestion, "run" | "question" | "choices" | "next" | "explanation"> & {
  readonly edits: readonly LineEdit[];
};

const distractorCount = 3;
/** The range for the number of events in a choice of "break it". */
const minContinuation = 3;
const maxContinuation = 6;
const continuationAttempts = 50;
const lineupAttempts = 300;
/** The number of lineups that a question draws, of which it takes the one whose choices look most alike. */
const lineupsPerQuestion = 6;

/** Generates a question about a puzzle's flaw. Returns undefined if too few incorrect choices pass the checks. */
export async function generateCodeQuestion(
  material: FlawedPuzzle,
  kind: CodeQuestionKind,
  seed: number,
): Promise<QuizQuestion | undefined> {
  const { flaw } = material;
  const random = new Stream(seed, "question", material.name);
  const draft = await (kind === "Find the bug" ? draftFindTheBug : draftBreakIt)(material, flaw, random);
  if (!draft) return undefined;
  const { edits, ...text } = draft;
  const choices = random.shuffle(text.choices);
  const { shown } = splitPuzzleCode(material.applyEdits(edits).join("\n"));
  return {
    ...text,
    id: `${flaw.part}/${material.name}:${seed}`,
    part: flaw.part,
    kind,
    setting: `${material.setting} Rule: ${material.rule}`,
    code: shown.split("\n").map((line, i) => `${String(i + 1).padStart(2)}  ${line}`.trimEnd()),
    choices,
    answer: choices.indexOf(text.choices[0] as string),
    missed: 1,
  };
}

/**
 * Shows code with four edits, and a run that only one of them is to blame for. Each choice undoes one edit, so all of them
 * look like repairs, and comparing the code with the public puzzle doesn't single one out.
 */
async function draftFindTheBug(
  material: FlawedPuzzle,
  flaw: PuzzleFlaw,
  random: Random,
): Promise<CodeQuestionDraft | undefined> {
  const puzzle = await material.loadDefinition();
  const flawed = await material.loadCode([flaw]);
  const moves = reorderMoves(flaw.moves, random, (order) => {
    const run = new PuzzleRun(puzzle, flawed, order);
    return run.isHarmful && run.turns.length === order.length;
  });
  const play = async (edits: readonly LineEdit[]) =>
    new PuzzleRun(puzzle, await material.loadCode(edits), moves);
  const listEvents = ({ turns }: PuzzleRun) => turns.map(({ event, message }) => event + message).join();
  const events = listEvents(await play([flaw]));
  const isSameHarm = (run: PuzzleRun) => run.isHarmful && listEvents(run) === events;

  const decoys: LineEdit[] = [];
  // A line that never runs is too easy to rule out, so those come last.
  const linesRun = await material.listLinesRun(flaw);
  const isIdle = ({ start }: LineEdit) => Number(!linesRun.includes(start));
  for (const edit of random.shuffle(material.decoys).sort((a, b) => isIdle(a) - isIdle(b))) {
    if (decoys.length === distractorCount || [flaw, ...decoys].some((other) => overlaps(edit, other)))
      continue;
    if (!isSameHarm(await play([flaw, ...decoys, edit]))) continue;
    // The repair must also hold once the messages that it sends instead have arrived.
    if ((await play([...decoys, edit])).deliverRest("oldest first") === false) decoys.push(edit);
  }
  if (decoys.length < distractorCount) return undefined;
  const edits = [flaw, ...decoys];
  for (const decoy of decoys)
    if (!isSameHarm(await play(edits.filter((edit) => edit !== decoy)))) return undefined;
  return {
    edits,
    run: (await play(edits)).format(),
    question:
      "This run breaks the rule. The code may have several bugs, but which one replacement would have prevented it?",
    choices: edits.map((edit) => describeRepair(material, edit)),
    next: [],
    explanation: `${flaw.reason} With any of the other replacements, the same events happen, and still break the rule.`,
  };
}

/** Swaps neighboring moves at random, wherever the result is still acceptable. */
function reorderMoves(
  moves: readonly Move[],
  random: Random,
  accepts: (order: Move[]) => boolean,
): readonly Move[] {
  let order = moves;
  for (let count = 0; count < moves.length; count++) {
    const i = random.int(moves.length - 1);
    const swapped = order.toSpliced(i, 2, ...order.slice(i, i + 2).reverse());
    if (accepts(swapped)) order = swapped;
  }
  return order;
}

function overlaps(a: LineEdit, b: LineEdit): boolean {
  return a.start < b.start + b.lines.length && b.start < a.start + a.lines.length;
}

function describeRepair({ soundLines }: FlawedPuzzle, { start, lines }: LineEdit): string {
  const first = start + 1 - splitPuzzleCode(soundLines.join("\n")).hiddenLineCount;
  return soundLines
    .slice(start, start + lines.length)
    .map((line, i) => `Line ${first + i}: ${line.trim()}`)
    .join("\n");
}

/** The choices for one question, of which only the first ends in the harm. */
interface Lineup {
  readonly choices: readonly string[];
  readonly harmfulMoves: readonly Move[];
  readonly contrasts: number;
}

/** The ways to go on from the first moves of a flaw's run. */
interface Continuations {
  readonly opening: readonly Move[];
  readonly lineups: readonly Lineup[];
}

const continuationCache = new WeakMap<PuzzleFlaw, Continuations | undefined>();

/** Shows code with one flaw, the start of a run, and four ways to go on. All have equally many events of each kind. */
async function draftBreakIt(
  material: FlawedPuzzle,
  flaw: PuzzleFlaw,
  random: Random,
): Promise<CodeQuestionDraft | undefined> {
  if (!continuationCache.has(flaw)) continuationCache.set(flaw, await findContinuations(material, flaw));
  const found = continuationCache.get(flaw);
  if (!found) return undefined;
  const { opening, lineups } = found;
  const puzzle = await material.loadDefinition();
  const code = await material.loadCode([flaw]);
  const { choices, harmfulMoves } = random
    .shuffle(lineups)
    .slice(0, lineupsPerQuestion)
    .reduce((best, lineup) => (lineup.contrasts < best.contrasts ? lineup : best));
  const winner = new PuzzleRun(puzzle, code, harmfulMoves);
  winner.deliverRest("oldest first");
  const run = new PuzzleRun(puzzle, code, opening).format();
  return {
    edits: [flaw],
    run,
    question:
      "Which of these continuations breaks the rule? After each, all remaining messages arrive, oldest first, " +
      "and no more timers fire.",
    choices,
    next: winner.format().slice(run.length),
    explanation: `${flaw.reason} The other continuations don't break the rule.`,
  };
}

const listMoves = ({ turns }: PuzzleRun) => turns.map(({ move }) => move);

function listEventsFrom({ turns }: PuzzleRun, start: number): string {
  return turns
    .slice(start)
    .map(({ event }, i) => `${start + i + 1}. ${event}`)
    .join("\n");
}

/**
 * Finds the stretch of a flaw's run that decides it, and samples other ways through it. The stretch starts before the flaw
 * shows, so that the reader has to find it in the code. It ends soon after the harm is certain, since later events would show it.
 */
async function findContinuations(
  material: FlawedPuzzle,
  flaw: PuzzleFlaw,
): Promise<Continuations | undefined> {
  const puzzle = await material.loadDefinition();
  const code = await material.loadCode([flaw]);
  // An outcome counts only if the opposite order gives it too, so that a reader needn't keep track of the whole queue.
  const judge = (moves: readonly Move[]) => {
    const isHarmful = new PuzzleRun(puzzle, code, moves).deliverRest("oldest first");
    return isHarmful === new PuzzleRun(puzzle, code, moves).deliverRest("newest first")
      ? isHarmful
      : undefined;
  };
  const { moves } = flaw;
  const sound = new PuzzleRun(puzzle, await material.loadCode([]), moves).turns;
  const firstSign = new PuzzleRun(puzzle, code, moves).turns.findIndex(
    (turn, i) => JSON.stringify(turn) !== JSON.stringify(sound[i]),
  );
  let decided = Math.min(minContinuation, moves.length);
  while (decided < moves.length && judge(moves.slice(0, decided)) !== true) decided++;
  const random = new Stream(1, "continuations");
  const latestStart = Math.max(0, Math.min(firstSign, decided - minContinuation));
  const stretches: { start: number; end: number }[] = [];
  // One more event leaves room for a harmless choice to deliver the decisive message too, but too late.
  for (let end = decided; end <= Math.min(decided + 1, moves.length); end++)
    for (let start = latestStart; start >= Math.max(0, end - maxContinuation); start--)
      stretches.push({ start, end });
  for (const { start, end } of stretches) {
    const opening = moves.slice(0, start);
    const original = new PuzzleRun(puzzle, code, moves.slice(0, end));
    const runs = new Map([[listEventsFrom(original, start), original]]);
    for (let attempt = 0; attempt < continuationAttempts; attempt++) {
      const run = new PuzzleRun(puzzle, code, opening);
      if (playVariation(run, moves.slice(start, end), random)) runs.set(listEventsFrom(run, start), run);
    }
    const outcomes = [...runs.values()].map((run) => ({ run, isHarmful: judge(listMoves(run)) }));
    const select = (wanted: boolean) =>
      outcomes.flatMap(({ run, isHarmful }) => (isHarmful === wanted ? run : []));
    const lineups = sampleLineups(select(true), select(false), start);
    if (lineups.length > 0) return { opening, lineups };
  }
  return undefined;
}

/** Samples different sets of choices, and rejects those in which the harmful one can be spotted without the code. */
function sampleLineups(
  harmful: readonly PuzzleRun[],
  harmless: readonly PuzzleRun[],
  start: number,
): Lineup[] {
  if (harmful.length === 0 || harmless.length < distractorCount) return [];
  const random = new Stream(1, "lineups");
  const distractors = harmless.map((run) => listEventsFrom(run, start));
  const lineups = new Map<string, Lineup>();
  for (let attempt = 0; attempt < lineupAttempts; attempt++) {
    const run = random.pick(harmful);
    const answer = listEventsFrom(run, start);
    const choices = [answer, ...random.shuffle(distractors).slice(0, distractorCount).sort()];
    if (lineups.has(choices.join()) || isSingledOut(answer, choices)) continue;
    const contrasts = countContrasts(answer, choices);
    lineups.set(choices.join(), { choices, harmfulMoves: listMoves(run), contrasts });
  }
  return [...lineups.values()];
}

/** Plays the moves in a random order, and replaces some with others of the same kind. Returns false if it gets stuck. */
function playVariation(run: PuzzleRun, moves: readonly Move[], random: Random): boolean {
  const listSubstitutes = (move: Move): Move[] =>
    run.game.cluster.waiting.flatMap(({ move: other, node }): Move[] => {
      if (other.kind !== (move.kind === "duplicate" ? "deliver" : move.kind)) return [];
      const substitute = { ...other, kind: move.kind } as Move;
      if (!("crashAfter" in move)) return [substitute];
      return node === findHandlingNode(move)
        ? [{ ...substitute, crashAfter: random.between(1, 4) } as Move]
        : [];
    });
  const unplayed = random.shuffle(moves);
  while (unplayed.length > 0) {
    let played = random.chance(0.75) ? unplayed.findIndex((move) => run.play(move)) : -1;
    if (played < 0)
      played = unplayed.findIndex((move) =>
        [...random.shuffle(listSubstitutes(move)), move].some((each) => run.play(each)),
      );
    if (played < 0) return false;
    unplayed.splice(played, 1);
  }
  return true;
}
