import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { Ajv } from "ajv";
import { listChapters, UsageError } from "../../course/chapters.ts";
import { readTextFile } from "../../course/text-file.ts";
import type { ChapterReport, GradeReport } from "../../report/json.ts";
import type { SubmissionRecord } from "./result-store.ts";

/** An instructor's grading policy, as read from class.json. Each field is documented in class.schema.json. */
export interface ClassPolicy {
  readonly chapters: {
    readonly [number: string]: {
      readonly due?: string;
      readonly points?: number;
      readonly solutions?: string;
    };
  };
  readonly late?: { readonly percentPerDay: number; readonly maxDays?: number };
  readonly submittedAt?: { readonly [name: string]: string };
  readonly seedFile?: string;
}

/** A submission's result after the class's point scale and late penalties have been applied. */
export interface AdjustedRecord extends SubmissionRecord {
  /** The number of days late, by chapter slug. Chapters that were on time are omitted. */
  readonly daysLate: { readonly [chapter: string]: number };
}

/** Reads and validates class.json. Throws a `UsageError` that describes the first problem. */
export function readPolicy(path: string, root: string): ClassPolicy {
  let policy: ClassPolicy;
  try {
    policy = JSON.parse(readTextFile(path)) as ClassPolicy;
  } catch (error) {
    throw new UsageError(`Can't read ${path}: ${(error as Error).message}.`);
  }
  const schema = JSON.parse(readFileSync(join(import.meta.dirname, "class.schema.json"), "utf8"));
  const validate = new Ajv().compile(schema);
  const [violation] = validate(policy) ? [] : (validate.errors ?? []);
  if (violation) {
    const { additionalProperty: name } = violation.params as { additionalProperty?: string };
    const problem = name === undefined ? violation.message : `has an unknown field "${name}"`;
    throw new UsageError(`${path}: ${violation.instancePath || "the configuration"} ${problem}.`);
  }
  const available = listChapters(root).map((slug) => slug.slice(0, 2));
  const unknown = Object.keys(policy.chapters).find((number) => !available.includes(number));
  if (unknown !== undefined)
    throw new UsageError(`${path}: unknown chapter ${unknown}. Available chapters: ${available.join(", ")}.`);
  return policy;
}

/** Returns the content of the policy's seed file, or undefined if it names none. `path` is the path of class.json. */
export function readSeedFile({ seedFile }: ClassPolicy, path: string): string | undefined {
  if (seedFile === undefined) return undefined;
  const file = join(dirname(path), seedFile);
  if (existsSync(file)) return readFileSync(file, "utf8").trim();
  throw new UsageError(
    `The seed file ${file}, named in ${path}, doesn't exist. Create it with: shuf -i 100000000-999999999 -n 1 > ${file}`,
  );
}

/** Scales a result to the class's point values and deducts late penalties. Without a policy, points are unchanged. */
export function applyPolicy(record: SubmissionRecord, policy: ClassPolicy | undefined): AdjustedRecord {
  const { report } = record;
  if (!report || !policy) return { ...record, daysLate: {} };
  const daysLate = Object.fromEntries(
    report.chapters.flatMap(({ chapter }) => {
      const days = countDaysLate(record, chapter, policy);
      return days > 0 ? [[chapter, days]] : [];
    }),
  );
  const chapters = report.chapters.map((chapter) =>
    adjustChapter(chapter, policy, daysLate[chapter.chapter] ?? 0),
  );
  const total = (select: (chapter: ChapterReport) => number) =>
    roundToHundredths(chapters.reduce((sum, chapter) => sum + select(chapter), 0));
  const adjusted: GradeReport = {
    ...report,
    chapters,
    points: total(({ points }) => points),
    maxPoints: total(({ maxPoints }) => maxPoints),
  };
  return { ...record, report: adjusted, daysLate };
}

const dayMs = 86_400_000;

function countDaysLate(
  { name, commitTimes = {} }: SubmissionRecord,
  chapter: string,
  { chapters, submittedAt: handedIn }: ClassPolicy,
): number {
  const due = chapters[chapter.slice(0, 2)]?.due;
  const submitted = handedIn?.[name] ?? commitTimes[chapter];
  return due === undefined || submitted === undefined
    ? 0
    : Math.max(0, Math.ceil((Date.parse(submitted) - Date.parse(due)) / dayMs));
}

function adjustChapter(chapter: ChapterReport, { chapters, late }: ClassPolicy, days: number): ChapterReport {
  const maxPoints = chapters[chapter.chapter.slice(0, 2)]?.points ?? chapter.maxPoints;
  const scale = maxPoints / chapter.maxPoints;
  const isTooLate = late?.maxDays !== undefined && days > late.maxDays;
  const creditFraction = isTooLate ? 0 : Math.max(0, 1 - (days * (late?.percentPerDay ?? 0)) / 100);
  return {
    ...chapter,
    points: roundToHundredths(chapter.points * scale * creditFraction),
    maxPoints,
    parts: chapter.parts.map((part) => ({
      ...part,
      points: roundToHundredths(part.points * scale),
      maxPoints: roundToHundredths(part.maxPoints * scale),
    })),
  };
}

function roundToHundredths(points: number): number {
  return Math.round(points * 100) / 100;
}

/** Returns true if the policy has a release date for the chapter's solution, and that date has passed. */
export function isSolutionReleased(chapter: string, policy: ClassPolicy | undefined, now: Date): boolean {
  const from = policy?.chapters[chapter.slice(0, 2)]?.solutions;
  return from !== undefined && Date.parse(from) <= now.getTime();
}
