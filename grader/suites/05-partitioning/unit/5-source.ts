import type { Exercise, Row } from "#protocol/05-partitioning";
import { assertEqual, assertThat } from "../../../testkit/index.ts";
import { keysIn, moveConfig } from "../cluster/move.ts";
import { shown } from "./keys.ts";
import {
  answered,
  clients,
  isDone,
  k,
  keys,
  other,
  rowsIn,
  ServerHarness,
  step,
  typesIn,
} from "./server-harness.ts";

type Class = Exercise["Server"];

/** n1 at its first start: it serves s0 and s1. */
const source = (Server: Class): ServerHarness => new ServerHarness(Server, "n1", ["s0", "s1"]);

/** A source that has just handed s1 over to n2. */
function handedOver(Server: Class): { n1: ServerHarness; sessions: string } {
  const n1 = source(Server);
  for (const key of keys) n1.ask("put", key, `value of ${key}`);
  n1.ask("put", other, "another value", 7, "c11");
  n1.ask("delete", deleted);
  n1.begin();
  return { n1, sessions: n1.handoverText() };
}

export function sendsEveryRow(Server: Class): void {
  const n1 = source(Server);
  for (const key of keys) n1.ask("put", key, `value of ${key}`);
  n1.begin();
  const again = rowsIn(n1.begin(), "n2");
  assertThat(
    again.length === 0,
    `BeginMove came again while n1 was sending s1, and n1 sent ${again.length} messages with rows at once: when a move has begun, nothing happens`,
  );
  const rows: Map<string, Row> = new Map();
  n1.handover(rows);
  const large = rowsIn(n1.everSent, "n2").find((message) => message.rows.length > moveConfig.rowsPerMessage);
  assertThat(
    !large,
    `n1 sent ${large?.rows.length} rows in one message: at most rowsPerMessage, ${moveConfig.rowsPerMessage}`,
  );
  for (const key of keys) {
    assertEqual(
      rows.get(key)?.value,
      `value of ${key}`,
      `What the target was given for ${shown(key)} before the Handover (invariant 7)`,
    );
  }
}

export function sendsChanges(Server: Class): void {
  for (const op of ["put", "delete"] as const) {
    const n1 = source(Server);
    for (const key of keys) n1.ask("put", key, "old");
    const rows: Map<string, Row> = new Map();
    n1.begin();
    // The copy has passed some keys already, and not yet the others.
    n1.confirm(n1.firstRows(), rows);
    // A client for each key, since a client has one request open at a time, and may have to wait for its answer.
    for (const [i, key] of keys.entries()) n1.ask(op, key, op === "put" ? "new" : null, 1, clients[i + 1]);
    n1.handover(rows);
    for (const [i, key] of keys.entries()) {
      if (!n1.hasAcknowledged(clients[i + 1] as string, 1)) continue;
      const got = rows.get(key)?.value;
      assertThat(
        got === (op === "put" ? "new" : null),
        `During the move n1 acknowledged ${op} ${shown(key)}${op === "put" ? " = new" : ""}, and the newest row of ${shown(key)} that n2 was given holds ${got ?? "nothing"}: the change stayed on the side of the source (invariant 7)`,
      );
    }
  }
}

export function endsUnderWrites(Server: Class): void {
  const n1 = source(Server);
  for (const key of keys) n1.ask("put", key, "old");
  n1.begin();
  const lost = n1.firstRows().rows[0]?.key ?? "";
  n1.clearSent();
  // Whatever was sent so far is lost, and the next writes come before retryMs is over.
  for (let i = 0; i < 12; i++) {
    n1.node.advance(moveConfig.retryMs / 2);
    n1.ask("put", "k5", `${i}`, 50 + i, clients[i]);
  }
  const again = rowsIn(n1.node.sent, "n2").some((message) => message.rows.some((row) => row.key === lost));
  assertThat(
    again,
    `The network lost the row of ${shown(lost)}, a client wrote k5 every ${moveConfig.retryMs / 2} ms, and n1 did not send that row again in ${6 * moveConfig.retryMs} ms (invariant 11)`,
  );
  for (let round = 0; round < 300; round++) {
    const sent = n1.node.sent.filter(({ to }) => to === "n2");
    if (sent.some(({ message }) => message.type === "Handover")) return;
    n1.clearSent();
    n1.ask("put", keys[round % 4] as string, `${round}`, 100 + round, clients[round % clients.length]);
    for (const message of rowsIn(sent, "n2")) n1.confirm(message, new Map());
    if (n1.node.sent.length === 0) n1.node.advance(moveConfig.retryMs + 1);
  }
  assertThat(
    false,
    "Clients went on writing while s1 was sent. n2 confirmed 300 times what it was sent, and no Handover came: the last rows need a moment without writes (invariant 11)",
  );
}

export function waitsForRows(Server: Class): void {
  const n1 = source(Server);
  for (const key of keys) n1.ask("put", key, "v");
  n1.begin();
  const first = n1.firstRows();
  const missing = shown(first.rows[0]?.key ?? "");
  for (const message of rowsIn(n1.node.sent, "n2")) if (message !== first) n1.confirm(message, new Map());
  const times = [
    { silentMs: 0, clockErrorMs: 0, text: "" },
    { silentMs: 60_000, clockErrorMs: 0, text: " n2 was silent for a minute." },
    { silentMs: 0, clockErrorMs: -3_600_000, text: " The clock of n1 was set back by an hour." },
  ];
  for (const { silentMs, clockErrorMs, text } of times) {
    n1.node.clockErrorMs = clockErrorMs; // A timer runs all the same.
    n1.node.advance(silentMs);
    n1.node.clearSent();
    n1.node.advance(6 * moveConfig.retryMs);
    assertThat(
      !typesIn(n1.node.sent, "n2").includes("Handover"),
      `n2 has not confirmed the row of ${missing}, and n1 sent a Handover, which says that n2 has all rows (invariant 7)`,
    );
    const again = rowsIn(n1.node.sent, "n2").flatMap((message) => message.rows.map((row) => row.key));
    assertThat(
      again.includes(first.rows[0]?.key ?? ""),
      `n2 has not confirmed the row of ${missing}.${text} n1 should send the row again, and within ${6 * moveConfig.retryMs} ms it did not (invariant 11)`,
    );
  }
  waitsForNewestRow(Server);
}

/** k has version 9 when the move begins, and is changed then. n2 confirms version 9, late, and the network loses version 10. */
function waitsForNewestRow(Server: Class): void {
  const n1 = source(Server);
  for (const key of keys) for (let i = 1; i <= 9; i++) n1.ask("put", key, `${i}`);
  n1.begin();
  n1.firstRows();
  const old = rowsIn(n1.node.sent, "n2");
  n1.ask("put", k, "new", 1, "c11");
  n1.clearSent();
  for (const message of old) n1.confirm(message, new Map());
  for (const { message } of n1.node.advance(6 * moveConfig.retryMs)) {
    if (message.type !== "Rows" || message.rows.some((row) => row.key === k)) continue;
    n1.confirm(message, new Map());
  }
  assertThat(
    !n1.hasAcknowledged("c11", 1) || !typesIn(n1.everSent, "n2").includes("Handover"),
    `n1 acknowledged put ${k} = new, the 10th change of ${k}; n2 has confirmed the 9th only, and n1 sent a Handover, which says that n2 has all rows (invariant 7)`,
  );
}

export function handsSessionsOver(Server: Class): void {
  const n1 = source(Server);
  n1.ask("put", k, "a", 1);
  n1.ask("put", k, "b", 2);
  n1.ask("put", other, "c", 7, "c11");
  n1.begin();
  const { sessions } = n1.handover(new Map());
  for (const [client, seq, value] of [
    ["c1", 2, "a"],
    ["c11", 7, null],
  ] as const) {
    const found = sessions.find((session) => session.client === client);
    assertEqual(
      found,
      { client, seq, value },
      `The session of ${client} in the Handover: without it the target would make the change again if it comes again (invariant 8)`,
    );
  }
}

export function stopsServing(Server: Class): void {
  for (const crashes of [false, true]) {
    const { n1 } = handedOver(Server);
    if (crashes) n1.crashAndRestart();
    for (const op of ["get", "put", "delete"] as const) {
      const answer = n1.ask(op, k, op === "put" ? "late" : null);
      assertThat(
        !isDone(answer),
        `n1 handed s1 over to n2${crashes ? ", crashed and restarted" : ""}, and then answered a ${op} of ${k}: two servers may serve s1 now (invariant 9)`,
      );
    }
    const kept = n1.ask("put", keysIn("s0", 1)[0] as string, "v");
    answered(kept, null, "The answer to a put in s0, which n1 has kept");
  }
}

export function remembers(Server: Class): void {
  const { n1, sessions } = handedOver(Server);
  n1.clearSent();
  n1.node.advance(3 * moveConfig.retryMs);
  assertThat(
    typesIn(n1.node.sent, "n2").includes("Handover"),
    `n1 had no HandoverOk, and did not send the Handover again within ${3 * moveConfig.retryMs} ms (invariant 11)`,
  );
  for (const when of ["before", "after"]) {
    if (when === "after") n1.node.receive("n2", { type: "HandoverOk", ...step });
    n1.crashAndRestart();
    n1.clearSent();
    n1.node.advance(moveConfig.retryMs + 1);
    const before = `n1 handed s1 over to n2, crashed ${when} n2 answered and before Drop, and restarted`;
    assertThat(
      n1.node.sent.some((it) => it.to === "n2"),
      `${before}; then it sent n2 nothing: it has forgotten the shard before it was told to, or does not go on after a crash (invariant 7)`,
    );
    const again = n1.handoverText();
    assertThat(
      again === sessions,
      `${before}; the sessions in its Handover were ${sessions}, and now they are ${again}: the source has forgotten the shard before it was told to (invariant 7)`,
    );
  }
}

export function reportsCopied(Server: Class): void {
  const { n1 } = handedOver(Server);
  n1.node.advance(3 * moveConfig.retryMs);
  assertThat(
    !typesIn(n1.everSent, "d").includes("Copied"),
    "n1 sent Copied to the mover, and n2 has not sent a HandoverOk (invariant 10)",
  );
  const sent = n1.node.receive("n2", { type: "HandoverOk", ...step }).filter((it) => it.to === "d");
  assertEqual(
    sent.map((it) => it.message),
    [{ type: "Copied", ...step }],
    "What the mover gets when HandoverOk comes",
  );
}

export function forgets(Server: Class): void {
  const { n1 } = handedOver(Server);
  n1.node.receive("n2", { type: "HandoverOk", ...step });
  for (let round = 1; round <= 2; round++) {
    const sent = n1.node.receive("d", dropOfMove);
    assertEqual(typesIn(sent, "d"), ["DropOk"], `What the mover gets for Drop number ${round}`);
    hasForgotten(n1, "n1 was told to drop s1, and sent DropOk");
    n1.crashAndRestart();
  }
  n1.refuses(k, `The answer to a request for ${k} of a server that has dropped s1 and crashed (invariant 9)`);
  for (const crash of beforeDrop(Server).listCrashPoints("d", dropOfMove)) {
    const cut = beforeDrop(Server);
    const isDropped = typesIn(cut.receiveCrashAndRestart("d", dropOfMove, crash).before, "d").includes(
      "DropOk",
    );
    if (!isDropped) cut.node.receive("d", dropOfMove);
    hasForgotten(
      cut,
      `Drop came; ${crash.text}; ${isDropped ? "it had sent DropOk" : "Drop came again, and n1 sent DropOk"}`,
    );
  }
}

const dropOfMove = { type: "Drop", ...step } as const;

/** A source with two rows and two sessions that n2 has safe. */
function beforeDrop(Server: Class): ServerHarness {
  const n1 = source(Server);
  n1.ask("put", k, `value of ${k}`);
  n1.ask("put", other, "another value", 7, "c11");
  n1.ask("delete", deleted);
  n1.begin();
  n1.handover(new Map());
  n1.node.receive("n2", { type: "HandoverOk", ...step });
  return n1;
}

function hasForgotten(n1: ServerHarness, what: string): void {
  assertThat(
    !n1.hasOnDisk("c11"),
    `${what}. The disk of n1 still holds the name c11, of a session of s1: rows and sessions go, so that a shard that comes back finds none that are old`,
  );
  for (const value of [`value of ${k}`, "another value"]) {
    assertThat(!n1.hasOnDisk(value), `${what}. The disk of n1 still holds "${value}", of a row of s1`);
  }
  assertThat(
    !n1.hasOnDisk(deleted),
    `${what}. The disk of n1 still holds ${deleted}, a key that had been deleted`,
  );
}

const deleted = "k9";
