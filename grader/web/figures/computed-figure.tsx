import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { type Figure, FigureFrame, type FigureProps } from "./frame.tsx";
import { useFigureResult } from "./worker-client.ts";

export interface ComputedFigureOptions<Input, Value> {
  /** A function in the chapter's `-compute.ts`. It gets the reader's choices, and gives the value that is drawn. */
  readonly compute: string;
  readonly initial: Input;
  /** All that a reader can choose, as far as a book without code has to know the answers. */
  readonly inputs: readonly Input[];
  /** Sliders and buttons. */
  controls?(input: Input, change: (input: Input) => void): ComponentChildren;
  draw(value: Value, input: Input, change: (input: Input) => void): ComponentChildren;
  /** The figure's point, said of what is drawn. */
  describe(value: Value, input: Input): string;
}

/** A drawing of something that the reader's work computes. What the reader chooses is computed anew. */
export function createComputedFigure<Input, Value>(options: ComputedFigureOptions<Input, Value>): Figure {
  const { compute: name, initial, inputs } = options;
  const isKnown = inputs.some((input) => JSON.stringify(input) === JSON.stringify(initial));
  return {
    queries: (isKnown ? inputs : [initial, ...inputs]).map((input) => ({ name, input })),
    View: (props) => <ComputedFigureView {...options} {...props} />,
  };
}

function ComputedFigureView<Input, Value>({
  slug,
  figure,
  compute: name,
  initial,
  controls,
  draw,
  describe,
}: ComputedFigureOptions<Input, Value> & FigureProps) {
  const [input, change] = useState<{ readonly now: Input }>({ now: initial });
  const choose = (now: Input) => change({ now });
  const { answer, error } = useFigureResult<Value>({ slug, figure, name, input: input.now });
  return (
    <FigureFrame answer={answer} error={error}>
      {controls?.(input.now, choose)}
      {answer && draw(answer.value, input.now, choose)}
      {answer && (
        <p class="says" role="status">
          {describe(answer.value, input.now)}
        </p>
      )}
    </FigureFrame>
  );
}
