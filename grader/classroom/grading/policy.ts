import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { Ajv } from "ajv";
import { listChapters, UsageError } from "../../course/chapters.ts";
import type { ChapterReport, GradeReport } from "../../report/json.ts";
import type { SubmissionRecord } from "./result-store.ts";

/** What an instructor decides about a class. class.schema.json says what each field means. */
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

/** A result as the instructor counts it. */
export interface AdjustedRecord extends SubmissionRecord {
  /** By chapter: "05-partitioning". Only late chapters are here. */
  readonly daysLate: { readonly [chapter: string]: number };
}

/** Reads class.json. What is wrong with it is told in one sentence. */
export function readPolicy(path: string, root: string): ClassPolicy {
  let policy: ClassPolicy;
  try {
    policy = JSON.parse(readFileSync(path, "utf8")) as ClassPolicy;
  } catch (error) {
    throw new UsageError(`${path} can't be read: ${(error as Error).message}.`);
  }
  const schema = JSON.parse(readFileSync(join(import.meta.dirname, "class.schema.json"), "utf8"));
  const isPolicy = new Ajv().compile(schema);
  const [fault] = isPolicy(policy) ? [] : (isPolicy.errors ?? []);
  if (fault) {
    const { additionalProperty: name } = fault.params as { additionalProperty?: string };
    const what = name === undefined ? fault.message : `has a field "${name}", which has no meaning there`;
    throw new UsageError(`${path}: ${fault.instancePath || "it"} ${what}.`);
  }
  const there = listChapters(root).map((slug) => slug.slice(0, 2));
  const strange = Object.keys(policy.chapters).find((number) => !there.includes(number));
  if (strange !== undefined)
    throw new UsageError(`${path}: there is no chapter ${strange}; there are ${there.join(", ")}.`);
  return policy;
}

/** The secret seed, if the class has one. */
export function readSeedFile({ seedFile }: ClassPolicy, path: string): string | undefined {
  if (seedFile === undefined) return undefined;
  const file = join(dirname(path), seedFile);
  if (existsSync(file)) return readFileSync(file, "utf8").trim();
  throw new UsageError(
    `${path} names a file for the seed, and ${file} isn't there. Make one: shuf -i 100000000-999999999 -n 1 > ${file}`,
  );
}

/** Points as the instructor counts them: on the class's own scale, and less for late work. Without a policy, all stays as it is. */
export function applyPolicy(record: SubmissionRecord, policy: ClassPolicy | undefined): AdjustedRecord {
  const { report } = record;
  if (!report || !policy) return { ...record, daysLate: {} };
  const daysLate = Object.fromEntries(
    report.chapters.flatMap(({ chapter }) => {
      const days = lateness(record, chapter, policy);
      return days > 0 ? [[chapter, days]] : [];
    }),
  );
  const chapters = report.chapters.map((chapter) => scaled(chapter, policy, daysLate[chapter.chapter] ?? 0));
  const total = (of: (chapter: ChapterReport) => number) =>
    hundredths(chapters.reduce((sum, chapter) => sum + of(chapter), 0));
  const marked: GradeReport = {
    ...report,
    chapters,
    points: total(({ points }) => points),
    maxPoints: total(({ maxPoints }) => maxPoints),
  };
  return { ...record, report: marked, daysLate };
}

const dayMs = 86_400_000;

function lateness(
  { name, commitTimes: committed = {} }: SubmissionRecord,
  chapter: string,
  { chapters, submittedAt: handedIn }: ClassPolicy,
): number {
  const due = chapters[chapter.slice(0, 2)]?.due;
  const came = handedIn?.[name] ?? committed[chapter];
  return due === undefined || came === undefined
    ? 0
    : Math.max(0, Math.ceil((Date.parse(came) - Date.parse(due)) / dayMs));
}

function scaled(chapter: ChapterReport, { chapters, late }: ClassPolicy, days: number): ChapterReport {
  const maxPoints = chapters[chapter.chapter.slice(0, 2)]?.points ?? chapter.maxPoints;
  const scale = maxPoints / chapter.maxPoints;
  const isTooLate = late?.maxDays !== undefined && days > late.maxDays;
  const kept = isTooLate ? 0 : Math.max(0, 1 - (days * (late?.percentPerDay ?? 0)) / 100);
  return {
    ...chapter,
    points: hundredths(chapter.points * scale * kept),
    maxPoints,
    parts: chapter.parts.map((part) => ({
      ...part,
      points: hundredths(part.points * scale),
      maxPoints: hundredths(part.maxPoints * scale),
    })),
  };
}

function hundredths(points: number): number {
  return Math.round(points * 100) / 100;
}

/** Whether learners may see our solution of a chapter. */
export function isSolutionReleased(chapter: string, policy: ClassPolicy | undefined, now: Date): boolean {
  const from = policy?.chapters[chapter.slice(0, 2)]?.solutions;
  return from !== undefined && Date.parse(from) <= now.getTime();
}
