import { readFileSync } from "node:fs";
import type { Anomaly } from "#lib/sim";
import { attempt } from "#support/attempt.ts";
import { statePath } from "../course/paths.ts";
import type { LayerFinding } from "../runner/layer-findings.ts";
import type { WritingProgress } from "../runner/part-progress.ts";
import {
  type ChapterVerdict,
  formatTestMessage,
  type PartVerdict,
  sum,
  type TestVerdict,
} from "../runner/score.ts";
import type { TradeoffPlot } from "../testkit/context/tradeoff-plot.ts";
import type { PartCosts } from "./cost-figures.ts";

/** The machine-readable result of grading, as described by report.schema.json. */
export interface GradeReport {
  readonly schema: 1;
  readonly seed: number;
  readonly points: number;
  readonly maxPoints: number;
  readonly chapters: readonly ChapterReport[];
}

/** The result for one chapter. Its points exclude stretch parts. */
export interface ChapterReport {
  readonly chapter: string;
  readonly points: number;
  readonly maxPoints: number;
  readonly parts: readonly PartReport[];
}

/** The result for one part of a chapter. */
export interface PartReport {
  readonly part: string;
  readonly title: string;
  readonly points: number;
  readonly maxPoints: number;
  /** For a challenge, the safety rule whose violation halved the points: its number as an invariant, or else its statement. */
  readonly cappedBy?: number | string;
  /** For a challenge, how close the design came to its budgets, in whole percent. */
  readonly budgetPercent?: number;
  readonly stretch: boolean;
  readonly status: PartVerdict["status"];
  /** Marks a result that an earlier run of the same code supplied. */
  readonly isReused?: true;
  /** The files, such as "server.ts", that kept tests from loading because of bytes that aren't valid text. */
  readonly invalidTextFiles?: readonly string[];
  /** What is left to write, if anything. */
  readonly progress?: WritingProgress;
  readonly tests: readonly TestReport[];
  /** The earlier chapters that the part ran on, and what a diagnosis found out about them. */
  readonly layers?: readonly LayerFinding[];
  /** What its operations cost, if it passes and has a workload. */
  readonly costs?: PartCosts;
}

/** The result of one test. */
export interface TestReport {
  readonly name: string;
  /** Its heading in the part's checklist, such as "Costs and conventions", or "". It is absent in reports of release 2.0. */
  readonly heading?: string;
  readonly status: TestVerdict["status"];
  /** The failure message. It is empty if the test passed. */
  readonly message: string;
  /** The rule that a failed test violated, and how. It is absent if the test hung, or was not started. */
  readonly anomaly?: Anomaly;
  /** The replay string of the failing run, for `npm run replay`. */
  readonly replay?: string;
  /** The failure trace, one line per event, if this is the failure that its part's verdict shows in full. */
  readonly trace?: readonly string[];
  /**
   * Up to three lines at which the bug may be, best first. `file` is a name within the chapter's folder. Without `--json`,
   * there may be none.
   */
  readonly suspects?: readonly { readonly file: string; readonly line: number; readonly reason: string }[];
  /** Whether the first suspect is known to be the cause. Otherwise all are guesses. */
  readonly hasCause?: true;
  /** The path of the trace viewer page for the failing run. */
  readonly viewer?: string;
  /** The costs that a challenge measured, with its budgets and reference designs. */
  readonly plot?: TradeoffPlot;
}

/** Builds the JSON report, converting scores from hundredths of a point to points. */
export function buildReport(seed: number, chapters: readonly ChapterVerdict[]): GradeReport {
  return {
    schema: 1,
    seed,
    points: sum(chapters.map((chapter) => chapter.points)) / 100,
    maxPoints: sum(chapters.map((chapter) => chapter.maxPoints)) / 100,
    chapters: chapters.map((chapter) => ({
      chapter: chapter.rubric.chapter,
      points: chapter.points / 100,
      maxPoints: chapter.maxPoints / 100,
      parts: chapter.parts.map(buildPartReport),
    })),
  };
}

/** Returns a report in which some parts, given by their IDs, have their costs. */
export function addCosts(report: GradeReport, costsByPart: ReadonlyMap<string, PartCosts>): GradeReport {
  const addTo = (part: PartReport) => {
    const costs = costsByPart.get(part.part);
    return costs ? { ...part, costs } : part;
  };
  return {
    ...report,
    chapters: report.chapters.map((chapter) => ({ ...chapter, parts: chapter.parts.map(addTo) })),
  };
}

/** Builds the report on one part. */
export function buildPartReport({
  rubric,
  points,
  maxPoints,
  cappedBy,
  budgetPercent,
  status,
  progress,
  isReused,
  invalidTextFiles,
  tests,
  layers,
}: PartVerdict): PartReport {
  const { part, title, stretch = false } = rubric;
  return {
    part,
    title,
    points: points / 100,
    maxPoints: maxPoints / 100,
    ...(cappedBy === undefined ? {} : { cappedBy }),
    ...(budgetPercent === undefined ? {} : { budgetPercent }),
    stretch,
    status,
    ...(progress && { progress }),
    ...(isReused && { isReused }),
    ...(invalidTextFiles && { invalidTextFiles }),
    tests: tests.map((test, i) => buildTestReport(test, rubric.headings?.[i])),
    ...(layers && { layers }),
  };
}

function buildTestReport(test: TestVerdict, heading = ""): TestReport {
  const { anomaly, replay, trace, viewer, plot, cause, suspects = [] } = test.outcome;
  return {
    name: test.name,
    heading,
    status: test.status,
    message: formatTestMessage(test),
    ...(anomaly === undefined ? {} : { anomaly }),
    ...(replay === undefined ? {} : { replay }),
    ...(trace === undefined ? {} : { trace }),
    ...(test.status === "failed" && {
      suspects: suspects.map(({ file, line, reason }) => ({ file, line, reason })),
    }),
    ...(cause?.isConfirmed && { hasCause: true }),
    ...(viewer === undefined ? {} : { viewer }),
    ...(plot === undefined ? {} : { plot }),
  };
}

/** Returns the report of the last grading run, or undefined if it is missing or unreadable. */
export function readReport(root: string): GradeReport | undefined {
  return attempt(() => JSON.parse(readFileSync(statePath(root, "report.json"), "utf8")));
}
