import type { ComponentChildren, JSX } from "preact";
import type { FigureQuery, FigureRequest, FigureResult } from "./worker-protocol.ts";

export type FigureProps = Pick<FigureRequest, "slug" | "figure">;

/** One figure of a chapter. Its file exports them all, by the names that the text uses. */
export interface Figure {
  /** What the figure asks at first and after each of its buttons: a book without code to run has recorded answers to these. */
  readonly queries: readonly FigureQuery[];
  /** What a reader can ask next, with one click in what this question has brought. */
  next?(request: FigureQuery, value: unknown): readonly FigureQuery[];
  readonly View: (props: FigureProps) => JSX.Element;
}

interface FrameProps {
  readonly answer: Omit<FigureResult, "value"> | undefined;
  readonly error: string;
  /** True if one line of the solution was changed for this figure. */
  readonly isWrongAnswer?: boolean;
  readonly footer?: ComponentChildren;
  readonly children: ComponentChildren;
}

/** What every figure has around it: whose code it runs, and what went wrong. */
export function FigureFrame({ answer, error, isWrongAnswer, footer, children }: FrameProps) {
  const whose = { yours: "your code", solution: "the solution's code", recording: "a recorded run" };
  return (
    <div class="live" data-by={answer?.by}>
      {answer ? children : <p class="waiting">{error || "…"}</p>}
      {error && answer && (
        <p class="fallen" role="alert">
          {error}
        </p>
      )}
      {answer && (
        <footer>
          <span title={answer.why}>
            Runs {isWrongAnswer ? "a solution with one mistake" : whose[answer.by]}
            {answer.why && `: ${answer.why}`}
          </span>
          {footer}
        </footer>
      )}
    </div>
  );
}

/** Buttons of which one is pressed. */
export function Choices<Name extends string>({
  names,
  chosen,
  choose,
}: {
  readonly names: readonly Name[];
  readonly chosen: Name | undefined;
  choose(name: Name): void;
}) {
  return (
    <fieldset class="choices" aria-label="Which run">
      {names.map((name) => (
        <button type="button" key={name} aria-pressed={name === chosen} onClick={() => choose(name)}>
          {name}
        </button>
      ))}
    </fieldset>
  );
}

interface SliderProps {
  readonly label: string;
  readonly value: number;
  readonly values: readonly number[];
  /** The value as people read it. */
  readonly text?: string;
  change(value: number): void;
}

/** Chooses one of some values. */
export function Slider({ label, value, values, text = String(value), change }: SliderProps) {
  return (
    <label class="slider">
      <span>{label}</span>
      <input
        type="range"
        min={0}
        max={values.length - 1}
        value={values.indexOf(value)}
        aria-valuetext={text}
        onInput={(event) => change(values[Number(event.currentTarget.value)] ?? value)}
      />
      <span class="value">{text}</span>
    </label>
  );
}

/** The whole numbers from the first to the last, both included. */
export function range(first: number, last: number, step = 1): number[] {
  return Array.from({ length: Math.floor((last - first) / step) + 1 }, (_, i) => first + i * step);
}
