/*
 * Chooses the hints for a part. Besides those of its steps, a part has hints about particular failures, which its
 * chapter's `hints.md` lists. One test can fail for many reasons, and one anomaly can have another cause in each
 * step, so these are selected by both the anomaly and the step that failed. A hint about a message or a crash
 * also requires the failing run to have one.
 */
import { type FailureHint, getStepNumber, type PartRubric } from "./rubric.ts";
import { commonAnomalies } from "./rules.ts";
import { findResponsibleStep, stepSectionPattern } from "./step-hints.ts";
import { targetSectionPattern } from "./target-hints.ts";

/** The name of the file in a chapter's suite folder that holds its failure hints. */
export const failureHintsFile = "hints.md";

/** The heading of the section whose hints apply to every part, after the part's own. */
const anyPart = "Any part";

/** Hints for the failures that any code can cause. A chapter's own hints take precedence. */
const commonHints: readonly (FailureHint & { readonly forNodes: string })[] = [
  {
    anomalies: [commonAnomalies.missingValue.name],
    text:
      "Which lookup on that line can come up empty? Print its key or index. A missing key gives `undefined`, " +
      "and so does an index that is negative, fractional or past the end. `this` is undefined in a method " +
      "that was passed as a value. A `!` or an `as` silences the compiler, but checks nothing.",
    forNodes:
      "If the trace has a restart, or a message that is late or a duplicate, the entry may be gone by then.",
  },
  {
    anomalies: [commonAnomalies.runawayLoop.name],
    text: "What changes on each iteration of that loop, and what ends it?",
    forNodes:
      "Nothing else happens while your code runs, so a handler can't wait in a loop. " +
      "It has to save its state, return, and continue at the next message or timer.",
  },
];

/**
 * Lists the hints for an anomaly, in the order in which they are tried. A step gets only the hints that were written for it, since
 * the cure for one step's failure can be the bug in another.
 *
 * @param heading The section of the checklist that failed, or undefined if the part has no steps.
 */
function listFailureHints(
  { failureHints = [] }: Pick<PartRubric, "failureHints">,
  anomalyName: string,
  heading: string | undefined,
): FailureHint[] {
  const candidates = failureHints.filter(({ step }) => step === getStepNumber(heading ?? ""));
  return [...candidates, ...commonHints].filter(({ anomalies }) => anomalies.includes(anomalyName));
}

/** Returns the first hint for an anomaly whose needs are all known to occur in the failing run. */
export function findFailureHint(
  part: Pick<PartRubric, "failureHints">,
  anomalyName: string,
  heading: string | undefined,
  occurrences: readonly string[] = [],
): FailureHint | undefined {
  return listFailureHints(part, anomalyName, heading).find(({ needs = [] }) =>
    needs.every((need) => occurrences.includes(need)),
  );
}

/** The number of a step, or all of a part's steps together. */
export type StepChoice = number | "whole";

/** The subject of the last hint. The two steps differ if a test of the whole part points to one step. */
export interface HintedEdit {
  /** The step whose edit it shows. */
  readonly shown: StepChoice;
  /** The step after which it offers to continue from our code. */
  readonly skipped: StepChoice;
  /** The learner's functions that the failure points to, which narrow down the code of a whole part. */
  readonly suspects: readonly Pick<SuspectedLine, "file" | "function">[];
}

/** The last hint of a workbook that doesn't have our code. */
export const withheldEdit = {
  label: "Whom to ask",
  text:
    "This edition doesn't include our code. Ask your instructor or a teaching assistant, " +
    "and bring the verdict and what you have tried.",
};

/** A hint as it is offered to a learner. */
export interface OfferedHint {
  /** A heading, such as "About this failure" or "The recipe for step 2". */
  readonly label: string;
  /** The hint in Markdown. */
  readonly text: string;
  /** What identifies it in the list of revealed hints. That is its text, except for the suspects and a step's hints. */
  readonly key: string;
  readonly isRevealed: boolean;
  /** Marks a hint that can't be shown until its suspects have been ranked. */
  readonly isUnranked?: true;
  /** Marks the last hint, which has no text of its own. It shows our code, or else {@link withheldEdit}. */
  readonly edit?: HintedEdit;
}

/** Counts the hints that are yet to be revealed. Suspects that haven't been ranked don't count, since there are often none. */
export function countHintsLeft(hints: readonly OfferedHint[]): number {
  return hints.filter(({ isRevealed, isUnranked, edit }) => !isRevealed && (edit || !isUnranked)).length;
}

/** The facts that hints depend on: some fields of a test's outcome, and the learner's step. */
export interface HintedFailure {
  readonly anomaly?: { readonly name: string } | undefined;
  /** The verdict states a confirmed cause, which leaves nothing to guess. */
  readonly cause?: { readonly isConfirmed: boolean } | undefined;
  readonly suspects?: readonly SuspectedLine[] | undefined;
  readonly isUnranked?: true | undefined;
  readonly hasNodes?: boolean | undefined;
  readonly occurrences?: readonly string[] | undefined;
  /** The first unfinished step, or the section of the checklist that follows the steps. */
  readonly step?: { readonly heading: string } | undefined;
  /** The number of the target that the learner is tuning toward, and whether their code passes for now. */
  readonly target?: { readonly number: number; readonly isPassing: boolean } | undefined;
}

interface SuspectedLine {
  readonly file: string;
  readonly line: number;
  readonly function: string;
  readonly reason: string;
}

/** Formats suspects as a hint in Markdown. */
export function formatSuspects(suspects: readonly SuspectedLine[]): string {
  const items = suspects.map(
    (each, i) => `${i + 1}. \`${each.function}\`, at ${each.file}:${each.line}. ${each.reason}`,
  );
  return (
    "This is a guess, from comparing the runs that pass with those that fail. " +
    `The bug may be anywhere in these functions, or be something that they leave out.\n\n${items.join("\n")}`
  );
}

/**
 * Lists a part's hints in the order in which they are revealed: the one about the current failure, the suspects, and
 * then the question, the recipe and our edit for the step that it is about. Code that passes gets the hints of its next
 * target instead, and those that have been revealed stay in the list if an edit breaks it.
 */
export function listHints(
  part: Pick<PartRubric, "failureHints" | "stepHints" | "targetHints">,
  { anomaly, cause, suspects = [], isUnranked, hasNodes, occurrences, step, target }: HintedFailure,
  revealed: readonly string[],
): OfferedHint[] {
  const offer = (label: string, text: string, key = text) => ({
    label,
    text,
    key,
    isRevealed: revealed.includes(key),
  });
  const forTarget = Object.entries(part.targetHints?.[target?.number ?? 0] ?? {}).map(([name, text]) =>
    offer(`The ${name} for target ${target?.number}`, text, `target ${target?.number} ${name}`),
  );
  if (target?.isPassing && forTarget.length > 0) return forTarget;
  const common = anomaly && commonHints.find(({ anomalies }) => anomalies.includes(anomaly.name));
  // What a chapter says about an exception concerns its nodes.
  const current =
    common && hasNodes === false
      ? common
      : anomaly && findFailureHint(part, anomaly.name, step?.heading, occurrences);
  const addition = common && current === common && hasNodes ? ` ${common.forNodes}` : "";
  const number = findResponsibleStep(part, step?.heading, anomaly?.name);
  const own = part.stepHints?.[number ?? 0];
  const suffix = step ? ` for step ${number}` : "";
  const written = own
    ? [
        offer(`A question${suffix}`, own.question, `question ${number}`),
        offer(`The recipe${suffix}`, own.recipe, `recipe ${number}`),
      ]
    : [];
  const edit: HintedEdit = {
    shown: (step && number) ?? "whole",
    skipped: getStepNumber(step?.heading ?? "") ?? "whole",
    suspects,
  };
  const editLabel = edit.shown === "whole" ? "Our code" : `Our edit${suffix}`;
  // A step has already told the learner which functions to look at.
  const showsSuspects = number === undefined && !cause?.isConfirmed && (suspects.length > 0 || isUnranked);
  return [
    ...forTarget.filter(({ isRevealed }) => isRevealed),
    ...(current ? [offer("About this failure", current.text + addition, current.text)] : []),
    ...(showsSuspects
      ? [
          {
            ...offer("Where to look", formatSuspects(suspects), `suspects of ${anomaly?.name}`),
            ...(isUnranked && { isUnranked }),
          },
        ]
      : []),
    ...written,
    {
      ...offer(editLabel, "", `edit ${edit.shown} ${edit.skipped}`),
      edit,
      ...(step && edit.shown === "whole" && isUnranked && { isUnranked }),
    },
  ];
}

/**
 * Parses a chapter's `hints.md`, and returns each part's hints in the order in which they are tried. A section is
 * headed by the parts and steps that it applies to, as in "## 10.2, 10.3/5".
 * A hint is one or more `> Anomaly name` lines, optionally one such as `> Needs: Nack, crash`, and then a paragraph.
 *
 * @throws Error with the file and line, if a part, a step or an anomaly is unknown, or a hint lacks its anomalies or its text.
 */
export function parseFailureHints(
  markdown: string,
  path: string,
  stepCounts: ReadonlyMap<string, number>,
  anomalyNames: readonly string[],
): Map<string, FailureHint[]> {
  const parts = [...stepCounts.keys()];
  const listSteps = (part: string) =>
    Array.from({ length: stepCounts.get(part) ?? 0 }, (_, i) => `${part}/${i + 1}`);
  const places = [...parts, ...parts.flatMap(listSteps), anyPart];
  const sections = new Map<string, FailureHint[]>(places.map((name) => [name, []]));
  // The other sections are blanked instead of removed, so that an error has the right line number.
  const blank = (section: string) => section.replace(/.+/g, "");
  const source = markdown
    .replaceAll("\r\n", "\n")
    .replace(stepSectionPattern, blank)
    .replace(targetSectionPattern, blank);
  let names: string[] | undefined;
  for (const { 0: block, index } of source.matchAll(/^.+(?:\n.+)*/gm)) {
    const invalid = (problem: string) =>
      new Error(`${path}:${source.slice(0, index).split("\n").length}: ${problem}`);
    if (block.startsWith("## ")) {
      names = block.slice(3).split(", ");
      const unknown = names.find((name) => !sections.has(name));
      if (unknown !== undefined)
        throw invalid(
          `expected "${anyPart}", one of ${parts.join(", ")}, or a step of one as PART/STEP, got "${unknown}".`,
        );
    } else if (names || block.startsWith(">")) {
      const [, quoted, needs, text] =
        /^((?:> (?!Needs:).+\n)+)(?:> Needs: (.+)\n)?((?:[^>\n].*\n?)+)$/.exec(block) ?? [];
      if (quoted === undefined || text === undefined || !names)
        throw invalid(
          `a hint belongs under a "## PART" heading, as "> Anomaly name" lines, at most one "> Needs:" line, and its text.`,
        );
      const hint = {
        anomalies: quoted.slice(2, -1).split("\n> "),
        ...(needs && { needs: needs.split(", ") }),
        text: text.replaceAll("\n", " "),
      };
      const unknown = hint.anomalies.find((name) => !anomalyNames.includes(name));
      if (unknown !== undefined) throw invalid(`rules.ts declares no anomaly named "${unknown}".`);
      for (const name of names) sections.get(name)?.push(hint);
    }
  }
  const read = (name: string) => sections.get(name) ?? [];
  const readSteps = (part: string) =>
    listSteps(part).flatMap((name, i) => read(name).map((hint) => ({ ...hint, step: i + 1 })));
  return new Map(parts.map((part) => [part, [...readSteps(part), ...read(part), ...read(anyPart)]]));
}

/** Returns the text of every hint that a part's author wrote. */
export function listHintTexts({ stepHints = {}, targetHints = {}, failureHints = [] }: PartRubric): string[] {
  return [
    ...Object.values(targetHints).flatMap(({ idea, trap, recipe }) => [idea, trap, recipe]),
    ...Object.values(stepHints).flatMap(({ question, recipe }) => [question, recipe]),
    ...failureHints.map(({ text }) => text),
  ];
}

/** How a wrong answer fails. It has `occurrences` only if its run was recorded. */
interface KnownFailure {
  readonly part: string;
  readonly anomalyName: string;
  readonly heading?: string | undefined;
  readonly occurrences?: readonly string[] | undefined;
}

/** Returns the hint that a failure gets or, if its run wasn't recorded, each one that it could get. */
export function listPossibleHints(
  part: Pick<PartRubric, "failureHints">,
  { anomalyName, heading, occurrences }: KnownFailure,
): FailureHint[] {
  const runs = occurrences
    ? [occurrences]
    : listFailureHints(part, anomalyName, heading).map(({ needs }) => needs);
  return runs.flatMap((run) => findFailureHint(part, anomalyName, heading, run) ?? []);
}

/** Returns the hints that none of the failures selects, because their anomalies or needs don't occur or another hint wins. */
export function findUnusedHints(
  parts: readonly Pick<PartRubric, "part" | "failureHints">[],
  failures: readonly KnownFailure[],
): string[] {
  const selected = parts.flatMap((rubric) =>
    failures
      .filter(({ part }) => part === rubric.part)
      .flatMap((failure) => listPossibleHints(rubric, failure).map(({ text }) => text)),
  );
  const texts = new Set(parts.flatMap(({ failureHints = [] }) => failureHints.map(({ text }) => text)));
  return [...texts].filter((text) => !selected.includes(text));
}
