import type { NarrationStep } from "./narration.ts";

interface StepperProps {
  readonly narration: readonly NarrationStep[];
  /** This field holds the index of the current narration step, or undefined when the reader isn't stepping. */
  readonly at: number | undefined;
  /** Stepping begins at the narration step with this index. */
  readonly first?: number;
  go(at: number | undefined): void;
}

/** Renders buttons for stepping through a run, along with a description of the current step. */
export function Stepper({ narration, at, first = 0, go }: StepperProps) {
  if (narration.length === 0) return null;
  const isOn = at !== undefined;
  const move = (way: number) => isOn && narration[at + way] && go(at + way);
  const onKeyDown = (event: KeyboardEvent) => {
    const way = { ArrowRight: 1, ArrowLeft: -1 }[event.key];
    if (!way || !isOn || event.altKey || event.metaKey) return;
    event.preventDefault();
    move(way);
  };
  return (
    <fieldset class={isOn ? "stepper on" : "stepper"} aria-label="Steps" onKeyDown={onKeyDown}>
      <button type="button" aria-pressed={isOn} onClick={() => go(isOn ? undefined : first)}>
        Step through
      </button>
      {isOn && (
        <>
          {/* Use aria-disabled, because a button with the disabled attribute would lose focus. */}
          <button type="button" aria-disabled={at === 0} onClick={() => move(-1)}>
            Back
          </button>
          <button type="button" aria-disabled={at === narration.length - 1} onClick={() => move(1)}>
            Next
          </button>
          <span>
            {at + 1} of {narration.length}
          </span>
        </>
      )}
      <p aria-live="polite">{isOn && narration[at]?.text}</p>
    </fieldset>
  );
}
