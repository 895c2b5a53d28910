/* The rules for updating the record, which the terminal, the local server and a hosted book all use. */
import type { HintedFailure, StepChoice } from "../course/hints.ts";
import { findLatestPart, getChapterNumber, type PathChoice } from "../course/learning-path.ts";
import { omitSkips, type SkippedStep } from "../skip/skipped-steps.ts";
import { keepBackups, mergeRecords, saveFigures, setAside } from "./merge-records.ts";
import { type ProgressRecord, parseProgress, type SavedFigures, type SavedResult } from "./record.ts";
import { nextReview } from "./reviews.ts";

/** A part's verdict, reduced to what progress needs. Whoever records it adds the `code`, which a verdict doesn't have. */
export interface PartSummary extends SavedResult {
  readonly part: string;
  /** Marks a verdict in which all that went wrong was that code didn't load, or reached the `todo` of another part. */
  readonly isInconclusive?: true;
  /** Marks a verdict that the learner didn't ask for. */
  readonly isRecheck?: true;
}

/** Something that a learner has done. A page that closes before the server replies sends it again, so a repeat must be harmless. */
export type LearnerEvent = {
  /** When it happened, which is now by default. A page's events arrive late if the server was stopped. */
  timeMs?: number;
} & (
  | { type: "graded"; summaries: readonly PartSummary[]; timeMs: number }
  | { type: "step-passed" | "step-edited"; part: string; step: number }
  | { type: "suspects-ranked"; part: string; suspects: HintedFailure["suspects"] }
  | { type: "measured"; part: string; fingerprint: number; figures: Omit<SavedFigures, "timeMs"> }
  | { type: "hint-revealed"; id: string; key: string }
  | { type: "skip-offered"; part: string; offer: string }
  | { type: "skipped" | "skip-undone"; skip: SkippedStep }
  | { type: "reset"; part: string }
  | { type: "path-chosen"; choice: PathChoice }
  | { type: "section-read"; id: string; sectionCount: number }
  | { type: "predicted"; id: string; answer: string }
  | { type: "quiz-answered"; id: string; isRight: boolean; day: string }
  | { type: "puzzle-won"; id: string; moves: number }
  | { type: "repair-edited"; id: string; repair: ProgressRecord["repairs"][string] }
  | {
      type: "repair-checked";
      id: string;
      codeHash?: number;
      isRepaired: boolean;
      attack?: string | undefined;
    }
  | { type: "imported"; progress: ProgressRecord }
  | { type: "notice-added"; notice: string }
  | { type: "notice-dismissed" }
);

/**
 * Returns the record as it is after some events, and leaves the given one alone.
 *
 * @throws Error if an event is malformed, so that it never damages a stored record.
 */
export function applyEvents(
  before: ProgressRecord,
  events: readonly LearnerEvent[],
  nowMs: number,
): ProgressRecord {
  const draft = structuredClone(before);
  for (const event of events) apply(draft, event, nowMs);
  const { progress, isDamaged } = parseProgress(draft);
  if (isDamaged)
    throw new Error(
      `Progress wasn't recorded, because an event is malformed: ${events.map(({ type }) => type)}.`,
    );
  return progress;
}

function apply(draft: ProgressRecord, event: LearnerEvent, nowMs: number): void {
  const { places, general } = draft;
  const { timeMs = nowMs } = event;
  switch (event.type) {
    case "graded":
      addResults(draft, event.summaries, timeMs, nowMs);
      break;
    case "step-passed":
    case "step-edited":
      addStepEvent(draft, event, nowMs);
      break;
    case "suspects-ranked":
      setSuspects(draft, event.part, event.suspects);
      break;
    case "measured":
      saveFigures(draft, `${event.part}/${event.fingerprint}`, { ...event.figures, timeMs });
      break;
    case "hint-revealed":
      draft.hints[event.id] = [...new Set([...(draft.hints[event.id] ?? []), event.key])];
      break;
    case "skip-offered":
      patch(places, event.part, { offer: event.offer });
      break;
    case "skipped":
      general.skips = [...omitSkips(general.skips, [event.skip]), event.skip];
      moveToStep(draft, event.skip.part, event.skip.step === "whole" ? "whole" : event.skip.step + 1, timeMs);
      break;
    case "skip-undone":
      general.skips = omitSkips(general.skips, [event.skip]);
      moveToStep(draft, event.skip.part, event.skip.step, timeMs);
      break;
    case "reset":
      general.skips = general.skips?.filter(({ part }) => part !== event.part);
      moveToStep(draft, event.part, 1, timeMs);
      break;
    case "path-chosen":
      choosePath(draft, event.choice, timeMs, nowMs);
      break;
    case "section-read":
      draft.reading[event.id] = event.sectionCount;
      break;
    case "predicted":
      draft.predictions[event.id] = event.answer;
      break;
    case "quiz-answered":
      draft.quiz[event.id] = nextReview(draft.quiz[event.id], event.isRight, event.day);
      break;
    case "puzzle-won":
      addWin(draft, event.id, event.moves);
      break;
    case "repair-edited":
      editRepair(draft, event, nowMs);
      break;
    case "repair-checked":
      addRepairCheck(draft, event);
      break;
    case "imported":
      // A page of an earlier release may have left this event unsent, with fewer tables.
      importRecord(draft, parseProgress(event.progress).progress, nowMs);
      break;
    case "notice-added":
      addNotice(draft, event.notice);
      break;
    case "notice-dismissed":
      general.notice = undefined;
      break;
    default:
      throw new Error(`Progress has no event ${JSON.stringify(event satisfies never)}.`);
  }
}

function addNotice({ general }: ProgressRecord, notice: string): void {
  if (!general.notice?.includes(notice)) general.notice = `${general.notice ?? ""} ${notice}`.trim();
}

function editRepair(
  { repairs }: ProgressRecord,
  { id, repair }: Extract<LearnerEvent, { type: "repair-edited" }>,
  nowMs: number,
): void {
  if (!isOvertaken(repair.timeMs, repairs[id], nowMs)) repairs[id] = keepBackups(repair, repairs[id]);
}

function patch<Entry>(table: { [key: string]: Entry }, key: string, change: NoInfer<Entry>): void {
  table[key] = { ...table[key], ...change };
}

/** Returns whether something newer is on record. A time in the future comes from a wrong clock, and holds nothing back. */
function isOvertaken(timeMs = 0, saved: Pick<SavedResult, "timeMs"> | undefined, nowMs: number): boolean {
  const savedMs = saved?.timeMs ?? 0;
  return timeMs < savedMs && savedMs <= nowMs;
}

function hasNewerWork(
  { results, places }: ProgressRecord,
  part: string | undefined,
  timeMs: number,
  nowMs: number,
): boolean {
  return (
    part !== undefined && [results[part], places[part]].some((saved) => isOvertaken(timeMs, saved, nowMs))
  );
}

function addStepEvent(
  draft: ProgressRecord,
  event: Extract<LearnerEvent, { step: number }>,
  nowMs: number,
): void {
  const { places, general } = draft;
  const { type, part, step, timeMs = nowMs } = event;
  if (hasNewerWork(draft, part, timeMs, nowMs)) return;
  if (type === "step-passed") {
    const { passedSteps = 0, editedStep = 0 } = places[part] ?? {};
    patch(places, part, { passedSteps: Math.max(step, passedSteps) });
    if (editedStep <= step) patch(places, part, { editedStep: undefined });
  } else {
    patch(places, part, { editedStep: step, timeMs });
    if (!hasNewerWork(draft, general.latest, timeMs, nowMs)) general.latest = part;
  }
}

function importRecord(draft: ProgressRecord, other: ProgressRecord, nowMs: number): void {
  mergeRecords(draft, other);
  const { general } = other;
  // The choice keeps its own time, by which `findPlaceOnPath` tells whether work off the path came after it.
  if (general.choice) choosePath(draft, general.choice, general.choiceTimeMs ?? 0, nowMs);
}

function choosePath({ general }: ProgressRecord, choice: PathChoice, timeMs: number, nowMs: number): void {
  if (isOvertaken(timeMs, { timeMs: general.choiceTimeMs }, nowMs)) return;
  general.choice = choice;
  general.choiceTimeMs = timeMs;
}

function addResults(
  draft: ProgressRecord,
  graded: readonly PartSummary[],
  timeMs: number,
  nowMs: number,
): void {
  const { results, places, general } = draft;
  const summaries = graded.filter(
    (summary) =>
      !isOvertaken(timeMs, results[summary.part], nowMs) && !keepsPass(summary, results[summary.part]),
  );
  // Replacing the points of release 2.0 says nothing about what the learner is working on.
  const isRegrade = ({ part, isRecheck }: PartSummary) => isRecheck && results[part]?.needsRegrade;
  const worked = summaries.filter((summary) => !isRegrade(summary));
  if (!hasNewerWork(draft, general.latest, timeMs, nowMs))
    general.latest = findLatestPart(worked, (part) => results[part]?.points) ?? general.latest;
  const isWholeCourse = new Set(graded.map(({ part }) => getChapterNumber(part))).size > 1;
  // A grading that a later one has overtaken still vouches for its own code.
  for (const summary of graded)
    if (summary.status === "passed" && summary.code?.fingerprint !== results[summary.part]?.code?.fingerprint)
      setAside(draft, summary.part, { ...summary, timeMs });
  for (const summary of summaries) {
    const { part, status, passedSteps, code, isRecheck } = summary;
    const saved = results[part];
    const isRepeat = code && code.fingerprint === saved?.code?.fingerprint && status === saved.status;
    const points = summary.points ?? (isRepeat ? saved.points : undefined);
    // Confirming a result that the learner didn't ask about isn't work, and mustn't outrank a later choice of path.
    const isConfirmation = isRecheck ? status === saved?.status : isWholeCourse && isRepeat;
    results[part] = {
      ...summary,
      points,
      timeMs: isRegrade(summary) || isConfirmation ? saved?.timeMs : timeMs,
    };
    // A new verdict replaces the old one for the same code, unless the grader itself failed.
    if (saved?.status === "passed") setAside(draft, part, saved);
    if (status !== "error") delete draft.otherResults[`${part}/${code?.fingerprint}`];
    if (passedSteps !== undefined || status === "passed")
      patch(places, part, { passedSteps, movedTo: undefined });
    // Code that doesn't load is still in the middle of its edit.
    const hasCountedSteps = passedSteps !== undefined || status === "not-started";
    const endsEdit = hasCountedSteps && !isRecheck && !isOvertaken(timeMs, places[part], nowMs);
    if (status === "passed" || endsEdit) patch(places, part, { editedStep: undefined });
  }
}

/**
 * Returns whether a pass stays on record in spite of a new verdict. A typo or a half-written function in a shared file
 * is normal during a later lesson, so the part stays "changed", without its tick, until a recheck decides.
 */
function keepsPass(
  { isInconclusive, isRecheck, code }: PartSummary,
  saved: SavedResult | undefined,
): boolean {
  if (saved?.status !== "passed" || !isInconclusive || isRecheck || !code || !saved.code) return false;
  return code.fingerprint !== saved.code.fingerprint;
}

function setSuspects({ results }: ProgressRecord, part: string, suspects: HintedFailure["suspects"]): void {
  const saved = results[part];
  if (saved) results[part] = { ...saved, lead: { ...saved.lead, suspects, isUnranked: undefined } };
}

/** Takes the learner to another step, because the part's code has been replaced. */
function moveToStep(draft: ProgressRecord, part: string, movedTo: StepChoice, timeMs: number): void {
  draft.places[part] = { passedSteps: draft.places[part]?.passedSteps, movedTo, timeMs };
  if (draft.results[part]) draft.results[part] = { ...draft.results[part], lead: undefined };
}

function addRepairCheck(
  { puzzles }: ProgressRecord,
  { id, codeHash, isRepaired, attack }: Extract<LearnerEvent, { type: "repair-checked" }>,
): void {
  const isRefuted = attack && codeHash !== undefined && codeHash === puzzles[id]?.repairHash;
  if (!puzzles[id]?.isRepaired || isRefuted)
    patch(puzzles, id, { isRepaired, repairHash: isRepaired ? codeHash : undefined });
  else if (isRepaired || codeHash === puzzles[id].laterRepairHash)
    patch(puzzles, id, { laterRepairHash: isRepaired ? codeHash : undefined });
  if (attack) patch(puzzles, id, { attack });
}

function addWin({ puzzles }: ProgressRecord, id: string, moves: number): void {
  patch(puzzles, id, { fewestMoves: Math.min(moves, puzzles[id]?.fewestMoves ?? moves) });
}
