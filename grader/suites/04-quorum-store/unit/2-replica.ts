import { formatValue } from "#lib/trace";
import type { Exercise } from "#protocol/04-quorum-store";
import { assertThat } from "../../../testkit/index.ts";
import {
  isBelow,
  isEqual,
  keys,
  plain,
  ReplicaHarness,
  replyText,
  row,
  rowText,
  versionText,
} from "./replica-harness.ts";

type Class = Exercise["Replica"];

const [old, late] = [row("x", 3, "n2", "old"), row("x", 4, "n1", "new")];

export function answersFetch(Replica: Class): void {
  const n1 = new ReplicaHarness(Replica, plain);
  assertThat(
    n1.fetch("x") === null,
    `n1 has nothing of x, and it answered Fetch with ${rowText(n1.fetch("x"))}`,
  );
  n1.store(old);
  const got = n1.fetch("x");
  assertThat(
    isEqual(got?.version, old.version) && got?.value === "old",
    `n1 was sent Store x = old ${versionText(old.version)}, and it answers Fetch with ${rowText(got)}`,
  );
  const strange = Object.keys(got ?? {}).find((name) => !(name in old));
  assertThat(
    strange === undefined,
    `n1 was sent Store x = old, and the row in its FetchReply has a "${strange}": a row is key, version and value`,
  );
  const other = new ReplicaHarness(Replica, plain);
  for (const [i, key] of keys.entries()) {
    const before = other.fetch(key);
    assertThat(
      before === null,
      `n1 has rows of ${keys.slice(0, i).join(", ")}, and nothing of ${JSON.stringify(key)}. It answered Fetch for ${JSON.stringify(key)} with row = ${formatValue(before)}: any text is a key`,
    );
    other.store(row(key, i + 1, "n2", `of ${key}`));
  }
  for (const key of keys) {
    const got = other.fetch(key);
    assertThat(
      got?.value === `of ${key}` && got.key === key,
      `n1 was sent a Store for each of ${keys.map((it) => JSON.stringify(it)).join(", ")}, and it answers Fetch for ${JSON.stringify(key)} with ${rowText(got)}: any text is a key`,
    );
  }
}

export function keepsTheNewer(Replica: Class): void {
  const tie = row("x", 4, "n3", "tie");
  for (const rows of [
    [old, late],
    [late, old],
    [late, tie],
    [tie, late],
    [row("x", 9, "n3", "nine"), row("x", 10, "n1", "ten")],
    [row("x", 10, "n1", "ten"), row("x", 9, "n3", "nine")],
    [row("x", 5, "n1", null), late],
    [late, late],
  ]) {
    const n1 = new ReplicaHarness(Replica, plain);
    for (const it of rows) n1.store(it);
    const best = rows.reduce((a, b) => (isBelow(a.version, b.version) ? b : a));
    const got = n1.fetch("x");
    assertThat(
      isEqual(got?.version, best.version) && got?.value === best.value,
      `Store came to n1 with ${rows.map(rowText).join(", then ")}: it should keep ${rowText(best)}, and it has ${rowText(got)} (invariant 6)`,
    );
    for (const it of rows) {
      const confirmed = n1
        .sent("StoreReply", "n2")
        .filter(({ message }) => isEqual(message.version, it.version));
      assertThat(
        confirmed.length > 0,
        `Store came to n1 with ${rows.map(rowText).join(", then ")}, and StoreReply ${versionText(it.version)} did not go to n2, which had sent the Store: a replica with a newer row confirms the older one too (invariant 8)`,
      );
      const count = rows.filter(({ version }) => isEqual(version, it.version)).length;
      assertThat(
        confirmed.length >= count,
        `n2 sent n1 Store with ${rowText(it)} twice, since the first confirmation may be lost, and n1 sent StoreReply once: every Store is answered (invariant 8)`,
      );
    }
  }
}

export function confirmsWhatIsSafe(Replica: Class): void {
  const message = { type: "Store", ...late } as const;
  const probe = new ReplicaHarness(Replica, plain);
  probe.store(old);
  for (const crash of probe.listCrashPoints("n2", message)) {
    const n1 = new ReplicaHarness(Replica, plain);
    n1.store(old);
    const sent = n1.receiveCrashAndRestart("n2", message, crash).before;
    const heard = sent.some((it) => it.message.type === "StoreReply");
    const got = n1.fetch("x");
    const what = `n1 had ${rowText(old)}. Store came with ${rowText(late)}; ${crash.text}; after its restart it has ${rowText(got)}`;
    assertThat(
      !heard || isEqual(got?.version, late.version),
      `${what}, and it had sent StoreReply (invariant 2)`,
    );
    assertThat(
      got !== null && !isBelow(got.version, old.version),
      `${what}: what it had confirmed before is gone (invariant 2)`,
    );
    assertThat(
      got.value === (isEqual(got.version, late.version) ? "new" : "old"),
      `${what}: a value and a version that do not belong together (invariant 5)`,
    );
  }
  const n1 = new ReplicaHarness(Replica, plain);
  n1.store(late);
  n1.fetch("x");
  n1.crashAndRestart();
  const got = n1.fetch("x");
  assertThat(
    isEqual(got?.version, late.version) && got?.value === "new",
    `n1 answered StoreReply and FetchReply with ${rowText(late)}; it crashed; after its restart it has ${rowText(got)} (invariant 2)`,
  );
}

export function ownCopyIsSafe(Replica: Class): void {
  for (let crashes = 1, i = 0; i < crashes; i++) {
    const probe = atLastReply(Replica);
    const all = probe.harness.listCrashPoints("n2", probe.reply);
    crashes = all.length;
    const { harness, reply, id } = atLastReply(Replica);
    const crash = all[i];
    if (!crash) return;
    harness.receiveCrashAndRestart("n2", reply, crash);
    if (harness.written(id)?.outcome !== "ok") continue;
    const got = harness.fetch("x");
    assertThat(
      got?.value === "a",
      `W = 2, and only n2 had sent StoreReply, so n1 counted its own copy and told its application that put x = a is ok; ${crash.text}; after its restart n1 has ${rowText(got)} (invariants 2 and 3)`,
    );
  }
}

/** A put that waits for one StoreReply, which is that of n2. */
function atLastReply(Replica: Class) {
  const harness = new ReplicaHarness(Replica, plain);
  const id = harness.ask("put", "x", "a");
  for (let i = 0; i < 10 && harness.sent("Store", "n2").length === 0; i++) {
    for (const { to, message } of harness.sent("Fetch", "n2"))
      harness.receive(to, { type: "FetchReply", op: message.op, key: "x", row: null });
    harness.advance(plain.retryMs / 2);
  }
  const store = harness.sent("Store", "n2")[0]?.message;
  assertThat(
    store !== undefined,
    "n2 answered the Fetch of put x = a, so R = 2 is reached, and no Store came to n2",
  );
  assertThat(
    harness.written(id) === undefined,
    `Only n1 has x = a, but n1 gave ${replyText(harness.written(id))} (invariant 3)`,
  );
  return { harness, id, reply: { type: "StoreReply", key: "x", version: store.version } as const };
}
