import { formatMessage } from "#lib/trace";
import type { Exercise, Row } from "#protocol/05-partitioning";
import { assertThat } from "../../../testkit/index.ts";
import { moveConfig } from "../cluster/move.ts";
import { row, source, target } from "./5-target.ts";
import { shown } from "./keys.ts";
import { answered, k, keys, noDone, other, type ServerHarness, step, typesIn } from "./server-harness.ts";

type Class = Exercise["Server"];

export function ignoresOlderMoves(Server: Class): void {
  const n2 = target(Server);
  const nine = "from move 9";
  n2.receiveShard([row(k, 3, nine)], []);
  giveAway(n2, 10, "s1");
  giveAway(n2, 11, "s2"); // Of each shard it must remember the last move, not only of the last shard.
  for (const crashes of [false, true]) {
    if (crashes) n2.crashAndRestart();
    n2.receiveShard([row(k, 3, nine)], []);
    const late = "n2 gave s1 to n3 in move 10, and then got copies of all messages of move 9";
    answered(n2.ask("get", k), noDone, `${late}. The answer to get ${k} (invariant 9)`);
    assertThat(
      !n2.hasOnDisk(nine),
      `${late}. Now its disk holds the row of ${k} again, of a shard that it has dropped`,
    );
  }
  ignoresOlderWhileReceiving(n2);
  ignoresOlderAnswers(Server);
  const n1 = source(Server);
  n1.ask("put", k, "a");
  n1.begin(9);
  n1.handover(new Map());
  n1.node.receive("n2", { type: "HandoverOk", ...step });
  n1.node.receive("d", { type: "Drop", ...step });
  n1.receiveShard([row(k, 8, "home")], [], 10);
  n1.begin(9);
  n1.node.receive("d", { type: "Drop", ...step });
  n1.node.advance(3 * moveConfig.retryMs);
  answered(
    n1.ask("get", k),
    "home",
    `The answer to get ${k} of n1, which gave s1 away in move 9, got it back in move 10, and then got copies of BeginMove and Drop of move 9 (invariant 9)`,
  );
}

/** A whole move of a shard to n3, as its source sees it. */
function giveAway(server: ServerHarness, version: number, shard: string): Map<string, Row> {
  const given: Map<string, Row> = new Map();
  server.begin(version, "n3", shard);
  server.handover(given, "n3");
  server.node.receive("n3", { type: "HandoverOk", shard, version });
  server.node.receive("d", { type: "Drop", shard, version });
  return given;
}

/** n1 gave s1 to n3 in move 9, and got it back in move 10. In move 11 it goes to n2, and late answers of move 9 come. */
function ignoresOlderAnswers(Server: Class): void {
  const n1 = source(Server);
  for (const key of keys) n1.ask("put", key, "v");
  const old = [...giveAway(n1, 9, "s1").values()];
  n1.receiveShard(old, [], 10);
  n1.begin(11, "n2");
  const first = n1.firstRows();
  const late = () => {
    const rows = old.map(({ key, version }) => ({ key, version }));
    n1.node.receive("n3", { type: "RowsOk", ...step, rows });
    n1.node.receive("n3", { type: "HandoverOk", ...step });
    n1.node.receive("d", { type: "Drop", ...step });
    n1.node.advance(3 * moveConfig.retryMs);
  };
  const what =
    "n1 was sending s1 to n2 in move 11, and late copies of RowsOk, HandoverOk and Drop of move 9 came";
  late();
  assertThat(
    !typesIn(n1.everSent, "n2").includes("Handover"),
    `${what}. n2 has confirmed nothing, and n1 sent it a Handover, which says that n2 has all rows (invariant 7)`,
  );
  const given: Map<string, Row> = new Map();
  n1.confirm(first, given);
  n1.handover(given);
  late();
  const copied = n1.everSent.some(({ message }) => message.type === "Copied" && message.version === 11);
  assertThat(
    !copied,
    `${what}. n2 has sent no HandoverOk, and n1 told the mover Copied of move 11 (invariant 10)`,
  );
  n1.crashAndRestart();
  n1.handover(given);
  const missing = keys.find((key) => !given.has(key));
  assertThat(
    missing === undefined,
    `${what}. Then n1 handed over, and n2 was never given the row of ${shown(missing ?? "")} (invariant 7)`,
  );
}

/** n2 had s1 in move 9 and gave it away in move 10. In move 11 it comes back, and late copies of move 9 come between its rows. */
function ignoresOlderWhileReceiving(n2: ServerHarness): void {
  const fourth = { shard: "s1", version: 11 } as const;
  n2.node.receive("n3", { type: "Rows", ...fourth, rows: [row(k, 9, "fourth")] });
  n2.node.receive("n1", { type: "Rows", ...step, rows: [row(k, 3, "second")] });
  const sessions = [{ client: "c1", seq: 3, value: null }];
  const late = n2.node.receive("n1", { type: "Handover", ...step, sessions });
  const wrong = late.find(({ message }) => message.type === "HandoverOk" && message.version !== 9);
  const between = "Rows of move 11 came to n2, and then late copies of Rows and Handover of move 9";
  assertThat(!wrong, `${between}: it answered the late Handover with ${formatMessage(wrong?.message)}`);
  n2.node.receive("d", { type: "Take", ...step });
  answered(n2.ask("get", k), noDone, `${between}, and of Take. The answer to get ${k} (invariant 9)`);
  n2.node.receive("n3", { type: "Rows", ...fourth, rows: [row(other, 8, "fourth")] });
  const session = { client: "c11", seq: 9, value: "z" };
  n2.node.receive("n3", { type: "Handover", ...fourth, sessions: [session] });
  const end = `${between}, and then the rest of move 11`;
  n2.node.receive("d", { type: "Take", ...step });
  const early = n2.ask("get", k);
  answered(early, noDone, `${end}. The answer to get ${k} after a late Take of move 9 (invariant 9)`);
  n2.node.receive("d", { type: "Take", ...fourth });
  for (const key of [k, other]) {
    answered(n2.ask("get", key), "fourth", `${end}, with Take. The answer to get ${key} (invariant 7)`);
  }
  const again = n2.ask("put", k, "again", 9, "c11");
  answered(
    again,
    "z",
    `${end}, with Take. The answer to seq 9 of c11, from move 11's Handover (invariant 8)`,
  );
}
