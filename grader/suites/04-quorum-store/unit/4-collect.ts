import type { Exercise, ReplicaConfig, Row, Version } from "#protocol/04-quorum-store";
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

const { retryMs, timeoutMs } = plain;

/** n3 has confirmed an older tombstone of x, and missed the newer one, which came later or is open at the same time. */
export function eachTombstoneAlone(Replica: Class, config: ReplicaConfig): void {
  const n1 = new ReplicaHarness(Replica, config);
  n1.ask("delete", "x");
  n1.run(["n2", "n3"], 2 * timeoutMs);
  n1.ask("put", "x", "b");
  n1.run(["n2", "n3"], 2 * timeoutMs);
  const id = n1.ask("delete", "x");
  n1.run(["n2"], 3 * retryMs);
  const version = n1.written(id)?.version;
  assertThat(
    version !== undefined && version !== null,
    `n1 and n2 answer delete x, but n1 gave ${replyText(n1.written(id))}`,
  );
  isCollectedLast(n1, version, "x was deleted, put and deleted again", []);

  const both = new ReplicaHarness(Replica, config);
  for (let i = 0; i < 2; i++) both.ask("delete", "x");
  for (let ms = 0; ms < 3 * retryMs; ms += 10) {
    both.answer([], 1, ["n2", "n3"]);
    both.advance(10);
  }
  const versions = both.sent("Store").map(({ message }) => message.version);
  const newer = versions.reduce((a, b) => (isBelow(a, b) ? b : a), { counter: 0, node: "" });
  const older = versions.find((it) => !isEqual(it, newer));
  assertThat(
    older !== undefined,
    "Two deletes of x were open at n1, R replicas answered, and n1 did not send two tombstones",
  );
  isCollectedLast(both, newer, "Two deletes of x were open at n1 at the same time", [
    ["n2", newer],
    ["n3", older],
    ["n2", newer],
    ["n2", older],
  ]);
}

/** These confirmations come, and none is n3's of this version. Then that comes. */
function isCollectedLast(
  n1: ReplicaHarness,
  version: Version,
  what: string,
  confirmed: readonly (readonly [string, Version])[],
): void {
  const collected = () => n1.sent("Collect", "n3").map(({ message }) => versionText(message.version));
  for (const [from, it] of confirmed) n1.receive(from, { type: "StoreReply", key: "x", version: it });
  assertThat(
    !collected().includes(versionText(version)),
    `${what}. n3 has confirmed the older tombstone and not the newer one, ${versionText(version)}: it may have a value that was put between them. n1 sent Collect for ${versionText(version)} (invariant 10)`,
  );
  n1.receive("n3", { type: "StoreReply", key: "x", version });
  assertThat(
    collected().includes(versionText(version)),
    `${what}. Every replica has confirmed the newer tombstone, ${versionText(version)}: n3 should be sent Collect for it, and it was sent Collect for ${collected().join(" and ") || "none"}`,
  );
}

/** Many deletes are open at n1, and n3 comes back before their time is over. */
export function eachDeleteGoesOn(Replica: Class, config: ReplicaConfig): void {
  const n1 = new ReplicaHarness(Replica, config);
  for (const key of keys) {
    n1.ask("delete", key);
    n1.run(["n2"], 10);
  }
  n1.run(["n2"], 3 * retryMs - 10 * keys.length);
  n1.run(["n2", "n3"], timeoutMs - 3 * retryMs - 10);
  for (const key of keys) {
    const isSent = n1.sent("Collect", "n3").some(({ message }) => message.key === key);
    assertThat(
      isSent,
      `Deletes of ${keys.map((it) => JSON.stringify(it)).join(", ")} were open at n1 at the same time, and n3 was silent for ${3 * retryMs} ms. Then it answered, before timeoutMs was over: it has ${rowText(n1.peers.get("n3")?.get(key))} of ${JSON.stringify(key)}, and should have been sent Collect for it`,
    );
  }
}

/** n11 confirms, and n1 does not. */
export function countsNodesByName(Replica: Class, config: ReplicaConfig): void {
  const n2 = new ReplicaHarness(Replica, { ...config, replicas: ["n1", "n11", "n2"] }, "n2");
  n2.ask("delete", "x");
  n2.run(["n11"], timeoutMs);
  assertThat(
    n2.sent("Collect").length === 0,
    "The replicas are n1, n11 and n2. n2 and n11 have confirmed the tombstone of x, and n1 has not: it may still have the value. n2 sent Collect (invariant 10)",
  );
}

/** The second tombstone of a key is collected within the grace of the first. */
export function eachGraceItsOwn(Replica: Class, config: ReplicaConfig): void {
  const graceMs = config.graceMs ?? 0;
  const n1 = new ReplicaHarness(Replica, config);
  const [first, second] = [row("x", 5, "n2", null), row("x", 7, "n2", null)] as const;
  const collect = (it: Row) => {
    n1.store(it);
    n1.receive("n2", { type: "Collect", key: it.key, version: it.version });
  };
  collect(first);
  n1.advance(graceMs / 2);
  collect(second);
  n1.advance(graceMs - 1);
  const got = n1.fetch("x");
  const what = `Collect came for the tombstone ${versionText(first.version)} of x, and ${graceMs / 2} ms later for a newer one, ${versionText(second.version)}`;
  assertThat(
    isEqual(got?.version, second.version),
    `${what}. ${graceMs - 1} ms after that n1 should still have the newer one, since graceMs is ${graceMs}, and it has ${rowText(got)} (invariant 10)`,
  );
  n1.advance(2);
  assertThat(
    n1.fetch("x") === null,
    `${what}. ${graceMs + 1} ms after that nothing of x should be left at n1, and it has ${rowText(n1.fetch("x"))}`,
  );
}

/** No time is a time, too. */
export function noGraceIsShort(Replica: Class, config: ReplicaConfig): void {
  const n1 = new ReplicaHarness(Replica, { ...config, graceMs: 0 });
  n1.ask("delete", "x");
  n1.run(["n2", "n3"], timeoutMs);
  assertThat(
    n1.sent("Collect", "n3").length > 0 && n1.fetch("x") === null,
    `graceMs is 0, and every replica has confirmed the tombstone of x: it should go at once, and n1 has ${rowText(n1.fetch("x"))}. Only null means that tombstones are kept forever`,
  );
}
