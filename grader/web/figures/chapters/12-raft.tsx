import { Dots } from "../charts/dots.tsx";
import type { RingStyle } from "../circle-view.tsx";
import { createComputedFigure } from "../computed-figure.tsx";
import { type Figure, Slider } from "../frame.tsx";
import type { LogsStyle } from "../logs.tsx";
import { createRunFigure } from "../run-figure.tsx";
import { createLogsView, createRingView } from "../run-views.tsx";
import type { Timeline } from "../timeline.ts";
import type { Elections } from "./12-raft-compute.ts";

const roleOf = (timeline: Timeline, id: string, ms: number) => timeline.field(id, "role", ms) ?? "follower";
const termOf = (timeline: Timeline, id: string, ms: number) => Number(timeline.field(id, "term", ms) ?? 0);
const colorOf = (timeline: Timeline, id: string, ms: number) => `t${termOf(timeline, id, ms) % 10}`;
const leaderColor = (timeline: Timeline, id: string, ms: number) =>
  roleOf(timeline, id, ms) === "leader" ? colorOf(timeline, id, ms) : "";

const ringStyle: RingStyle = {
  node: (timeline, id, ms) => ({
    className: `${roleOf(timeline, id, ms)} ${colorOf(timeline, id, ms)}`,
    text: `term ${termOf(timeline, id, ms)}`,
  }),
  timer: "election",
  message({ message: { type = "", entries } }) {
    const kind = type.startsWith("RequestVote") ? "vote" : "append";
    if (type.endsWith("Reply")) return `${kind} reply`;
    return Array.isArray(entries) && entries.length > 0 ? `${kind} big` : kind;
  },
};

const logs: LogsStyle = {
  nodes: ({ run }) => run.nodes,
  entry(written) {
    const text = /term: (\d+)/.exec(written)?.[1] ?? "";
    return { term: Number(text), text };
  },
  leaderTerm: (timeline, id, ms) =>
    roleOf(timeline, id, ms) === "leader" ? termOf(timeline, id, ms) : undefined,
  commitIndex: (timeline, id, ms) => Number(timeline.field(id, "commitIndex", ms) ?? 0),
};

/** Describes which servers consider themselves the leader. */
function describeLeaders(timeline: Timeline, ms: number): string {
  const up = timeline.run.nodes.filter((id) => timeline.isUp(id, ms));
  const leaders = up
    .filter((id) => roleOf(timeline, id, ms) === "leader")
    .sort((a, b) => termOf(timeline, a, ms) - termOf(timeline, b, ms))
    .map((id) => `${id} leads term ${termOf(timeline, id, ms)}`);
  const candidates = up.filter((id) => roleOf(timeline, id, ms) === "candidate");
  if (leaders.length > 1)
    return `${leaders.length} servers each believe that they are the leader: ${leaders.join(", and ")}.`;
  if (leaders.length === 1) return `${leaders[0]}.`;
  return candidates.length === 0
    ? "There is no leader yet."
    : `There is no leader. ${candidates.join(" and ")} requested votes.`;
}

/** Describes which servers have n1's second entry, and whether any considers it committed. */
function describeSecondEntry(timeline: Timeline, ms: number): string {
  const holders = timeline.run.nodes.filter((id) => timeline.field(id, "log[2]", ms)?.includes("term: 1,"));
  const [committer] = holders.filter((id) => Number(timeline.field(id, "commitIndex", ms) ?? 0) >= 2);
  if (holders.length === 0)
    return ms < 300
      ? "All servers have entry 1."
      : "The entry from term 1 was overwritten, but no server had applied it.";
  const where = `${holders.join(" and ")} ${holders.length === 1 ? "has" : "have"} an entry from term 1 at index 2`;
  return committer ? `${where}. ${committer} considers it committed.` : `${where}. It is not committed.`;
}

const ring = createRingView(ringStyle, "cut", leaderColor);

const spreads = [0, 2, 4, 6, 8, 10, 15, 20, 30, 50, 75, 100, 150];

/** Plots each cluster as a dot at the time when it elected a leader. */
const timeouts = createComputedFigure<{ readonly spreadMs: number }, Elections>({
  compute: "timeouts",
  initial: { spreadMs: 0 },
  inputs: spreads.map((spreadMs) => ({ spreadMs })),
  controls: ({ spreadMs }, change) => (
    <Slider
      label="Election timeout"
      value={spreadMs}
      values={spreads}
      text={spreadMs === 0 ? "150 ms" : `150 to ${150 + spreadMs} ms`}
      change={(value) => change({ spreadMs: value })}
    />
  ),
  draw: ({ times, maxMs }) => (
    <Dots
      values={times}
      label={`Time to elect a leader in each of ${times.length} clusters`}
      ticks={[
        [0, "start"],
        [500, "0.5 s"],
        [1_000, "1 s"],
        [1_500, "1.5 s"],
        [maxMs, "no leader"],
      ]}
    />
  ),
  describe({ times, maxMs }) {
    const late = times.filter((value) => value >= maxMs).length;
    if (late === times.length) return `None of the ${times.length} clusters elects a leader.`;
    if (late > 0)
      return `${times.length - late} of ${times.length} clusters elect a leader within ${maxMs / 1000} s.`;
    const median = [...times].sort((a, b) => a - b)[Math.floor(times.length / 2)];
    return `All ${times.length} clusters elect a leader, half of them within ${median} ms.`;
  },
});

export const figures: { readonly [name: string]: Figure } = {
  majority: createRunFigure({
    runs: {
      "2 votes of 4": { replay: "12/four:3:cut.n1-and-n2.0=700", wrong: "half-is-a-majority" },
      "3 votes of 4": { replay: "12/four:3:cut.n1-and-n2.0=700" },
    },
    fromMs: 0,
    untilMs: 1_200,
    describe: describeLeaders,
    view: ring,
  }),
  "cut-leader": createRunFigure({
    runs: { five: { replay: "12/five:1:no-faults" } },
    fromMs: 190,
    untilMs: 1_600,
    describe: describeLeaders,
    view: ring,
  }),
  timeouts,
  "figure-8": createRunFigure({
    runs: {
      "count replicas for any term": {
        replay: "12/figure-8:1:no-faults",
        wrong: "commits-old-terms-by-counting",
      },
      "current term only": { replay: "12/figure-8:1:no-faults" },
    },
    fromMs: 250,
    untilMs: 1_100,
    describe: describeSecondEntry,
    view: createLogsView(logs, leaderColor),
  }),
};
