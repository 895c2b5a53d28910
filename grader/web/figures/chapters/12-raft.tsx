import { Dots } from "../charts/dots.tsx";
import { askFigure } from "../computed-figure.tsx";
import { type Figure, Slider } from "../frame.tsx";
import type { LogsStyle } from "../logs.tsx";
import type { RingStyle } from "../ring.tsx";
import { runFigure } from "../run-figure.tsx";
import { asLogs, onRing } from "../run-views.tsx";
import type { Timeline } from "../timeline.ts";
import type { Elections } from "./12-raft-compute.ts";

const roleOf = (film: Timeline, id: string, ms: number) => film.field(id, "role", ms) ?? "follower";
const termOf = (film: Timeline, id: string, ms: number) => Number(film.field(id, "term", ms) ?? 0);
const colorOf = (film: Timeline, id: string, ms: number) => `t${termOf(film, id, ms) % 10}`;
const reign = (film: Timeline, id: string, ms: number) =>
  roleOf(film, id, ms) === "leader" ? colorOf(film, id, ms) : "";

const face: RingStyle = {
  node: (film, id, ms) => ({
    look: `${roleOf(film, id, ms)} ${colorOf(film, id, ms)}`,
    text: `term ${termOf(film, id, ms)}`,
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
  leads: (film, id, ms) => (roleOf(film, id, ms) === "leader" ? termOf(film, id, ms) : undefined),
  sureOf: (film, id, ms) => Number(film.field(id, "commitIndex", ms) ?? 0),
};

/** Who believes what, in one sentence. */
function leadersAt(film: Timeline, ms: number): string {
  const up = film.run.nodes.filter((id) => film.isUp(id, ms));
  const leaders = up
    .filter((id) => roleOf(film, id, ms) === "leader")
    .sort((a, b) => termOf(film, a, ms) - termOf(film, b, ms))
    .map((id) => `${id} leads term ${termOf(film, id, ms)}`);
  const candidates = up.filter((id) => roleOf(film, id, ms) === "candidate");
  if (leaders.length > 1)
    return `${leaders.length} servers believe that they lead: ${leaders.join(", and ")}.`;
  if (leaders.length === 1) return `${leaders[0]}.`;
  return candidates.length === 0
    ? "No server leads yet."
    : `No server leads. ${candidates.join(" and ")} asked for votes.`;
}

/** Where n1's second entry is, and whether a server calls it committed. */
function secondEntry(film: Timeline, ms: number): string {
  const has = film.run.nodes.filter((id) => film.field(id, "log[2]", ms)?.includes("term: 1,"));
  const [sure] = has.filter((id) => Number(film.field(id, "commitIndex", ms) ?? 0) >= 2);
  if (has.length === 0)
    return ms < 300
      ? "All servers have entry 1."
      : "The entry of term 1 is gone, and no server had applied it.";
  const where = `${has.join(" and ")} ${has.length === 1 ? "has" : "have"} an entry of term 1 at index 2`;
  return sure ? `${where}. ${sure} says that it is committed.` : `${where}. It is not committed.`;
}

const ring = onRing(face, "cut", reign);

const spreads = [0, 2, 4, 6, 8, 10, 15, 20, 30, 50, 75, 100, 150];

/** How random must timeouts be? Each dot is a cluster, and its place the moment at which it had a leader. */
const patience = askFigure<{ readonly spreadMs: number }, Elections>({
  ask: "patience",
  first: { spreadMs: 0 },
  orders: spreads.map((spreadMs) => ({ spreadMs })),
  controls: ({ spreadMs }, change) => (
    <Slider
      label="Each server waits"
      value={spreadMs}
      values={spreads}
      text={spreadMs === 0 ? "150 ms" : `150 to ${150 + spreadMs} ms`}
      change={(it) => change({ spreadMs: it })}
    />
  ),
  draw: ({ times, mostMs }) => (
    <Dots
      values={times}
      label={`When each of ${times.length} clusters had a leader`}
      ticks={[
        [0, "start"],
        [500, "0.5 s"],
        [1_000, "1 s"],
        [1_500, "1.5 s"],
        [mostMs, "no leader"],
      ]}
    />
  ),
  says({ times, mostMs }) {
    const late = times.filter((it) => it >= mostMs).length;
    if (late === times.length) return `None of ${times.length} clusters elects a leader.`;
    if (late > 0)
      return `${times.length - late} of ${times.length} clusters have a leader within ${mostMs / 1000} s.`;
    const middle = [...times].sort((a, b) => a - b)[Math.floor(times.length / 2)];
    return `All ${times.length} clusters have a leader, half of them within ${middle} ms.`;
  },
});

export const figures: { readonly [name: string]: Figure } = {
  majority: runFigure({
    runs: {
      "2 votes of 4": { replay: "12/four:3:cut(n1&n2,0)=700", wrong: "half-is-a-majority" },
      "3 votes of 4": { replay: "12/four:3:cut(n1&n2,0)=700" },
    },
    fromMs: 0,
    untilMs: 1_200,
    says: leadersAt,
    stage: ring,
  }),
  "cut-leader": runFigure({
    runs: { five: { replay: "12/five:1:calm" } },
    fromMs: 190,
    untilMs: 1_600,
    says: leadersAt,
    stage: ring,
  }),
  patience,
  "figure-8": runFigure({
    runs: {
      "count copies only": { replay: "12/figure-8:1:calm", wrong: "commits-old-terms-by-counting" },
      "count copies of this term": { replay: "12/figure-8:1:calm" },
    },
    fromMs: 250,
    untilMs: 1_100,
    says: secondEntry,
    stage: asLogs(logs, reign),
  }),
};
