import type { Exercise, Row } from "#protocol/05-partitioning";
import { assertEqual } from "../../../testkit/index.ts";
import { answered, k, noDone, other, ServerHarness, step, typesIn } from "./server-harness.ts";

type Class = Exercise["Server"];

/** n1 at its first start: it serves s0 and s1. */
export const source = (Server: Class): ServerHarness => new ServerHarness(Server, "n1", ["s0", "s1"]);

/** n2 at its first start: it serves s2, and s1 may come to it. */
export const target = (Server: Class): ServerHarness => new ServerHarness(Server, "n2", ["s2"]);

export const row = (key: string, version: number, value: string | null): Row => ({ key, version, value });

const rowsOfMove = { type: "Rows", ...step, rows: [row(k, 3, "a"), row(other, 1, "b")] } as const;
const handoverOfMove = {
  type: "Handover",
  ...step,
  sessions: [
    { client: "c1", seq: 9, value: "z" },
    { client: "c11", seq: 4, value: "y" },
  ],
} as const;
const takeOfMove = { type: "Take", ...step } as const;

export function confirmsWhatIsSafe(Server: Class): void {
  for (const crash of target(Server).listCrashPoints("n1", rowsOfMove)) {
    const n2 = target(Server);
    const isConfirmed = typesIn(n2.receiveCrashAndRestart("n1", rowsOfMove, crash).before, "n1").includes(
      "RowsOk",
    );
    if (!isConfirmed) n2.node.receive("n1", rowsOfMove);
    n2.node.receive("n1", handoverOfMove);
    hasEverything(n2, `Rows came; ${crash.text}; ${isConfirmed ? "it had sent RowsOk" : "Rows came again"}`);
  }
  for (const crash of afterRows(Server).listCrashPoints("n1", handoverOfMove)) {
    const n2 = afterRows(Server);
    const sent = n2.receiveCrashAndRestart("n1", handoverOfMove, crash).before;
    const isConfirmed = typesIn(sent, "n1").includes("HandoverOk");
    // The source sends again what was not confirmed, and whatever is in its memory only: the rows.
    if (!isConfirmed) for (const again of [rowsOfMove, handoverOfMove]) n2.node.receive("n1", again);
    const after = isConfirmed ? "it had sent HandoverOk" : "the Handover came again";
    hasEverything(n2, `Handover came; ${crash.text}; ${after}`);
  }
}

/** n2 when it has confirmed the rows of s1. */
function afterRows(Server: Class): ServerHarness {
  const n2 = target(Server);
  n2.node.receive("n1", rowsOfMove);
  return n2;
}

/** n2 takes the shard, and must have rows and sessions of it. */
function hasEverything(n2: ServerHarness, before: string): void {
  n2.node.receive("d", takeOfMove);
  const then = `${before}. n2 was told to take s1, and then`;
  for (const [key, value] of [
    [k, "a"],
    [other, "b"],
  ] as const) {
    const answer = n2.ask("get", key);
    answered(answer, value, `${then} the answer to get ${key}, in a row that it had confirmed (invariant 7)`);
  }
  for (const { client, seq, value } of handoverOfMove.sessions) {
    const answer = n2.ask("put", k, "again", seq, client);
    answered(
      answer,
      value,
      `${then} the answer to seq ${seq} of ${client}, which was in the Handover (invariant 8)`,
    );
  }
}

export function keepsNewerRows(Server: Class): void {
  const n2 = target(Server);
  const give = (rows: Row[]) => n2.node.receive("n1", { type: "Rows", ...step, rows });
  give([row(k, 10, "new"), row(other, 10, null), row("k5", 9, "old")]);
  const late = give([row(k, 9, "old"), row(other, 9, "old"), row("k5", 10, "new")]);
  assertEqual(typesIn(late, "n1"), ["RowsOk"], "The answer to rows that come late");
  n2.receiveShard([], []);
  answered(
    n2.ask("get", k),
    "new",
    `The answer to get ${k}: version 10 holds new; version 9, which came after it, holds old (invariant 7)`,
  );
  answered(
    n2.ask("get", "k5"),
    "new",
    "The answer to get k5: version 9 holds old; version 10, which came after it, holds new (invariant 7)",
  );
  answered(
    n2.ask("get", other),
    null,
    `The answer to get ${other}: version 10 is a delete; version 9, which came after it, holds old (invariant 7)`,
  );
}

export function servesWhenTold(Server: Class): void {
  const n2 = target(Server);
  n2.node.receive("n1", { type: "Rows", ...step, rows: [row(k, 1, "a")] });
  answered(
    n2.ask("get", k),
    noDone,
    `The answer to a request for ${k} of a target that has some rows of s1 (invariant 9)`,
  );
  n2.node.receive("n1", { type: "Handover", ...step, sessions: [] });
  answered(
    n2.ask("get", k),
    noDone,
    `The answer to a request for ${k} of a target that was handed s1, and was not told to take it (invariant 9)`,
  );
  for (let round = 1; round <= 2; round++) {
    const sent = n2.node.receive("d", { type: "Take", ...step });
    assertEqual(typesIn(sent, "d"), ["TakeOk"], `What the mover gets for Take number ${round}`);
    n2.crashAndRestart();
    answered(
      n2.ask("get", k),
      "a",
      `The answer to get ${k} of a server that sent TakeOk and crashed: it owns s1 now (invariant 9)`,
    );
  }
  for (const crash of beforeTake(Server).listCrashPoints("d", takeOfMove)) {
    const n2 = beforeTake(Server);
    const isTaken = typesIn(n2.receiveCrashAndRestart("d", takeOfMove, crash).before, "d").includes("TakeOk");
    if (!isTaken) n2.node.receive("d", takeOfMove);
    const when = `Take came; ${crash.text}; ${isTaken ? "it had sent TakeOk" : "Take came again"}`;
    answered(n2.ask("get", k), "a", `${when}. Then the answer to get ${k}: it owns s1 now (invariant 9)`);
  }
}

/** n2 when it has confirmed the handover of s1. */
function beforeTake(Server: Class): ServerHarness {
  const n2 = afterRows(Server);
  n2.node.receive("n1", handoverOfMove);
  return n2;
}

export function takesEmptyShard(Server: Class): void {
  const n1 = source(Server);
  n1.begin();
  const { sessions } = n1.handover(new Map());
  const n2 = target(Server);
  assertEqual(
    typesIn(n2.node.receive("n1", { type: "Handover", ...step, sessions }), "n1"),
    ["HandoverOk"],
    "The answer to the Handover of an empty shard",
  );
  n2.node.receive("d", { type: "Take", ...step });
  answered(n2.ask("put", k, "v"), null, `The answer to a put of ${k} in the shard that came empty`);
}

export function ignoresLateRows(Server: Class): void {
  const n2 = target(Server);
  const session = { client: "c1", seq: 3, value: null };
  n2.receiveShard([row(k, 3, "a"), row(other, 2, "b"), row("k5", 2, null)], [session]);
  n2.ask("put", k, "newer", 4);
  n2.ask("delete", other, null, 5);
  const after = `n2 took s1, and did put ${k} = newer and delete ${other} (seq 4 and 5 of c1).`;
  const lateRows = {
    type: "Rows",
    ...step,
    rows: [row(k, 3, "a"), row(other, 2, "b"), row("k5", 1, "c")],
  } as const;
  const answer = n2.node.receive("n1", lateRows);
  assertEqual(
    typesIn(answer, "n1"),
    ["RowsOk"],
    `${after} The answer to late Rows: the source may wait for it`,
  );
  isUnchanged(n2, `${after} Then the first Rows came again, late`);
  const lateHandover = { type: "Handover", ...step, sessions: [session] } as const;
  const second = n2.node.receive("n1", lateHandover);
  assertEqual(
    typesIn(second, "n1"),
    ["HandoverOk"],
    `${after} The answer to a late Handover: the source may wait`,
  );
  isUnchanged(n2, `${after} Then a second Handover came, a late copy that knows c1 up to seq 3`);
}

function isUnchanged(n2: ServerHarness, what: string): void {
  answered(n2.ask("get", k, null, 20), "newer", `${what}, and the answer to get ${k} (invariant 7)`);
  answered(n2.ask("get", other, null, 21), null, `${what}, and the answer to get ${other} (invariant 7)`);
  const third = n2.ask("get", "k5", null, 22);
  answered(
    third,
    null,
    `${what}, and the answer to get k5, which had been deleted before the move (invariant 7)`,
  );
  const again = n2.ask("delete", other, null, 5);
  answered(again, "b", `${what}, and the answer when seq 5 of c1 comes again (invariant 8)`);
}
