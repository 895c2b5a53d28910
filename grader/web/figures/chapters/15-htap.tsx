import type { Row } from "#lib/query";
import { pluralize } from "#lib/trace";
import { HorizontalBars } from "../charts/bars.tsx";
import { createComputedFigure } from "../computed-figure.tsx";
import { Choices, type Figure, Slider } from "../frame.tsx";
import type { LanesStyle } from "../lanes.tsx";
import { createRunFigure } from "../run-figure.tsx";
import { createLanesView } from "../run-views.tsx";
import type { Timeline, TimelineBand } from "../timeline.ts";
import type { MessageFlight } from "../worker-protocol.ts";
import type { CityOrder, Encoded, Merged, Planned } from "./15-htap-compute.ts";

const cityCounts = [1, 2, 5, 10, 20, 50, 100];
const sortOrders = ["unsorted", "sorted by city"] as const;

/** Compares a column's plain size with its size in the learner's encoding. */
const column = createComputedFigure<CityOrder, Encoded>({
  compute: "column",
  initial: { count: 5, isSorted: false },
  inputs: [false, true].flatMap((isSorted) => cityCounts.map((count) => ({ count, isSorted }))),
  controls: (order, change) => (
    <>
      <Choices
        names={sortOrders}
        chosen={sortOrders[order.isSorted ? 1 : 0]}
        choose={(sortOrder) => change({ ...order, isSorted: sortOrder === sortOrders[1] })}
      />
      <Slider
        label="Distinct cities"
        value={order.count}
        values={cityCounts}
        change={(count) => change({ ...order, count })}
      />
    </>
  ),
  draw: ({ bytes, plainBytes }) => (
    <HorizontalBars
      bars={[
        { name: "plain", value: plainBytes, className: "plain" },
        { name: "your encoding", value: bytes, className: "t1" },
      ]}
      max={2_000}
    />
  ),
  describe: ({ encoding, bytes, plainBytes }) =>
    `The cities of 200 orders take ${pluralize(plainBytes, "byte")} in plain encoding. Your encoder chooses "${encoding}", which takes ${pluralize(bytes, "byte")}.`,
});

const customerCounts = [1, 5, 10, 20, 39, 40, 41, 60, 100, 200];

/** Compares the two engines' costs as a query covers more customers. */
const engine = createComputedFigure<{ readonly customers: number }, Planned>({
  compute: "plan",
  initial: { customers: 5 },
  inputs: customerCounts.map((customers) => ({ customers })),
  controls: ({ customers }, change) => (
    <Slider
      label="Customers"
      value={customers}
      values={customerCounts}
      change={(count) => change({ customers: count })}
    />
  ),
  draw: ({ cells, choice }) => (
    <HorizontalBars
      bars={(["rows", "columns"] as const).map((name) => ({
        name,
        value: cells[name],
        className: name === choice.engine ? "t1" : "plain",
      }))}
      max={40_000}
    />
  ),
  describe: ({ choice }, { customers }) =>
    `To sum the orders of ${customers} out of 200 customers, your planner chooses the ${choice.engine === "rows" ? "row" : "column"} store and reads ${pluralize(choice.cells, "cell")}.`,
});

const mergeThresholds = [1, 2, 4, 8, 16, 32, 64];

/** Shows the write amplification of 64 updates at different merge thresholds. */
const merge = createComputedFigure<{ readonly mergeThreshold: number }, Merged>({
  compute: "merge",
  initial: { mergeThreshold: 1 },
  inputs: mergeThresholds.map((mergeThreshold) => ({ mergeThreshold })),
  controls: ({ mergeThreshold }, change) => (
    <Slider
      label="mergeThreshold"
      value={mergeThreshold}
      values={mergeThresholds}
      change={(threshold) => change({ mergeThreshold: threshold })}
    />
  ),
  draw: ({ changedBytes, writtenBytes }) => (
    <HorizontalBars
      bars={[
        { name: "updated rows", value: changedBytes, className: "plain" },
        { name: "written by merges", value: writtenBytes, className: "t1" },
      ]}
      max={500_000}
    />
  ),
  describe: ({ writtenBytes }, { mergeThreshold }) =>
    `To apply 64 updates, merges write ${pluralize(writtenBytes, "byte")}. ${
      mergeThreshold === 1
        ? "The delta store is always empty."
        : `The delta store holds up to ${pluralize(mergeThreshold - 1, "update")}, which every query has to read.`
    }`,
});

/** Formats a result as "Oslo 60, Bern 140". */
function formatSums(rows: unknown): string {
  return (rows as readonly Row[]).map(({ city, total }) => `${city} ${total}`).join(", ");
}

function message({ message: payload }: MessageFlight) {
  switch (payload.type) {
    case "Entries": {
      const [entry] = payload.entries as readonly { readonly position: number }[];
      return { text: `entry ${entry?.position}`, className: entry?.position === 2 ? "second" : "first" };
    }
    case "ReadIndex":
      return { text: "ReadIndex" };
    case "ReadState":
      return { text: `${payload.position}`, className: "second" };
    case "Select":
      return { text: payload.minPosition === 0 ? "Select" : `Select ≥ ${payload.minPosition}` };
    case "Rows":
      return { text: formatSums(payload.rows), className: payload.position === 2 ? "second" : "first" };
  }
  return undefined;
}

/** Highlights the period during which the column store has the transfer. */
function positions({ run }: Timeline): TimelineBand[] {
  const entry = run.flights.find(
    ({ message: { type, entries }, to, isLost }) =>
      type === "Entries" &&
      to === "col" &&
      !isLost &&
      (entries as { position: number }[]).at(-1)?.position === 2,
  );
  return entry ? [{ node: "col", fromMs: entry.endMs, toMs: run.endMs, className: "commit" }] : [];
}

function describeResult({ run }: Timeline): string {
  const result = run.flights.find(({ message: { type } }) => type === "QueryResult");
  if (!result) return "The dashboard is still waiting for a result.";
  const { position, rows } = result.message;
  return `After ${result.sentMs - 101} ms, the dashboard shows ${formatSums(rows)}. The result ${position === 2 ? "includes the transfer" : "is stale"}.`;
}

const lanesStyle: LanesStyle = { lanes: ["db", "col", "r1"], message, bands: positions };

export const figures: { readonly [name: string]: Figure } = {
  column,
  merge,
  transfer: createRunFigure({
    runs: {
      "without ReadIndex": { replay: "15/transfer:1:drop.db-to-col.1", wrong: "skips-read-index" },
      "with ReadIndex": { replay: "15/transfer:1:drop.db-to-col.1" },
    },
    untilMs: 300,
    describe: describeResult,
    view: createLanesView(lanesStyle, ["lose", "delay"]),
  }),
  engine,
};
