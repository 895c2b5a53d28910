import { app } from "#lib/sim";
import type { Exercise, MoverMessage, ShardMap } from "#protocol/05-partitioning";
import { assertEqual, assertThat, RestartableHarness } from "../../../testkit/index.ts";
import { firstMap, moveConfig } from "../cluster/move.ts";

type Class = Exercise["Mover"];
type Sent = readonly { readonly to: string; readonly message: MoverMessage }[];

const step = { shard: "s1", version: 9 } as const;
/** The first map, and the one that the first move makes. As texts, 9 would not come before 10. */
const map8: ShardMap = { ...firstMap, version: 8 };
const map9: ShardMap = { version: 9, owners: { ...map8.owners, s1: "n2" } };
const move = { type: "Move", shard: "s1", to: "n2" } as const;

class MoverHarness extends RestartableHarness<MoverMessage> {
  constructor(Mover: Class) {
    super(() => new Mover({ map: map8, retryMs: moveConfig.retryMs }), {
      self: "d",
      peers: ["n1", "n2", "n3", "c1"],
    });
  }

  /** What it has sent to a peer since the last look. */
  look(peer: string): MoverMessage[] {
    const found = this.node.sent.filter((it) => it.to === peer).map((it) => it.message);
    this.node.clearSent();
    return found;
  }

  /** What it sends to a peer, while time passes. */
  later(peer: string, ms = 3 * moveConfig.retryMs): string[] {
    return typesIn(this.node.advance(ms), peer);
  }

  map(): ShardMap {
    const reply = this.node.receive("c1", { type: "GetMap" }).find((it) => it.to === "c1")?.message;
    assertThat(
      reply?.type === "MapReply",
      `d answered GetMap with ${reply ? reply.type : "nothing"}, and not with MapReply`,
    );
    return reply.map;
  }
}

const copied = { type: "Copied", ...step } as const;

/** The mover when it has sent BeginMove. */
function beginning(Mover: Class): MoverHarness {
  const d = new MoverHarness(Mover);
  d.node.receive(app, move);
  return d;
}

function typesIn(sent: Sent, peer: string): string[] {
  return sent.filter((it) => it.to === peer).map((it) => it.message.type);
}

export function begins(Mover: Class): void {
  const d = new MoverHarness(Mover);
  assertEqual(d.map(), map8, "The map before any move");
  d.node.receive(app, { type: "Move", shard: "s2", to: "n2" });
  assertEqual(
    d.look(app),
    [{ type: "Moved", shard: "s2", to: "n2" }],
    "What the operator gets who wants s2 on n2, where it is",
  );
  const sent = d.node.receive(app, move).filter(({ message }) => message.type === "BeginMove");
  assertEqual(
    sent.map((it) => it.message),
    [{ type: "BeginMove", ...step, to: "n2" }],
    "The BeginMoves that the mover sends when s1 is to go to n2",
  );
  assertEqual(sent[0]?.to, "n1", "To whom BeginMove goes when n1 owns s1");
  d.node.receive(app, { type: "Move", shard: "s3", to: "n1" });
  d.node.receive(app, { type: "Move", shard: "s2", to: "n2" });
  d.node.advance(3 * moveConfig.retryMs);
  const begun = d.node.sent.filter(({ message }) => message.type === "BeginMove" && message.shard === "s3");
  assertEqual(begun.length, 0, "The number of BeginMoves for s3 while s1 is moving: one move at a time");
}

export function goesOn(Mover: Class): void {
  for (const crashes of [false, true]) {
    const d = new MoverHarness(Mover);
    const when = crashes ? "d crashed, and n1 had not answered" : "n1 had not answered";
    d.node.receive(app, move);
    if (crashes) {
      d.crashAndRestart();
    }
    for (const clockErrorMs of [0, -3_600_000]) {
      d.node.clockErrorMs = clockErrorMs; // A timer runs all the same.
      d.node.advance(60_000);
      d.node.clearSent();
      const clock = clockErrorMs === 0 ? "" : ", and the clock of d was set back by an hour";
      assertThat(
        d.later("n1").includes("BeginMove"),
        `${when} for a minute${clock}; no BeginMove went to n1 within ${3 * moveConfig.retryMs} ms after that: the move has stopped forever (invariant 11)`,
      );
    }
  }
  for (const crash of new MoverHarness(Mover).listCrashPoints(app, move)) {
    const d = new MoverHarness(Mover);
    d.receiveCrashAndRestart(app, move, crash);
    d.node.receive(app, move);
    const sent = d.node.advance(3 * moveConfig.retryMs).filter(({ message }) => message.type === "BeginMove");
    assertThat(
      sent.length > 0,
      `Move came; ${crash.text}; the operator asked again, and no BeginMove went out (invariant 11)`,
    );
  }
}

export function sendsAgain(Mover: Class): void {
  for (const crashes of [false, true]) {
    const d = new MoverHarness(Mover);
    d.node.receive(app, move);
    d.node.receive("n1", { type: "Copied", ...step });
    if (crashes) {
      d.crashAndRestart();
    }
    // Drop may go at once, or when the target serves.
    for (const [peer, type] of [
      ["n2", "Take"],
      ["n1", "Drop"],
    ] as const) {
      d.node.clearSent();
      assertThat(
        d.later(peer).includes(type),
        `${crashes ? "d crashed after Copied" : "Copied came"}, and ${peer} had not answered; no ${type} went to ${peer} within ${3 * moveConfig.retryMs} ms (invariant 11)`,
      );
      if (type === "Take") d.node.receive("n2", { type: "TakeOk", ...step });
    }
  }
}

export function waitsForCopied(Mover: Class): void {
  const d = new MoverHarness(Mover);
  d.node.receive(app, move);
  d.node.advance(3 * moveConfig.retryMs);
  const { version, owners } = d.map();
  assertThat(
    version === 8 && owners.s1 === "n1",
    `n1 was told to send s1 to n2, and no Copied has come; the map has version ${version} already, with s1 on ${owners.s1}: it must name a server that has the shard safe (invariant 10)`,
  );
  const early = d.node.sent.find(({ message }) => message.type === "Take" || message.type === "Drop");
  assertThat(!early, `No Copied has come, and d sent ${early?.message.type} to ${early?.to} (invariant 10)`);
  d.node.receive("n1", { type: "Copied", ...step });
  assertEqual(d.map(), map9, "The map after Copied");
}

export function flipsForGood(Mover: Class): void {
  for (const crash of beginning(Mover).listCrashPoints("n1", copied)) {
    const d = beginning(Mover);
    const { before, after } = d.receiveCrashAndRestart("n1", copied, crash);
    const sent = [...before, ...after];
    const told = sent.find(({ message }) => message.type === "Take" || message.type === "Drop");
    const when = `Copied came; ${crash.text}`;
    const map = d.map();
    const { version } = map;
    assertThat(
      version === 9 || (version === 8 && !told),
      `${when}; after its restart its map has version ${version}, and not 9, and d has sent ${told?.message.type} to ${told?.to} (invariant 6)`,
    );
    assertEqual(map, version === 9 ? map9 : map8, `${when}. After its restart, the map (invariant 6)`);
    d.node.receive("n1", copied);
    assertEqual(d.map(), map9, `${when}. Copied came again, and then the map (invariant 6)`);
    d.node.clearSent();
    assertThat(
      d.later("n2").includes("Take"),
      `${when}. Copied came again, and no Take went to n2 (invariant 11)`,
    );
  }
}

export function ends(Mover: Class): void {
  for (const order of [
    ["TakeOk", "DropOk"],
    ["DropOk", "TakeOk"],
  ] as const) {
    const d = new MoverHarness(Mover);
    d.node.receive(app, move);
    const asked = d.node.receive("n1", { type: "Copied", ...step }).map(({ message }) => message.type);
    if (order[0] === "DropOk" && !asked.includes("Drop")) continue; // It waits for TakeOk first.
    d.node.clearSent();
    d.node.receive(app, move);
    assertEqual(
      d.look(app),
      [],
      "What the operator gets who asks again when the map has changed, and neither TakeOk nor DropOk has come",
    );
    for (const [i, type] of order.entries()) {
      d.node.receive(type === "TakeOk" ? "n2" : "n1", { type, ...step });
      const told = d.look(app);
      const expected = i === 0 ? [] : [{ type: "Moved", shard: "s1", to: "n2" }];
      assertEqual(told, expected, `What the operator gets after ${order.slice(0, i + 1).join(" and ")}`);
    }
    const rest = d.node.advance(5 * moveConfig.retryMs).map(({ message }) => message.type);
    assertEqual(rest, [], "What the mover sends after the move is over");
    const next = d.node.receive(app, { type: "Move", shard: "s1", to: "n1" });
    assertEqual(
      next,
      [{ to: "n2", message: { type: "BeginMove", shard: "s1", version: 10, to: "n1" } }],
      "What the mover sends for the next move of s1, from n2 back to n1",
    );
  }
  endsAfterCrash(Mover);
}

/** A crash at the last answer may make the mover ask again, and the operator too: but once the answers come, the move is over. */
function endsAfterCrash(Mover: Class): void {
  const dropOk = { type: "DropOk", ...step } as const;
  const beforeEnd = (): MoverHarness => {
    const d = beginning(Mover);
    d.node.receive("n1", copied);
    d.node.receive("n2", { type: "TakeOk", ...step });
    return d;
  };
  for (const crash of beforeEnd().listCrashPoints("n1", dropOk)) {
    const d = beforeEnd();
    d.receiveCrashAndRestart("n1", dropOk, crash);
    for (const type of ["Take", "Drop"] as const) {
      const peer = type === "Take" ? "n2" : "n1";
      if (d.later(peer).includes(type)) d.node.receive(peer, { type: `${type}Ok`, ...step });
    }
    d.node.receive(app, move);
    assertThat(
      d.look(app).some(({ type }) => type === "Moved"),
      `DropOk came, the last answer of the move; ${crash.text}. Whatever d sent after its restart was answered, the operator asked again, and was not told Moved (invariant 11)`,
    );
  }
}

export function ignoresOtherMoves(Mover: Class): void {
  const d = new MoverHarness(Mover);
  d.node.receive(app, move);
  for (const type of ["Copied", "TakeOk", "DropOk"] as const) {
    d.node.receive(type === "TakeOk" ? "n2" : "n1", { type, shard: "s1", version: 8 });
  }
  assertEqual(
    d.map(),
    map8,
    "The map after a Copied of another move, with version 8, when this one will make version 9 (invariant 10)",
  );
  for (const type of ["TakeOk", "DropOk"] as const) ignoresLateAnswers(Mover, type);
}

/** Move 9 took s1 from n1 to n2, and move 10 takes it on to n3. All answers of move 9 come again, and one of move 10. */
function ignoresLateAnswers(Mover: Class, only: "TakeOk" | "DropOk"): void {
  const d = beginning(Mover);
  const answerAll = () => {
    d.node.receive("n1", copied);
    d.node.receive("n2", { type: "TakeOk", ...step });
    d.node.receive("n1", { type: "DropOk", ...step });
  };
  answerAll();
  d.node.receive(app, { type: "Move", shard: "s1", to: "n3" });
  d.node.clearSent();
  d.node.receive("n1", copied);
  assertEqual(
    d.map(),
    map9,
    "The map after a late Copied of move 9, while move 10 is going on (invariant 10)",
  );
  d.node.receive("n2", { type: "Copied", shard: "s1", version: 10 });
  assertEqual(d.map().version, 10, "The version of the map after Copied of move 10");
  answerAll();
  d.node.receive(only === "TakeOk" ? "n3" : "n2", { type: only, shard: "s1", version: 10 });
  assertEqual(
    d.look(app),
    [],
    `What the operator gets when all answers of move 9 have come again, late, and of move 10 only ${only}`,
  );
}
