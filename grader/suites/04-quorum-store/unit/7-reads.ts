import type { Exercise, ReplicaConfig } from "#protocol/04-quorum-store";
import { assertThat } from "../../../testkit/index.ts";
import { plain, ReplicaHarness, replyText, row, rowText } from "./replica-harness.ts";

type Class = Exercise["Replica"];

const { retryMs } = plain;
const peers = ["n2", "n3", "n4", "n5"];
const [old, late, later] = [row("x", 4, "n1", "old"), row("x", 5, "n2", "new"), row("x", 5, "n3", "newer")];

/** Two gets are open at n1, and each has found the newer row at n2 alone. */
export function eachWritesBack(Replica: Class, config: ReplicaConfig): void {
  for (const readRepair of [false, true]) {
    const n1 = new ReplicaHarness(Replica, { ...config, readRepair });
    n1.store(old);
    for (const node of peers) n1.peers.get(node)?.set("x", node === "n2" ? late : old);
    const ids = [n1.ask("get", "x"), n1.ask("get", "x")];
    const what = `N = 5, W = 3. Two gets of x were open at n1, and found ${rowText(late)} at n2 alone`;
    for (let ms = 0; ms < 2 * retryMs; ms += 10) {
      n1.answer([], 1, ["n2", "n3"]);
      n1.advance(10);
    }
    for (const id of ids) {
      assertThat(
        n1.read(id) === undefined,
        `${what}. No replica has confirmed a Store, but one of the reads gave ${replyText(n1.read(id))}. The next read may not meet n2 (invariant 13)`,
      );
    }
    n1.run(["n2", "n3"], 2 * retryMs);
    for (const id of ids) {
      assertThat(
        n1.read(id)?.value === "new",
        `${what}. Then n2 and n3 answered every Store: both should give new, and one has ${replyText(n1.read(id))} (invariant 8)`,
      );
    }
  }
}

/** n1 has read a row that all replicas have. Then n2 alone has one with the same counter, and a larger node. */
export function eachVersionOnItsOwn(Replica: Class, config: ReplicaConfig): void {
  const n1 = new ReplicaHarness(Replica, config);
  n1.store(late);
  for (const node of peers) n1.peers.get(node)?.set("x", late);
  const first = n1.ask("get", "x");
  n1.run(["n2", "n3"], 2 * retryMs);
  assertThat(
    n1.read(first)?.value === "new",
    `All replicas have ${rowText(late)}, and get x gave ${replyText(n1.read(first))}`,
  );
  n1.peers.get("n2")?.set("x", later);
  const second = n1.ask("get", "x");
  for (let ms = 0; ms < 2 * retryMs; ms += 10) {
    n1.answer([], 1, ["n2", "n3"]);
    n1.advance(10);
  }
  assertThat(
    n1.read(second) === undefined,
    `All replicas had ${rowText(late)}, and n1 had read it. Then n1 found ${rowText(later)} at n2 alone, no replica confirmed a Store of that, and get x gave ${replyText(n1.read(second))} (invariant 13)`,
  );
}
