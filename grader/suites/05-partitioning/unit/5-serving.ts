import type { Exercise } from "#protocol/05-partitioning";
import { assertThat, crashPoints } from "../../../testkit/index.ts";
import { keysIn } from "../cluster/move.ts";
import { shown } from "./keys.ts";
import { answered, clients, elsewhere, k, keys, ServerHarness, typesIn } from "./server-harness.ts";

type Class = Exercise["Server"];

/** n1 at its first start: it serves s0 and s1. */
const source = (Server: Class): ServerHarness => new ServerHarness(Server, "n1", ["s0", "s1"]);

export function serves(Server: Class): void {
  const n1 = source(Server);
  answered(n1.ask("put", k, "a"), null, `The answer to the first put of ${k}: what the key held before`);
  answered(n1.ask("put", k, "b"), "a", `The answer to put ${k} = b after put ${k} = a`);
  answered(n1.ask("get", k), "b", `The answer to get ${k} after put ${k} = b`);
  answered(n1.ask("delete", k), "b", `The answer to delete ${k}, which holds b`);
  answered(n1.ask("get", k), null, `The answer to get ${k} after it was deleted`);
  for (const key of keys) {
    answered(n1.ask("put", key, ""), null, `The answer to the first put of ${shown(key)}`);
    answered(n1.ask("get", key), "", `The answer to get ${shown(key)} after "" was put there`);
  }
  n1.refuses(elsewhere, `The answer for ${elsewhere}, in s2, of a server with s0 and s1`);
}

export function makesOnce(Server: Class): void {
  const n1 = source(Server);
  n1.ask("put", k, "a", 1);
  answered(n1.ask("put", k, "b", 2), "a", `The answer to put ${k} = b (seq 2), after put ${k} = a (seq 1)`);
  answered(
    n1.ask("put", k, "b", 2),
    "a",
    "The answer when seq 2 comes again: it is made once, so it still replaced a (invariant 8)",
  );
  n1.crashAndRestart();
  answered(
    n1.ask("put", k, "b", 2),
    "a",
    "The answer when seq 2 comes again after a crash: it is made once, so it still replaced a (invariant 8)",
  );
  n1.ask("put", k, "c", 1, "c11");
  n1.ask("put", k, "b", 2);
  answered(
    n1.ask("get", k, null, 3),
    "c",
    `The answer to get ${k}: c11 put c there after seq 2 of c1, which came again after that (invariant 8)`,
  );
  makesIdleChangesOnce(Server);
  remembersEveryClient(Server);
}

/** What changes nothing is a change all the same: when it comes again, it would undo what another client did since. */
function makesIdleChangesOnce(Server: Class): void {
  for (const op of ["put", "delete"] as const) {
    const n1 = source(Server);
    const value = op === "put" ? "a" : null;
    if (value) n1.ask("put", k, value, 1, "c11");
    const text = op === "put" ? `put ${k} = a` : `delete ${k}`;
    answered(
      n1.ask(op, k, value, 0),
      value,
      `The answer to ${text}, with seq 0, when the key holds that already`,
    );
    n1.ask("put", k, "b", 2, "c11");
    n1.ask(op, k, value, 0);
    const what = `c1 did ${text}, which was so already, and c11 put b there. Then seq 0 of c1 came again, and the answer to get ${k}`;
    answered(n1.ask("get", k, null, 3), "b", `${what} (invariant 8)`);
  }
}

/** Forty clients, c1 and c11 among them, write one key. Then the first one's request comes again. */
function remembersEveryClient(Server: Class): void {
  const n1 = source(Server);
  for (const [i, client] of [...clients].reverse().entries()) n1.ask("put", k, `${client}`, 100 - i, client);
  for (const client of ["c1", "c11", "c40"]) {
    const before = client === "c40" ? null : `c${Number(client.slice(1)) + 1}`;
    const seq = 60 + Number(client.slice(1));
    answered(
      n1.ask("put", k, client, seq, client),
      before,
      `Forty clients put something under ${k}. The answer when seq ${seq} of ${client} comes again (invariant 8)`,
    );
  }
}

export function ignoresLateCopies(Server: Class): void {
  const n1 = source(Server);
  n1.ask("put", k, "a", 1);
  n1.ask("put", k, "b", 2);
  n1.ask("put", k, "a", 1);
  answered(
    n1.ask("get", k, null, 3),
    "b",
    `The answer to get ${k}, when a copy of put ${k} = a (seq 1) came after put ${k} = b (seq 2) (invariant 8)`,
  );
}

export function keepsAcknowledged(Server: Class): void {
  const put = { type: "Request", client: "c1", seq: 2, op: "put", key: k, value: "b", version: 1 } as const;
  const before = (): ServerHarness => {
    const n1 = source(Server);
    n1.ask("put", k, "a", 1);
    return n1;
  };
  for (const crash of before().listCrashPoints("c1", put)) {
    const n1 = before();
    const isDone = typesIn(n1.receiveCrashAndRestart("c1", put, crash).before, "c1").includes("Done");
    const when = `${k} held a, and put ${k} = b came; ${crash.text}`;
    const now = n1.ask("get", k, null, 3);
    assertThat(
      now === "b" || (now === "a" && !isDone),
      isDone
        ? `n1 answered Done to put ${k} = b; ${crash.text}; after its restart ${k} holds ${now}: an acknowledged change is lost (invariant 7)`
        : `${when}; after its restart ${k} holds ${now}: a change is made, or it is not`,
    );
    const again = n1.ask("put", k, "b", 2);
    answered(again, "a", `${when}. The put came again, and the answer, what ${k} held before (invariant 8)`);
  }
}

export function survivesFirstStart(Server: Class): void {
  const inS0 = keysIn("s0", 1)[0] as string;
  for (const crash of crashPoints("n1", source(Server).node.effects)) {
    const n1 = new ServerHarness(Server, "n1", ["s0", "s1"], crash);
    n1.restart();
    for (const [key, shard] of [
      [inS0, "s0"],
      [k, "s1"],
    ] as const) {
      const answer = n1.ask("put", key, "v");
      answered(
        answer,
        null,
        `In its first start, ${crash.text}. After its restart the answer to put ${key} in ${shard}, which the configuration gave it (invariant 11)`,
      );
    }
  }
}
