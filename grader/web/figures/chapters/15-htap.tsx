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
const ways = ["as they come", "sorted by city"] as const;

/** The bytes of a column, as it is and as the work encodes it. */
const column = createComputedFigure<CityOrder, Encoded>({
  compute: "column",
  initial: { count: 5, isSorted: false },
  inputs: [false, true].flatMap((isSorted) => cityCounts.map((count) => ({ count, isSorted }))),
  controls: (order, change) => (
    <>
      <Choices
        names={ways}
        chosen={ways[order.isSorted ? 1 : 0]}
        choose={(way) => change({ ...order, isSorted: way === ways[1] })}
      />
      <Slider
        label="Different cities"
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
        { name: "your form", value: bytes, className: "t1" },
      ]}
      max={2_000}
    />
  ),
  describe: ({ as, bytes, plainBytes }) =>
    `As plain text, the cities of 200 orders take up ${pluralize(plainBytes, "byte")}. As "${as}", the same cities take up ${pluralize(bytes, "byte")}.`,
});

const customerCounts = [1, 5, 10, 20, 39, 40, 41, 60, 100, 200];

/** The cells that each copy reads for the orders of some customers. */
const engine = createComputedFigure<{ readonly customers: number }, Planned>({
  compute: "plan",
  initial: { customers: 5 },
  inputs: customerCounts.map((customers) => ({ customers })),
  controls: ({ customers }, change) => (
    <Slider
      label="Customers"
      value={customers}
      values={customerCounts}
      change={(it) => change({ customers: it })}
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
    `To add up the amounts of ${customers} of 200 customers, your planner chooses the ${choice.engine} and reads ${pluralize(choice.cells, "cell")}.`,
});

const mergeAts = [1, 2, 4, 8, 16, 32, 64];

/** The bytes that a store writes while 64 orders change. */
const merge = createComputedFigure<{ readonly mergeAt: number }, Merged>({
  compute: "merge",
  initial: { mergeAt: 1 },
  inputs: mergeAts.map((mergeAt) => ({ mergeAt })),
  controls: ({ mergeAt }, change) => (
    <Slider label="mergeAt" value={mergeAt} values={mergeAts} change={(it) => change({ mergeAt: it })} />
  ),
  draw: ({ changedBytes, writtenBytes }) => (
    <HorizontalBars
      bars={[
        { name: "the changed rows", value: changedBytes, className: "plain" },
        { name: "written into chunks", value: writtenBytes, className: "t1" },
      ]}
      max={500_000}
    />
  ),
  describe: ({ writtenBytes }, { mergeAt }) =>
    `When 64 orders change, the store writes ${pluralize(writtenBytes, "byte")} into chunks. ${
      mergeAt === 1
        ? "No change waits for a merge."
        : `Up to ${pluralize(mergeAt - 1, "change")} can wait for the next merge, and each query also reads what waits.`
    }`,
});

/** "Oslo 60, Bern 140". */
function sums(rows: unknown): string {
  return (rows as readonly Row[]).map(({ city, total }) => `${city} ${total}`).join(", ");
}

function message({ message: it }: MessageFlight) {
  switch (it.type) {
    case "Entries": {
      const [entry] = it.entries as readonly { readonly position: number }[];
      return { text: `entry ${entry?.position}`, className: entry?.position === 2 ? "second" : "first" };
    }
    case "ReadIndex":
      return { text: "position?" };
    case "ReadState":
      return { text: `${it.position}`, className: "second" };
    case "Select":
      return { text: it.after === 0 ? "sums?" : `sums at ${it.after}?` };
    case "Rows":
      return { text: sums(it.rows), className: it.position === 2 ? "second" : "first" };
  }
  return undefined;
}

/** The time in which the column store has the transfer. */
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

function answer({ run }: Timeline): string {
  const told = run.flights.find(({ message: { type } }) => type === "Answer");
  if (!told) return "The office still waits for an answer.";
  const { position, rows } = told.message;
  return `After ${told.sentMs - 101} ms, the office hears: ${sums(rows)}. The answer shows the accounts ${position === 2 ? "after" : "before"} the transfer.`;
}

const face: LanesStyle = { lanes: ["db", "col", "r1"], message, bands: positions };

export const figures: { readonly [name: string]: Figure } = {
  column,
  merge,
  transfer: createRunFigure({
    runs: {
      "just ask the columns": { replay: "15/transfer:1:drop(db>col,1)", wrong: "never-asks" },
      "ask for the position first": { replay: "15/transfer:1:drop(db>col,1)" },
    },
    untilMs: 300,
    describe: answer,
    view: createLanesView(face, ["lose", "delay"]),
  }),
  engine,
};
