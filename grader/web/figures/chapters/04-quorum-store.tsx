import type { QuorumConfig } from "#protocol/04-quorum-store";
import { Curve } from "../charts/curve.tsx";
import type { RingStyle } from "../circle-view.tsx";
import { createComputedFigure } from "../computed-figure.tsx";
import { type Figure, range, Slider } from "../frame.tsx";
import { createRunFigure } from "../run-figure.tsx";
import { createRingView } from "../run-views.tsx";
import type { Timeline } from "../timeline.ts";
import type { Staleness } from "./04-quorum-store-compute.ts";

/** Describes a replica's row for x: "x = a", "deleted" or "nothing". */
function describeRow(timeline: Timeline, node: string, ms: number): string {
  const row = timeline.field(node, "row/x", ms);
  if (row === undefined) return "nothing";
  const value = /value: ("?)(.*?)\1 ?[,}]/.exec(row)?.[2] ?? "";
  return value === "null" ? "deleted" : `x = ${value}`;
}

const colors = new Map([
  ["x = a", "t1"],
  ["x = b", "t2"],
  ["deleted", "t0"],
]);
const colorOf = (timeline: Timeline, node: string, ms: number) =>
  colors.get(describeRow(timeline, node, ms)) ?? "";

const ringStyle: RingStyle = {
  node: (timeline, id, ms) => ({
    className: `held ${colorOf(timeline, id, ms)}`,
    text: describeRow(timeline, id, ms),
  }),
  message({ message: { type = "" } }) {
    const kind = type.startsWith("ReplicaWrite") ? "append" : "vote";
    return /(Reply|Ack)$/.test(type) ? `${kind} reply` : type === "ReplicaWrite" ? `${kind} big` : kind;
  },
};

const ring = createRingView(ringStyle, "stop", colorOf);

/** Describes what each replica holds, and the result of the latest read. */
function describeReplicas(timeline: Timeline, ms: number): string {
  const { nodes, flights } = timeline.run;
  const values = new Map<string, string[]>();
  for (const id of nodes)
    values.set(describeRow(timeline, id, ms), [...(values.get(describeRow(timeline, id, ms)) ?? []), id]);
  const read = flights.findLast(({ message, endMs }) => message.type === "ReadReply" && endMs <= ms);
  const readSummary = read
    ? ` ${read.from} read ${read.message.value === null ? "nothing" : `x = ${read.message.value}`}.`
    : "";
  const [first, ...others] = [...values].map(
    ([value, holders]) => `${holders.join(" and ")} ${holders.length === 1 ? "has" : "have"} ${value}`,
  );
  return `${others.length === 0 ? `All replicas have ${[...values.keys()][0]}` : [first, ...others].join(", and ")}.${readSummary}`;
}

const maxReplicas = 5;

/** Plots the rate of stale reads for a choice of N, W and R. */
const quorums = createComputedFigure<QuorumConfig, Staleness>({
  compute: "staleness",
  initial: { n: 3, w: 1, r: 1 },
  inputs: range(1, maxReplicas).flatMap((n) =>
    range(1, n).flatMap((w) => range(1, n).map((r) => ({ n, w, r }))),
  ),
  controls: ({ n, w, r }, change) => (
    <>
      <Slider
        label="N, replication factor"
        value={n}
        values={range(1, maxReplicas)}
        change={(next) => change({ n: next, w: Math.min(w, next), r: Math.min(r, next) })}
      />
      <Slider
        label="W, write quorum"
        value={w}
        values={range(1, n)}
        change={(size) => change({ n, w: size, r })}
      />
      <Slider
        label="R, read quorum"
        value={r}
        values={range(1, n)}
        change={(size) => change({ n, w, r: size })}
      />
    </>
  ),
  draw: ({ points }) => (
    <Curve
      points={points.map(({ ms, stale }) => ({ at: ms, share: stale }))}
      maxLabel="all reads are stale"
      label="Stale reads, by time since the write was acknowledged"
      ticks={[
        [0, "acknowledged"],
        [50, "50 ms later"],
        [100, "100 ms"],
        [150, "150 ms"],
        [200, "200 ms"],
      ]}
    />
  ),
  describe({ points, writeMs, readMs }, { n, w, r }) {
    const stale = Math.round(100 * (points[1]?.stale ?? 0));
    const sum = `W + R is ${w + r}, which ${w + r > n ? "is" : "isn't"} greater than N.`;
    const reads = stale === 0 ? "No read is stale." : `10 ms after the write, ${stale}% of reads are stale.`;
    return `${sum} ${reads} The median write takes ${writeMs} ms, and the median read ${readMs} ms.`;
  },
});

export const figures: { readonly [name: string]: Figure } = {
  quorums,
  "read-repair": createRunFigure({
    runs: {
      "without read repair": { replay: "04/behind:1:stop.n3.200=500" },
      "with read repair": { replay: "04/repaired:1:stop.n3.200=500" },
    },
    fromMs: 150,
    untilMs: 1_200,
    describe: describeReplicas,
    view: ring,
  }),
  tombstone: createRunFigure({
    runs: {
      "a delete removes the row": {
        replay: "04/deleted:1:stop.n3.200=500",
        wrong: "delete-removes-the-row",
      },
      "a delete leaves a tombstone": { replay: "04/deleted:1:stop.n3.200=500" },
    },
    fromMs: 150,
    untilMs: 1_200,
    describe: describeReplicas,
    view: ring,
  }),
};
