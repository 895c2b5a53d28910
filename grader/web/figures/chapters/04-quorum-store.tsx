import type { Sizes } from "#protocol/04-quorum-store";
import { Curve } from "../charts/curve.tsx";
import { askFigure } from "../computed-figure.tsx";
import { type Figure, range, Slider } from "../frame.tsx";
import type { RingStyle } from "../ring.tsx";
import { runFigure } from "../run-figure.tsx";
import { onRing } from "../run-views.tsx";
import type { Timeline } from "../timeline.ts";
import type { Staleness } from "./04-quorum-store-compute.ts";

/** What a replica has of x: `a`, "deleted" or "nothing". */
function rowOf(film: Timeline, node: string, ms: number): string {
  const row = film.field(node, "row/x", ms);
  if (row === undefined) return "nothing";
  const value = /value: ("?)(.*?)\1 ?[,}]/.exec(row)?.[2] ?? "";
  return value === "null" ? "deleted" : `x = ${value}`;
}

const colors = new Map([
  ["x = a", "t1"],
  ["x = b", "t2"],
  ["deleted", "t0"],
]);
const colorOf = (film: Timeline, node: string, ms: number) => colors.get(rowOf(film, node, ms)) ?? "";

const face: RingStyle = {
  node: (film, id, ms) => ({ look: `held ${colorOf(film, id, ms)}`, text: rowOf(film, id, ms) }),
  message({ message: { type = "" } }) {
    const kind = type.startsWith("Store") ? "append" : "vote";
    return type.endsWith("Reply") ? `${kind} reply` : type === "Store" ? `${kind} big` : kind;
  },
};

const ring = onRing(face, "stop", colorOf);

/** Which replicas agree, and what the last read gave. */
function copies(film: Timeline, ms: number): string {
  const { nodes, flights } = film.run;
  const values = new Map<string, string[]>();
  for (const id of nodes) values.set(rowOf(film, id, ms), [...(values.get(rowOf(film, id, ms)) ?? []), id]);
  const read = flights.findLast(({ message, endMs }) => message.type === "ReadReply" && endMs <= ms);
  const told = read
    ? ` ${read.from} read ${read.message.value === null ? "nothing" : `x = ${read.message.value}`}.`
    : "";
  const [first, ...others] = [...values].map(
    ([value, who]) => `${who.join(" and ")} ${who.length === 1 ? "has" : "have"} ${value}`,
  );
  return `${others.length === 0 ? `All replicas have ${[...values.keys()][0]}` : [first, ...others].join(", and ")}.${told}`;
}

const most = 5;

/** N, W and R, and how many reads miss a write that was acknowledged. */
const quorums = askFigure<Sizes, Staleness>({
  ask: "staleness",
  first: { n: 3, w: 1, r: 1 },
  orders: range(1, most).flatMap((n) => range(1, n).flatMap((w) => range(1, n).map((r) => ({ n, w, r })))),
  controls: ({ n, w, r }, change) => (
    <>
      <Slider
        label="N, all replicas"
        value={n}
        values={range(1, most)}
        change={(next) => change({ n: next, w: Math.min(w, next), r: Math.min(r, next) })}
      />
      <Slider
        label="W, for a write"
        value={w}
        values={range(1, n)}
        change={(it) => change({ n, w: it, r })}
      />
      <Slider label="R, for a read" value={r} values={range(1, n)} change={(it) => change({ n, w, r: it })} />
    </>
  ),
  draw: ({ points }) => (
    <Curve
      points={points.map(({ ms, stale }) => ({ at: ms, share: stale }))}
      whole="all reads miss the write"
      label="How many reads miss the write, by the time since it was acknowledged"
      ticks={[
        [0, "acknowledged"],
        [50, "50 ms later"],
        [100, "100 ms"],
        [150, "150 ms"],
        [200, "200 ms"],
      ]}
    />
  ),
  says({ points, writeMs, readMs }, { n, w, r }) {
    const stale = Math.round(100 * (points[1]?.stale ?? 0));
    const sum = `W + R is ${w + r}, which ${w + r > n ? "is more than" : "isn't more than"} N.`;
    const reads =
      stale === 0 ? "Every read finds the write." : `10 ms after the write, ${stale} % of the reads miss it.`;
    return `${sum} ${reads} A write takes ${writeMs} ms, and a read ${readMs} ms.`;
  },
});

export const figures: { readonly [name: string]: Figure } = {
  quorums,
  "read-repair": runFigure({
    runs: {
      "without read repair": { replay: "04/behind:1:stop(n3,200)=500" },
      "with read repair": { replay: "04/repaired:1:stop(n3,200)=500" },
    },
    fromMs: 150,
    untilMs: 1_200,
    says: copies,
    stage: ring,
  }),
  tombstone: runFigure({
    runs: {
      "a delete removes the row": {
        replay: "04/deleted:1:stop(n3,200)=500",
        wrong: "delete-removes-the-row",
      },
      "a delete leaves a tombstone": { replay: "04/deleted:1:stop(n3,200)=500" },
    },
    fromMs: 150,
    untilMs: 1_200,
    says: copies,
    stage: ring,
  }),
};
