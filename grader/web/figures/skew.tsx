import { range, Slider } from "./frame.tsx";
import type { LanesStyle } from "./lanes.tsx";
import { createLanesView, type RunView } from "./run-views.tsx";

/** The whole run, and a slider that sets the clock of one node wrong. */
export function createSkewView(style: LanesStyle, node: string, mostMs: number): RunView {
  const lanes = createLanesView(style, []);
  const values = range(0, mostMs, 10);
  return {
    View(props) {
      const { timeline, edits } = props;
      const skew = timeline.run.deviations.find(({ kind }) => kind === "skew");
      return (
        <>
          <Slider
            label={`${node}'s clock is ahead by`}
            value={skew?.value ?? 0}
            values={values}
            text={`${skew?.value ?? 0} ms`}
            change={(ms) => edits.decide("skew", node, 0, ms === 0 ? undefined : ms)}
          />
          <lanes.View {...props} />
        </>
      );
    },
    listEdits: () => values.slice(1).map((value) => ({ kind: "skew", entity: node, count: 0, value })),
  };
}
