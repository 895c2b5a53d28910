import type { SyncPolicy } from "#protocol/03-leader-follower";
import { Bars } from "../charts/bars.tsx";
import { createComputedFigure } from "../computed-figure.tsx";
import { type Figure, range, Slider } from "../frame.tsx";
import type { LanesStyle } from "../lanes.tsx";
import { type LogsStyle, readLog } from "../logs.tsx";
import { createRunFigure } from "../run-figure.tsx";
import { createLanesView, createLogsView } from "../run-views.tsx";
import type { Timeline } from "../timeline.ts";

const write: LanesStyle = {
  lanes: ["c", "n1", "n2", "n3"],
  message({ message: { type, entries, flushed } }) {
    if (type === "Write") return { text: "a = 1" };
    if (type === "WriteAck") return { text: "WriteAck", className: "commit" };
    if (type === "Entries") return (entries as unknown[]).length > 0 ? { text: "entry 1" } : undefined;
    return type === "Status" && flushed !== 0 ? { text: "flushed" } : undefined;
  },
};

/** Describes which servers hold the write, and whether it was acknowledged. */
function describeWrite({ run }: Timeline): string {
  const done = run.flights.find(({ message, isLost }) => message.type === "WriteAck" && !isLost);
  const has = ["n2", "n3"].filter((id) =>
    run.flights.some(({ to, message, isLost, endMs }) => {
      const entries = message.type === "Entries" ? (message.entries as unknown[]) : [];
      return to === id && entries.length > 0 && !isLost && endMs <= run.endMs;
    }),
  );
  const where = `n1${has.length > 0 ? ` and on ${has.join(" and ")}` : " alone"}`;
  return done
    ? `The write was acknowledged, and is on ${where}.`
    : "c has no acknowledgment, and will retry.";
}

const parseEpoch = (text = "") => Number(/epoch: (\d+)/.exec(text)?.[1] ?? 1);
const servers = ["n1", "n2", "n3"];

const parseOrder = (entry: string) => /order: (\d+)/.exec(entry)?.[1] ?? "–";

/** Returns the orders that a server has acknowledged by time `ms`. */
const listAccepted = ({ run }: Timeline, node: string, ms: number) =>
  run.flights
    .filter(({ from, message, sentMs }) => from === node && message.type === "Accepted" && sentMs <= ms)
    .map(({ message }) => String(message.id));

const orders: LogsStyle = {
  nodes: () => servers,
  entry: (text) => ({ term: parseEpoch(text), text: parseOrder(text) }),
  leaderTerm(timeline, id, ms) {
    const state = timeline.field(id, "state", ms);
    if (state === undefined) return id === "n1" ? 1 : undefined;
    return /role: "?leader/.test(state) ? parseEpoch(state) : undefined;
  },
  // Draw an entry as committed if its order has been acknowledged.
  commitIndex(timeline, id, ms) {
    const accepted = listAccepted(timeline, "n1", ms);
    return readLog(timeline, id, ms).filter((entry) => accepted.includes(parseOrder(entry))).length;
  },
};
const getColor = (timeline: Timeline, id: string, ms: number) => {
  const epoch = orders.leaderTerm(timeline, id, ms);
  return epoch === undefined || !servers.includes(id) ? "" : `t${epoch}`;
};

function describeOrders(timeline: Timeline, ms: number): string {
  const accepted = listAccepted(timeline, "n1", ms);
  const has = (id: string, order: string) =>
    readLog(timeline, id, ms).some((entry) => parseOrder(entry) === order);
  const unreplicated = accepted.filter((order) => !has("n2", order) && !has("n3", order));
  const lost = unreplicated.filter((order) => !has("n1", order));
  const summary = `n1 has acknowledged ${accepted.length} orders.`;
  if (lost.length > 0) return `${summary} ${lost.length} of them have been lost.`;
  return unreplicated.length > 0
    ? `${summary} ${unreplicated.length} of them are on no other server.`
    : `${summary} All of them are replicated.`;
}

const policies: readonly (readonly [string, SyncPolicy])[] = [
  ["async", { wait: "none" }],
  ...[1, 2, 3].map(
    (count) =>
      [`ANY ${count}`, { wait: "any", count, followers: ["n2", "n3", "n4"], until: "flushed" }] as const,
  ),
  ["FIRST 1", { wait: "first", count: 1, followers: ["n2", "n3", "n4"], until: "flushed" }],
];

type Trips = { readonly [follower: string]: number };
const initialTrips: Trips = { n2: 120, n3: 50, n4: 200 };

/** Plots the write latency under each policy, with a slider for each follower's distance. */
const distance = createComputedFigure<
  { readonly policies: readonly SyncPolicy[]; readonly tripsMs: Trips },
  readonly number[]
>({
  compute: "latencies",
  initial: { policies: policies.map(([, policy]) => policy), tripsMs: initialTrips },
  inputs: [],
  controls: (order, change) =>
    Object.entries(order.tripsMs).map(([id, ms]) => (
      <Slider
        key={id}
        label={`Round trip to ${id}`}
        value={ms}
        values={range(10, 250, 10)}
        text={`${ms} ms`}
        change={(next) => change({ ...order, tripsMs: { ...order.tripsMs, [id]: next } })}
      />
    )),
  draw: (times) => (
    <Bars
      bars={times.map((value, i) => ({ name: policies[i]?.[0] ?? "", value, className: "t1" }))}
      line={{ at: 250, text: "250 ms" }}
      max={280}
    />
  ),
  describe: (times) => `Under ANY 2, a write takes ${times[2]} ms.`,
});

export const figures: { readonly [name: string]: Figure } = {
  "one-write": createRunFigure({
    runs: {
      Asynchronous: { replay: "03/write-waits-for-none:1:no-faults" },
      "One synchronous follower": { replay: "03/write-waits-for-one:1:no-faults" },
    },
    untilMs: 200,
    describe: describeWrite,
    view: createLanesView(write, ["crash", "lose"]),
  }),
  distance,
  "lost-orders": createRunFigure({
    runs: {
      Asynchronous: { replay: "03/orders-wait-for-none:1:cut.n1.200=700" },
      "One synchronous follower": { replay: "03/orders-wait-for-one:1:cut.n1.200=700" },
    },
    fromMs: 180,
    untilMs: 1_300,
    describe: describeOrders,
    view: createLogsView(orders, getColor),
  }),
};
