import { countSteps } from "#book/client/progress.ts";
import { findStepAnchor } from "#book/client/steps.ts";
import { listStepHeadings, type PartRubric } from "#engine/course/rubric.ts";
import { countPassedSteps, formatStepChange } from "#engine/report/step-progress.ts";
import { findCurrentStep, type PartVerdict } from "#engine/runner/score.ts";

interface StepBannerProps {
  readonly chapter: string;
  readonly part: PartRubric;
  readonly verdict: PartVerdict | undefined;
  /** The number of steps that passed before the latest grading, if that was on this page. */
  readonly before: number | undefined;
}

/** Says whether a step has just passed, and links to the one that the reader is on. */
export function StepBanner({ chapter, part, verdict, before }: StepBannerProps) {
  const headings = listStepHeadings(part);
  const count = headings.length;
  const passed = verdict ? countPassedSteps(verdict) : countSteps(chapter, part.part, count).reached;
  if (passed === undefined || count === 0 || verdict?.status === "passed") return null;
  const change = formatStepChange(before ?? passed, passed, verdict?.status === "failed");
  const isAdvance = passed > (before ?? passed);
  // The last step's text also covers the costs and conventions.
  const remainder = verdict && findCurrentStep(verdict)?.heading;
  const label =
    headings[passed]?.replace(":", ` of ${count}:`) ?? (remainder && `After step ${count}: ${remainder}`);
  if (!change && !label) return null;
  return (
    <div class={isAdvance ? "step-banner advanced" : "step-banner"} role="status">
      {change && <p>{change}</p>}
      {label && (
        <a href={`#${findStepAnchor(part.part, Math.min(passed + 1, count)) ?? ""}`} title="Read this step">
          {label}
        </a>
      )}
    </div>
  );
}
