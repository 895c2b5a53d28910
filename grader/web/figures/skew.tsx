import { range, Slider } from "./frame.tsx";
import type { LanesStyle } from "./lanes.tsx";
import { createLanesView, type RunView } from "./run-views.tsx";

/** Creates a lane view with a slider that sets one node's clock ahead by up to `maxMs`. */
export function createSkewView(style: LanesStyle, node: string, maxMs: number): RunView {
  const lanes = createLanesView(style, []);
  const values = range(0, maxMs, 10);
  return {
    View(props) {
      const { timeline, edits } = props;
      const skew = timeline.run.faults.find(({ kind }) => kind === "skew");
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
