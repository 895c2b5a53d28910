import type { Json } from "#lib/sim";
import type { Revision, Segment } from "#protocol/16-nosql-models";
import type { Costs } from "../../../suites/16-nosql-models/unit/costs.ts";
import type { Burden } from "../../../suites/16-nosql-models/unit/levels.ts";
import { HorizontalBars } from "../charts/bars.tsx";
import { createComputedFigure } from "../computed-figure.tsx";
import { type Figure, range, Slider } from "../frame.tsx";
import type { LanesStyle } from "../lanes.tsx";
import { createRunFigure } from "../run-figure.tsx";
import { createLanesView } from "../run-views.tsx";
import type { Timeline } from "../timeline.ts";
import type { MessageFlight } from "../worker-protocol.ts";
import type { Merge } from "./16-nosql-models-compute.ts";

/** "bob@new, 555" */
const cardText = (body: Json) => Object.values(body as object).join(", ");

/** The two messages that bring something new. Their answers would only hide them. */
function cardMessage({ message: { type, documents } }: MessageFlight) {
  if (type === "Changes") return { text: "news" };
  if (type !== "BulkDocs") return undefined;
  const [doc] = documents as readonly { readonly revision: Revision }[];
  const text = doc ? cardText(doc.revision.body) : "";
  if (text.includes("new")) return { text: "new email", className: "first" };
  return text.includes("777") ? { text: "new phone", className: "second" } : { text: "the card" };
}

/** What each device shows of Bob's card at the end, and which other versions the device keeps. */
function cards({ run }: Timeline): string {
  const shown = Object.entries({ n1: "desktop", n2: "laptop" }).map(([node, name]) => {
    const last = run.flights.findLast(({ from, message }) => from === node && message.type === "Opened");
    const [winner, ...others] = (last?.message.leaves ?? []) as readonly Revision[];
    if (!winner) return `The ${name} has no card.`;
    const beside = others.map(({ body }) => `, and also keeps ${cardText(body)}`).join("");
    return `The ${name} shows ${cardText(winner.body)}${beside}.`;
  });
  const text = shown.join(" ");
  return text.includes("777") ? text : `${text} Neither has the new number, 777.`;
}

const devices: LanesStyle = { lanes: ["n1", "n2"], message: cardMessage };

const names = ["newest segment", "older segment", "oldest segment"];

function find(segments: readonly Segment[], key: string): string | null {
  for (const segment of segments) for (const [other, value] of segment) if (other === key) return value;
  return null;
}

/** A store's segments, some of them merged. */
const tidied = createComputedFigure<Merge, readonly Segment[]>({
  compute: "merged",
  initial: { count: 1, keepsTombstones: false },
  inputs: [false, true].flatMap((keepsTombstones) => [1, 2, 3].map((count) => ({ count, keepsTombstones }))),
  controls: (order, change) => (
    <>
      <fieldset class="choices" aria-label="What becomes of tombstones">
        {[false, true].map((keepsTombstones) => (
          <button
            type="button"
            key={String(keepsTombstones)}
            aria-pressed={order.keepsTombstones === keepsTombstones}
            onClick={() => change({ ...order, keepsTombstones })}
          >
            {keepsTombstones ? "keep tombstones while there are older segments" : "remove tombstones at once"}
          </button>
        ))}
      </fieldset>
      <Slider
        label="Merge the newest segments"
        value={order.count}
        values={[1, 2, 3]}
        text={["none", "2", "all 3"][order.count - 1] ?? ""}
        change={(count) => change({ ...order, count })}
      />
    </>
  ),
  draw: (segments) => (
    <table>
      <thead>
        <tr>
          {segments.map((_, i) => (
            <th key={names[i]}>{names[segments.length === 1 ? 0 : i === segments.length - 1 ? 2 : i]}</th>
          ))}
        </tr>
      </thead>
      <tbody>
        {range(0, Math.max(...segments.map((segment) => segment.length)) - 1).map((line) => (
          <tr key={line}>
            {segments.map((segment, i) => {
              const [key, value] = segment[line] ?? [];
              return <td key={names[i]}>{key === undefined ? "" : `${key} = ${value ?? "†"}`}</td>;
            })}
          </tr>
        ))}
      </tbody>
    </table>
  ),
  describe(segments) {
    const phone = find(segments, "phone");
    return phone === null
      ? "A Get finds no phone number. That is right, because Alice has deleted her number."
      : `A Get finds phone = ${phone}. That is wrong, because Alice has deleted this number.`;
  },
});

const segmentCounts = [1, 2, 4, 8, 16, 1_000];
const rounded = (value: number) => (value < 10 ? value.toFixed(1) : String(Math.round(value)));

/** What a store writes and keeps, with few segments and with many. */
const costs = createComputedFigure<{ readonly mostSegments: number }, Costs>({
  compute: "costs",
  initial: { mostSegments: 1 },
  inputs: segmentCounts.map((mostSegments) => ({ mostSegments })),
  controls: ({ mostSegments }, change) => (
    <Slider
      label="mostSegments"
      value={mostSegments}
      values={segmentCounts}
      change={(it) => change({ mostSegments: it })}
    />
  ),
  draw: ({ written, kept }) => (
    <HorizontalBars
      bars={[
        { name: "bytes written", value: written, className: "t1" },
        { name: "bytes on the disk", value: kept, className: "t2" },
      ]}
      max={26}
    />
  ),
  describe: ({ written, kept }) =>
    `For each byte that you put, the store writes ${rounded(written)} bytes. On the disk, the store takes up ${rounded(kept)} times as much room as your data.`,
});

const growths = [2, 4, 8, 16, 32, 64, 128];

/** What a store with levels writes and reads, with many small levels and with a few large ones. */
const levels = createComputedFigure<{ readonly growth: number }, Burden>({
  compute: "levels",
  initial: { growth: 2 },
  inputs: growths.map((growth) => ({ growth })),
  controls: ({ growth }, change) => (
    <Slider label="growth" value={growth} values={growths} change={(it) => change({ growth: it })} />
  ),
  draw: ({ written, read }) => (
    <HorizontalBars
      bars={[
        { name: "pairs written", value: written, className: "t1" },
        { name: "segments read", value: read, className: "t2" },
      ]}
      max={46}
    />
  ),
  describe: ({ written, writtenAtOnce, read }) =>
    `For each Put, the store writes ${rounded(written)} pairs on average, and ${writtenAtOnce} at most. For a Get, it reads up to ${read} ${read === 1 ? "segment" : "segments"}.`,
});

export const figures: { readonly [name: string]: Figure } = {
  card: createRunFigure({
    runs: {
      "keep the winner": { replay: "16/card:1:calm", wrong: "only-the-winner-is-kept" },
      "keep both": { replay: "16/card:1:calm" },
    },
    untilMs: 400,
    fromMs: 400,
    describe: cards,
    view: createLanesView(devices, ["lose", "delay"]),
  }),
  tidied,
  costs,
  levels,
};
