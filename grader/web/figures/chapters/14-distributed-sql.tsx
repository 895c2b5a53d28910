import type { SqlRow } from "#lib/sql";
import type { Figure } from "../frame.tsx";
import type { LanesStyle } from "../lanes.tsx";
import { createRunFigure } from "../run-figure.tsx";
import { createLanesView } from "../run-views.tsx";
import { createSkewView } from "../skew.tsx";
import type { Timeline, TimelineBand } from "../timeline.ts";
import type { MessageFlight } from "../worker-protocol.ts";

const idOf = (key: unknown) => String(key).split("/")[1];
const balanceOf = (row: unknown) => (row as SqlRow | null)?.balance;

function message({ message: { type, key, row } }: MessageFlight) {
  // The list of all accounts is no account.
  if (String(key).startsWith("/")) return undefined;
  switch (type) {
    case "Get":
      return { text: `${idOf(key)}?` };
    case "Value":
      return { text: `${idOf(key)} = ${balanceOf(row)}` };
    case "Prewrite":
      return { text: `lock ${idOf(key)} = ${balanceOf(row)}`, className: "first" };
    case "Prewritten":
      return { text: "done", className: "first" };
    case "Locked":
      return { text: "locked" };
    case "WriteConflict":
      return { text: "conflict", className: "abort" };
    case "Commit":
    case "Committed":
      return { text: type.toLowerCase(), className: "commit" };
    case "Rollback":
    case "Aborted":
      return { text: type === "Rollback" ? "abort" : "aborted", className: "abort" };
  }
  return undefined;
}

/** The time in which a shard has a row locked. */
function locks({ run }: Timeline): TimelineBand[] {
  return run.flights
    .filter(({ message: { type }, from }) => type === "Prewritten" && from.startsWith("s"))
    .map(({ from: node, sentMs: fromMs, message: { startTs } }) => {
      const end = run.flights.find(
        (it) =>
          it.from === node &&
          it.message.startTs === startTs &&
          /^(Committed|Aborted)$/.test(it.message.type ?? ""),
      );
      return { node, fromMs, toMs: end?.sentMs ?? run.endMs, className: "in-doubt" };
    });
}

const legend = { "in-doubt": "a row is locked" };

const deposits: LanesStyle = { lanes: ["g1", "s1", "g2"], message, bands: locks, legend };

/** Who locks what, and how it ends. What the gateways read before would only hide that. */
const transfers: LanesStyle = {
  lanes: ["g1", "s1", "s2", "g2"],
  message(flight) {
    const { type, key } = flight.message;
    if (type === "Get" || type === "Value") return undefined;
    return type === "Prewrite" ? { text: `lock ${idOf(key)}`, className: "first" } : message(flight);
  },
  bands: locks,
  legend,
};

/** The beginning shows how the two rules differ. The whole run would be twice as wide as the page. */
const circle: LanesStyle = {
  ...transfers,
  message: (flight) => (flight.sentMs < 210 ? transfers.message(flight) : undefined),
};

/** The timestamps that the clock oracles issue, and what Bob's gateway finds. */
const call: LanesStyle = {
  lanes: ["k1", "g1", "s2", "g2", "k2"],
  message(flight) {
    const { type, ts, commitTs } = flight.message;
    // g1 asks again while k1 waits. Only the answer counts.
    if (type === "GetTimestamp") return undefined;
    if (type === "TimestampReply") return { text: String(ts), className: "first" };
    return type === "Commit" ? { text: `commit at ${commitTs}`, className: "commit" } : message(flight);
  },
};

const told = ({ run }: Timeline) => run.flights.filter(({ message }) => message.type === "Executed");

/** What A has, as its last commit left it. */
function lastBalance({ run }: Timeline): string {
  const commit = run.flights.findLast(({ message, isLost }) => message.type === "Committed" && !isLost);
  const written = run.flights.find(
    ({ message: { type, startTs } }) => type === "Prewrite" && startTs === commit?.message.startTs,
  );
  return `Two clients deposit 10 into A, which held 100. It now holds ${balanceOf(written?.message.row) ?? 100}.`;
}

/** What g2 has found in the two accounts. */
function foundByG2(timeline: Timeline): string {
  const answer = told(timeline).find(({ from }) => from === "g2")?.message.results as
    | readonly unknown[]
    | undefined;
  const rows = answer?.[1] as readonly SqlRow[] | undefined;
  if (!rows) return "g2 is still blocked.";
  const [a, b] = rows.map(({ balance }) => balance);
  const end =
    a === 0 && b === 200
      ? "The transfer committed"
      : a === 100 && b === 100
        ? "The transfer didn't happen"
        : "Money is missing";
  return `g2 finds A = ${a} and B = ${b}. ${end}.`;
}

function bothDone(timeline: Timeline): string {
  const ends = told(timeline);
  if (ends.length < 2) return "The two transfers are still deadlocked.";
  return `Both transfers have committed after ${Math.max(...ends.map(({ sentMs }) => sentMs))} ms.`;
}

/** What Bob finds, after Ann has told him that the money is there. */
function foundByBob(timeline: Timeline): string {
  const answer = told(timeline).find(({ from }) => from === "g2")?.message.results as
    | readonly (readonly SqlRow[])[]
    | undefined;
  const balance = answer?.[0]?.[0]?.balance;
  if (balance === undefined) return "Bob is still waiting.";
  return `Ann has sent 100 to Bob, who had 100. Bob sees ${balance}.`;
}

export const figures: { readonly [name: string]: Figure } = {
  "lost-update": createRunFigure({
    runs: {
      "locks only": { replay: "14/deposits:1:calm", wrong: "no-look-at-newer-versions" },
      "first committer wins": { replay: "14/deposits:1:calm" },
    },
    untilMs: 500,
    describe: lastBalance,
    view: createLanesView(deposits, ["lose", "delay"]),
  }),
  crash: createRunFigure({
    runs: {
      "resolve at the primary": { replay: "14/transfer:1:calm" },
      "remove the lock": { replay: "14/transfer:1:calm", wrong: "lock-removed-unasked" },
    },
    untilMs: 700,
    describe: foundByG2,
    view: createLanesView(transfers, ["crash"]),
  }),
  circle: createRunFigure({
    runs: {
      "lock TTL only": { replay: "14/circle:1:calm", wrong: "ttl-only" },
      "wound-wait": { replay: "14/circle:1:calm" },
    },
    untilMs: 900,
    describe: bothDone,
    view: createLanesView(circle, ["lose"]),
  }),
  clocks: createRunFigure({
    runs: {
      "no commit wait": { replay: "14/call:1:skew(k1,0)=40", wrong: "answers-at-once" },
      "commit wait": { replay: "14/call:1:skew(k1,0)=40" },
    },
    untilMs: 450,
    describe: foundByBob,
    view: createSkewView(call, "k1", 40),
  }),
};
