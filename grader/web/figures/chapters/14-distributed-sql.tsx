import type { SqlRow } from "#lib/sql";
import type { Figure } from "../frame.tsx";
import type { LanesStyle } from "../lanes.tsx";
import { createRunFigure } from "../run-figure.tsx";
import { createLanesView } from "../run-views.tsx";
import { createSkewView } from "../skew.tsx";
import type { Timeline, TimelineBand } from "../timeline.ts";
import type { MessageFlight } from "../worker-protocol.ts";

const accountId = (key: unknown) => String(key).split("/")[1];
const readBalance = (row: unknown) => (row as SqlRow | null)?.balance;

function message({ message: { type, key, row } }: MessageFlight) {
  // Hide messages about the catalog row.
  if (String(key).startsWith("/")) return undefined;
  switch (type) {
    case "Get":
      return { text: `${accountId(key)}?` };
    case "Value":
      return { text: `${accountId(key)} = ${readBalance(row)}` };
    case "Prewrite":
      return { text: `lock ${accountId(key)} = ${readBalance(row)}`, className: "first" };
    case "Prewritten":
      return { text: "ok", className: "first" };
    case "Locked":
      return { text: "locked" };
    case "WriteConflict":
      return { text: "conflict", className: "abort" };
    case "Commit":
    case "Committed":
      return { text: type.toLowerCase(), className: "commit" };
    case "Rollback":
    case "Aborted":
      return { text: type === "Rollback" ? "rollback" : "aborted", className: "abort" };
  }
  return undefined;
}

/** Returns the intervals during which a shard holds a lock. */
function lockBands({ run }: Timeline): TimelineBand[] {
  return run.flights
    .filter(({ message: { type }, from }) => type === "Prewritten" && from.startsWith("s"))
    .map(({ from: node, sentMs: fromMs, message: { startTs } }) => {
      const outcome = run.flights.find(
        (flight) =>
          flight.from === node &&
          flight.message.startTs === startTs &&
          /^(Committed|Aborted)$/.test(flight.message.type ?? ""),
      );
      return { node, fromMs, toMs: outcome?.sentMs ?? run.endMs, className: "in-doubt" };
    });
}

const legend = { "in-doubt": "a row is locked" };

const deposits: LanesStyle = { lanes: ["g1", "s1", "g2"], message, bands: lockBands, legend };

/** Shows the commit protocol only, because the reads before it would clutter the figure. */
const transfers: LanesStyle = {
  lanes: ["g1", "s1", "s2", "g2"],
  message(flight) {
    const { type, key } = flight.message;
    if (type === "Get" || type === "Value") return undefined;
    return type === "Prewrite" ? { text: `lock ${accountId(key)}`, className: "first" } : message(flight);
  },
  bands: lockBands,
  legend,
};

/** Shows only the start, where the two policies diverge. The whole run would be twice as wide as the page. */
const deadlock: LanesStyle = {
  ...transfers,
  message: (flight) => (flight.sentMs < 210 ? transfers.message(flight) : undefined),
};

/** Shows the timestamps that the clock oracles issue, and what Bob's gateway reads. */
const call: LanesStyle = {
  lanes: ["k1", "g1", "s2", "g2", "k2"],
  message(flight) {
    const { type, ts, commitTs } = flight.message;
    // g1 retransmits during commit wait, so show only the replies.
    if (type === "GetTimestamp") return undefined;
    if (type === "TimestampReply") return { text: String(ts), className: "first" };
    return type === "Commit" ? { text: `commit at ${commitTs}`, className: "commit" } : message(flight);
  },
};

const acknowledgments = ({ run }: Timeline) =>
  run.flights.filter(({ message }) => message.type === "Executed");

/** Describes A's balance after the last commit. */
function describeFinalBalance({ run }: Timeline): string {
  const commit = run.flights.findLast(({ message, isLost }) => message.type === "Committed" && !isLost);
  const written = run.flights.find(
    ({ message: { type, startTs } }) => type === "Prewrite" && startTs === commit?.message.startTs,
  );
  return `Two clients deposit 10 into A, which held 100. It now holds ${readBalance(written?.message.row) ?? 100}.`;
}

/** Describes the balances that g2's audit read. */
function describeAudit(timeline: Timeline): string {
  const results = acknowledgments(timeline).find(({ from }) => from === "g2")?.message.results as
    | readonly unknown[]
    | undefined;
  const rows = results?.[1] as readonly SqlRow[] | undefined;
  if (!rows) return "g2 is still blocked.";
  const [a, b] = rows.map(({ balance }) => balance);
  const outcome =
    a === 0 && b === 200
      ? "The transfer committed"
      : a === 100 && b === 100
        ? "The transfer didn't happen"
        : "Money is missing";
  return `g2 finds A = ${a} and B = ${b}. ${outcome}.`;
}

function describeDuration(timeline: Timeline): string {
  const commits = acknowledgments(timeline);
  if (commits.length < 2) return "The two transfers are still deadlocked.";
  return `Both transfers have committed after ${Math.max(...commits.map(({ sentMs }) => sentMs))} ms.`;
}

/** Describes the balance that Bob reads after Ann's call. */
function describeBobsRead(timeline: Timeline): string {
  const results = acknowledgments(timeline).find(({ from }) => from === "g2")?.message.results as
    | readonly (readonly SqlRow[])[]
    | undefined;
  const balance = results?.[0]?.[0]?.balance;
  if (balance === undefined) return "Bob is still waiting.";
  return `Ann has sent 100 to Bob, who had 100. Bob sees ${balance}.`;
}

export const figures: { readonly [name: string]: Figure } = {
  "lost-update": createRunFigure({
    runs: {
      "locks only": { replay: "14/deposits:1:no-faults", wrong: "no-write-conflict-check" },
      "first committer wins": { replay: "14/deposits:1:no-faults" },
    },
    untilMs: 500,
    describe: describeFinalBalance,
    view: createLanesView(deposits, ["lose", "delay"]),
  }),
  crash: createRunFigure({
    runs: {
      "resolve at the primary": { replay: "14/transfer:1:no-faults" },
      "remove the lock": { replay: "14/transfer:1:no-faults", wrong: "rolls-back-without-primary" },
    },
    untilMs: 700,
    describe: describeAudit,
    view: createLanesView(transfers, ["crash"]),
  }),
  circle: createRunFigure({
    runs: {
      "lock TTL only": { replay: "14/deadlock:1:no-faults", wrong: "ttl-only" },
      "wound-wait": { replay: "14/deadlock:1:no-faults" },
    },
    untilMs: 900,
    describe: describeDuration,
    view: createLanesView(deadlock, ["lose"]),
  }),
  clocks: createRunFigure({
    runs: {
      "no commit wait": { replay: "14/call:1:skew.k1.0=40", wrong: "no-commit-wait" },
      "commit wait": { replay: "14/call:1:skew.k1.0=40" },
    },
    untilMs: 450,
    describe: describeBobsRead,
    view: createSkewView(call, "k1", 40),
  }),
};
