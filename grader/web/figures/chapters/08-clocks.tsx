import type { Figure } from "../frame.tsx";
import type { LanesStyle } from "../lanes.tsx";
import { createRunFigure } from "../run-figure.tsx";
import { createLanesView } from "../run-views.tsx";
import { createSkewView } from "../skew.tsx";
import type { Timeline } from "../timeline.ts";

/** Formats a node's Lamport timestamp, or its vector's entries in node order. */
function formatTs(timeline: Timeline, node: string, ms: number): string {
  const text = timeline.field(node, "ts", ms) ?? "";
  // A node has no timestamp before its first event.
  if (!text.startsWith("{")) return /^\d+$/.test(text) ? text : "";
  return timeline.run.nodes.map((id) => new RegExp(`${id}: (\\d+)`).exec(text)?.[1] ?? "0").join(" ");
}

const letters: LanesStyle = {
  lanes: ["n1", "n2", "n3"],
  message: () => ({ text: "" }),
  event: (timeline, { node, ms }) => formatTs(timeline, node, ms),
};

function describeLastTs(timeline: Timeline): string {
  const { nodes, endMs } = timeline.run;
  const ts = formatTs(timeline, "n1", endMs);
  const counts = ts.split(" ");
  if (counts.length === 1) return `n1 ends at ${ts}, which doesn't reveal the events in its causal past.`;
  const known = nodes.map((id, i) => `${counts[i]} on ${id}`);
  return `n1 ends at ${ts}, which counts the events in its causal past: ${known.join(", ")}.`;
}

const writes: LanesStyle = {
  lanes: ["c1", "n1", "n2", "c2"],
  message({ message: { type = "", value } }) {
    if (type === "Call") return { text: "call" };
    if (type === "Written") return { text: "done" };
    return { text: value === undefined ? type.toLowerCase() : String(value) };
  },
};

function describeRead({ run }: Timeline): string {
  const read = run.flights.findLast(({ message, to }) => message.type === "Value" && to === "c2");
  return `c2 writes "final" last, and then reads "${read?.message.value}".`;
}

const call: LanesStyle = {
  lanes: ["c1", "n1", "n2", "c2"],
  // Shade each server's commit wait.
  bands: ({ run: { flights } }) =>
    flights.flatMap(({ to: node, endMs: fromMs, message: { type, txn } }) => {
      const reply = flights.find(({ message }) => message.type === "Committed" && message.txn === txn);
      return type === "Transact" && reply
        ? [{ node, fromMs, toMs: reply.sentMs, className: "in-doubt" }]
        : [];
    }),
  message({ message: { type, txn, timestamp } }) {
    if (type === "Call") return { text: "call" };
    return { text: timestamp === undefined ? String(txn) : `${txn} at ${timestamp}` };
  },
};

function describeTimestamps({ run }: Timeline): string {
  const [first, second] = ["T1", "T2"].map(
    (txn) =>
      run.flights.find(({ message }) => message.type === "Committed" && message.txn === txn)?.message
        .timestamp,
  );
  return `T1 has timestamp ${first}. T2, which began after T1 was acknowledged, has timestamp ${second}.`;
}

export const figures: { readonly [name: string]: Figure } = {
  letters: createRunFigure({
    runs: {
      "Lamport clock": { replay: "08/lamport-pings:1:no-faults" },
      "vector clock": { replay: "08/vector-pings:1:no-faults" },
    },
    untilMs: 200,
    describe: describeLastTs,
    view: createLanesView(letters, ["delay"]),
  }),
  "last-writer": createRunFigure({
    runs: {
      "wall clock": { replay: "08/writes-by-clock:1:skew.n1.0=100" },
      "hybrid logical clock": { replay: "08/writes-by-hlc:1:skew.n1.0=100" },
    },
    untilMs: 300,
    describe: describeRead,
    view: createSkewView(writes, "n1", 200),
  }),
  "commit-wait": createRunFigure({
    runs: {
      "no commit wait": { replay: "08/call:1:skew.n1.0=50", wrong: "no-commit-wait" },
      "commit wait": { replay: "08/call:1:skew.n1.0=50" },
    },
    untilMs: 900,
    describe: describeTimestamps,
    view: createSkewView(call, "n1", 50),
  }),
};
