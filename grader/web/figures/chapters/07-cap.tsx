import type { Deployment, Latency, Sibling } from "#protocol/07-cap";
import type { WriteResult } from "../../../suites/07-cap/cluster/deadline.ts";
import { Bars } from "../charts/bars.tsx";
import type { RingStyle } from "../circle-view.tsx";
import { createComputedFigure } from "../computed-figure.tsx";
import { Choices, type Figure, range, Slider } from "../frame.tsx";
import { createRunFigure } from "../run-figure.tsx";
import { createRingView } from "../run-views.tsx";
import type { Timeline } from "../timeline.ts";

/** Summarizes a node's latest reply to its client: `ok`, `rejected`, `unknown`, or the number of siblings. */
function latestReplyAt({ run }: Timeline, node: string, ms: number): string {
  const reply = run.flights.findLast(
    ({ from, to, endMs }) => from === node && to === `${node}'s app` && endMs <= ms,
  );
  if (!reply) return "";
  const { type, outcome, values } = reply.message;
  if (type === "Reply") return outcome === "fail" ? "rejected" : String(outcome);
  const count = (values as readonly Sibling[]).length;
  return count < 2 ? "ok" : `${count} values`;
}

const classNames = new Map([
  ["", ""],
  ["ok", "t3"],
  ["rejected", "t8"],
  ["unknown", "t8"],
]);
const classNameAt = (timeline: Timeline, node: string, ms: number) =>
  classNames.get(latestReplyAt(timeline, node, ms)) ?? "t2";

const ringStyle: RingStyle = {
  node: (timeline, id, ms) => ({
    className: `held ${classNameAt(timeline, id, ms)}`,
    text: latestReplyAt(timeline, id, ms),
  }),
  message({ message: { type = "" } }) {
    const kind = type.startsWith("ReplicaRead") ? "vote" : "append";
    return /(Reply|Ack)$/.test(type) ? `${kind} reply` : kind;
  },
};

const ring = createRingView(ringStyle, "cut", classNameAt);

function describeReplies(timeline: Timeline, ms: number): string {
  const replies = timeline.run.nodes.map((id) => [id, latestReplyAt(timeline, id, ms)] as const);
  const rejected = replies.filter(([, value]) => value === "rejected").map(([id]) => id);
  if (rejected.length > 0) return `Requests to ${rejected.join(" and ")} are rejected.`;
  const unknown = replies.find(([, value]) => value === "unknown");
  if (unknown) return `A write at ${unknown[0]} timed out, and may or may not take effect.`;
  const conflicted = replies.find(([, value]) => value.endsWith("values"));
  if (conflicted)
    return `Every request succeeds, but ${conflicted[0]} returns ${conflicted[1]} for its client to merge.`;
  return "Every request succeeds.";
}

const outagesMs = range(100, 1_000, 100);
const deadlines = range(50, 1_050, 100);

/** Plots the outcome and latency of a write against the length of the outage. */
const deadline = createComputedFigure<
  { readonly outagesMs: readonly number[]; readonly deadlineMs: number },
  readonly WriteResult[]
>({
  compute: "deadline",
  initial: { outagesMs, deadlineMs: 350 },
  inputs: deadlines.map((deadlineMs) => ({ outagesMs, deadlineMs })),
  controls: ({ deadlineMs }, change) => (
    <Slider
      label="Deadline"
      value={deadlineMs}
      values={deadlines}
      text={`${deadlineMs} ms`}
      change={(value) => change({ outagesMs, deadlineMs: value })}
    />
  ),
  draw: (results, { deadlineMs }) => (
    <Bars
      bars={results.map(({ outcome, ms }, i) => ({
        name: `${(outagesMs[i] ?? 0) / 1_000} s`,
        about: `Partitioned for ${outagesMs[i]} ms: ${outcome} after ${ms} ms`,
        value: ms,
        className: outcome === "ok" ? "commit" : "abort",
      }))}
      line={{ at: deadlineMs, text: "the deadline" }}
      legend={{ commit: "ms until ok", abort: "ms until rejected" }}
      max={1_150}
    />
  ),
  describe(results) {
    const rejected = results.filter(({ outcome }) => outcome !== "ok").length;
    return rejected === 0
      ? "Every write succeeds, so these outages look like mere slowness."
      : `${rejected} of ${results.length} outages outlast the deadline, and so count as partitions.`;
  },
});

const replicas = ["eu", "us", "asia"];
const kinds = ["a quorum", "a leader in eu", "a leader in us", "a leader in asia"] as const;

function buildDeployment(kind: (typeof kinds)[number], replicaCount: number): Deployment {
  if (kind === "a quorum")
    return { kind: "quorum", replicas, w: replicaCount, r: replicas.length + 1 - replicaCount };
  const leader = kind.replace("a leader in ", "");
  return { kind: "leader", replicas, leader, syncFollowers: replicaCount - 1, readsNearest: false };
}

interface LatencyInput {
  readonly kind: (typeof kinds)[number];
  readonly replicaCount: number;
  readonly deployment: Deployment;
  readonly from: readonly string[];
}
const buildLatencyInput = (kind: LatencyInput["kind"], replicaCount: number): LatencyInput => {
  return { kind, replicaCount, deployment: buildDeployment(kind, replicaCount), from: replicas };
};

/** Plots read and write latency by region, with a leader or with quorums. */
const latency = createComputedFigure<LatencyInput, readonly Latency[]>({
  compute: "latencies",
  initial: buildLatencyInput("a leader in eu", 2),
  inputs: kinds.flatMap((kind) => range(1, 3).map((replicaCount) => buildLatencyInput(kind, replicaCount))),
  controls: ({ kind, replicaCount }, change) => (
    <>
      <Choices
        names={kinds}
        chosen={kind}
        choose={(value) => change(buildLatencyInput(value, replicaCount))}
      />
      <Slider
        label="A write waits for"
        value={replicaCount}
        values={range(1, 3)}
        text={replicaCount === 1 ? "1 replica" : `${replicaCount} replicas`}
        change={(value) => change(buildLatencyInput(kind, value))}
      />
    </>
  ),
  draw: (latencies) => (
    <Bars
      bars={latencies.flatMap(({ readMs, writeMs }, i) => [
        { name: `${replicas[i]} reads`, value: readMs, className: "t1" },
        { name: `${replicas[i]} writes`, value: writeMs, className: "t2" },
      ])}
      line={{ at: 300, text: "300 ms" }}
      max={340}
    />
  ),
  describe: (latencies) =>
    `The worst latency is ${Math.max(...latencies.flatMap(({ readMs, writeMs }) => [readMs, writeMs]))} ms.`,
});

export const figures: { readonly [name: string]: Figure } = {
  "cp-or-ap": createRunFigure({
    runs: {
      "CP register": { replay: "07/cp-register:1:cut.n1.300=700" },
      "AP register": { replay: "07/ap-register:1:cut.n1.300=700" },
    },
    fromMs: 200,
    untilMs: 1_600,
    describe: describeReplies,
    view: ring,
  }),
  deadline,
  latency,
};
