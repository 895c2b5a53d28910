/* The record of a learner's progress. It consists of tables, whose entries are checked and stored independently. */
import * as v from "@badrap/valita";
import { attempt } from "#support/attempt.ts";
import { pathChoicePattern } from "../course/learning-path.ts";
import { parseSkips } from "../skip/skipped-steps.ts";

const partPattern = /^\d\d\.\d+$/;
const versionPattern = /^\d\d\.\d+\/-?\d+$/;
const puzzlePattern = /^\d\d\/[\w-]+$/;
const matching = (pattern: RegExp) => v.string().assert((text) => pattern.test(text));
const count = v.number().assert((value) => Number.isSafeInteger(value) && value >= 0);
const mark = v.literal(true).optional();

/** A field that the next grading or check restores. It is dropped if it is malformed, or would take room from the learner's code. */
function dispensable<Value>(type: v.Type<Value>) {
  const keepIfValid = (value: unknown) => {
    const parsed = type.try(value, { mode: "strip" });
    return parsed.ok && JSON.stringify(parsed.value).length <= 8000 ? parsed.value : undefined;
  };
  return v.unknown().map(keepIfValid).optional();
}

const suspect = v.object({
  file: v.string(),
  line: count,
  function: v.string(),
  reason: v.string(),
  /** Release 2.0 set this on advice to skip or invert a line. Such advice can be harmful, so it is dropped. */
  isTested: mark,
});

const result = v.object({
  status: v.union(...(["passed", "failed", "in-progress", "not-started", "error"] as const).map(v.literal)),
  /** They are absent if the grading was stopped, or if the result `needsRegrade`. */
  points: v
    .number()
    .assert((points) => points >= 0 && points <= 1000)
    .optional(),
  /** It is absent if the verdict says nothing about steps, as after a syntax error. */
  passedSteps: count.optional(),
  /** The code that was graded. */
  code: dispensable(
    v.object({
      files: v.array(matching(/^[\w/-]+\.ts$/)),
      fingerprint: v.number(),
      unwritten: v.array(v.string()),
    }),
  ),
  /** The failure that led the verdict, which selects the hints. */
  lead: dispensable(
    v.object({
      anomaly: v.object({ name: v.string() }).optional(),
      cause: v.object({ isConfirmed: v.boolean() }).optional(),
      suspects: v
        .array(suspect)
        .map((all) => all.filter(({ isTested }) => !isTested))
        .optional(),
      isUnranked: mark,
      hasNodes: v.boolean().optional(),
      occurrences: v.array(v.string()).optional(),
    }),
  ),
  /** The part of an earlier chapter that was in the way. */
  blockingPart: matching(partPattern).optional(),
  /** When the grading began, by `Date.now`. */
  timeMs: count.optional(),
  /** Marks a result whose points were dropped, because release 2.0 computed them by another rule. */
  needsRegrade: mark,
});

const place = v.object({
  /** The number of steps that passed when they were last counted. */
  passedSteps: count.optional(),
  /** The step to which a skip, an undo or a reset has taken the learner since then. */
  movedTo: v.union(count, v.literal("whole")).optional(),
  /** The step that the book showed when they last typed, until a later grading counts the steps. */
  editedStep: count.optional(),
  /** When `movedTo` or `editedStep` was set. */
  timeMs: count.optional(),
  /** The offer to continue from our code that the terminal showed last. */
  offer: v.string().optional(),
});

const puzzle = v.object({
  /** It is absent until the first win. */
  fewestMoves: count.optional(),
  /** Whether a repair has held. It stays, unless the learner beats that very code, whose hash is `repairHash`. */
  isRepaired: v.boolean().optional(),
  repairHash: v.number().optional(),
  /** The hash of the latest code that has held since that. */
  laterRepairHash: v.number().optional(),
  /** The moves with which the learner has beaten their own repair. */
  attack: dispensable(v.string()),
});

/** Without a `text`, the learner gets the puzzle's own code. */
const repair = v.object({
  text: v.string().optional(),
  /** The newest backup, and the rest from newest to oldest. */
  beforeReset: v.string().optional(),
  olderTexts: v.array(v.string()).optional(),
  timeMs: count.optional(),
});

/** What one version of a part's code costs. See `WorkloadCosts`. */
const figures = v.object({
  values: v.record(v.number()),
  curve: v.array(v.object({ perSecond: v.number(), latencyMs: v.number() })),
  /** The number of targets that it reaches. It is absent if the part has none. */
  reachedCount: count.optional(),
  /** When it was last measured. */
  timeMs: count,
});

/** The pattern of each table's keys, and the type of its entries. No pattern admits a name such as "__proto__". */
const tables = {
  /** Each part's latest verdict. */
  results: [partPattern, result],
  /**
   * The results of other versions of the code, which count again when that code comes back: every pass, and whatever an
   * import brought or displaced. They are keyed by "PART/FINGERPRINT".
   */
  otherResults: [versionPattern, result],
  /** The figures of each version of the code that has passed and been measured, also by "PART/FINGERPRINT". */
  figures: [versionPattern, figures],
  /** Where the learner is in each part's lesson. */
  places: [partPattern, place],
  /** The keys of the revealed hints, by part or puzzle. */
  hints: [/^\d\d[./][\w-]+$/, v.array(v.string().assert(({ length }) => length <= 2000))],
  /** These two are keyed by an ID such as "04/time-runs-backward". */
  puzzles: [puzzlePattern, puzzle],
  repairs: [puzzlePattern, repair],
  /** The answers in Predict boxes, by "SLUG/QUESTION", so that editing a chapter can't move one to another box. */
  predictions: [/^[\w-]*\//, v.string()],
  /** The `ReviewState` of each answered question, by an ID such as "12.3/survives:7". */
  quiz: [/^\d\d/, v.object({ right: count, due: matching(/^\d{4}-\d\d-\d\d$/) })],
  /** The sections that have been read, as "SLUG/HEADING-ID", each with the number of sections in its chapter. */
  reading: [/^\d\d-[\w-]+\//, count],
} as const;

/** The one table whose entries differ in type. */
const general = v.object({
  choice: matching(pathChoicePattern).optional(),
  choiceTimeMs: count.optional(),
  /** The part that the learner last worked on. */
  latest: matching(partPattern).optional(),
  /** The steps at which they continued from our code, oldest first. */
  skips: v.array(v.unknown()).map(parseSkips).optional(),
  /** A message about progress that was damaged or left out, which the book shows until it is dismissed. */
  notice: v.string().optional(),
});

type Frozen<Value> = { readonly [Key in keyof Value]: Frozen<Value[Key]> };

/** All of a learner's progress. Only `applyEvents` changes it, and no class's marks depend on it. */
export type ProgressRecord = {
  -readonly [Name in keyof typeof tables]: { [key: string]: Frozen<v.Infer<(typeof tables)[Name][1]>> };
} & { general: v.Infer<typeof general> };

/** What is remembered about a part's latest verdict. */
export type SavedResult = ProgressRecord["results"][string];

/** What is remembered about the costs of one version of a part's code. */
export type SavedFigures = ProgressRecord["figures"][string];

const isObject = (value: unknown): value is { [key: string]: unknown } =>
  typeof value === "object" && value !== null && !Array.isArray(value);

/** Returns the valid entries of a JSON value that anyone may have written, and whether any others were left out. */
export function parseProgress(value: unknown): { progress: ProgressRecord; isDamaged: boolean } {
  let isDamaged = false;
  const reject = () => {
    isDamaged = true;
    return [];
  };
  const parseTable = (name: string, findType: (key: string) => v.Type | v.Optional | undefined) => {
    const table = isObject(value) && (value[name] ?? {});
    const entries = (isObject(table) ? Object.entries(table) : reject()).flatMap(([key, entry]) => {
      const type = findType(key);
      const parsed = type && v.object({ entry: type }).try({ entry }, { mode: "strip" });
      return parsed?.ok ? [[key, parsed.value.entry]] : reject();
    });
    return [name, Object.fromEntries(entries)];
  };
  const progress = Object.fromEntries([
    ...Object.entries(tables).map(([name, [keys, type]]) =>
      parseTable(name, (key) => (keys.test(key) ? type : undefined)),
    ),
    parseTable("general", (key) => new Map(Object.entries(general.shape)).get(key)),
  ]);
  return { progress, isDamaged };
}

/** Parses JSON. Text that is missing or malformed gives null, which is valid nowhere in a record. */
export function parseJsonOrNull(text: string | undefined): unknown {
  return attempt(() => JSON.parse(text ?? "")) ?? null;
}

/** Tells the learner that their record was damaged, and where to find it. */
export function formatDamageNotice(location: string): string {
  return (
    `Your saved progress was damaged, so some or all of it is missing. The damaged record is kept in ${location}. ` +
    "Your code for the exercises isn't affected, and grading it again brings back your scores."
  );
}
