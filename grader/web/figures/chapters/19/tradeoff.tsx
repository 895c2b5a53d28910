import type { TradeoffPoint } from "../../../../runner/worker/tradeoff-plot.ts";
import { TradeoffChart } from "../../../../stage/tradeoff-chart.tsx";
import { transactionTradeoff } from "../../../../suites/19-your-database/cluster/tradeoff.ts";
import { type Figure, FigureFrame, type FigureProps } from "../../frame.tsx";
import { useFigureResult } from "../../worker-client.ts";

const query = { name: "tradeoff", input: null };

function TradeoffView(props: FigureProps) {
  const { result, error } = useFigureResult<TradeoffPoint>({ ...props, ...query });
  const measured = result?.source === "yours" ? result.value : undefined;
  const costs =
    result &&
    `takes ${Math.round(result.value.x)} ms and ${Math.round(result.value.y)} messages per transfer`;
  const caption = measured
    ? `{v1:Your design} ${costs}. Grade 19.7 to check that it is also correct.`
    : `Our solution ${costs}. Yours will appear here, and must land in the shaded box.`;
  return (
    <FigureFrame title="What does a transaction cost?" caption={result && caption} {...{ result, error }}>
      <div style={{ paddingInline: "var(--s4)" }}>
        <TradeoffChart tradeoff={transactionTradeoff} measured={measured} height={320} />
      </div>
    </FigureFrame>
  );
}

/** Plots the designs of 19.7. The solution is one of the references, so only the reader's code gets a mark of its own. */
export const tradeoff: Figure = { queries: [query], View: TradeoffView };
