import type { NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { Copy, RegisterConfig } from "#protocol/07-cap";
import { assertThat } from "../../../testkit/index.ts";
import {
  copyOf,
  copyText,
  five,
  four,
  isSame,
  type RefusingClass,
  RegisterHarness,
  three,
  versionText,
} from "./register-harness.ts";

/** As many others as make a majority together with n1. */
const enough: readonly (readonly [RegisterConfig, readonly NodeId[]])[] = [
  [three, ["n3"]],
  [four, ["n2", "n4"]],
  [five, ["n2", "n5"]],
];

export function servesWithAMajority(Register: RefusingClass): void {
  for (const [config, others] of enough) {
    for (const op of ["write", "read"] as const) {
      const text = `Of ${config.nodes.length} nodes, n1 reaches ${others.join(" and ")}. ${op === "write" ? "n1's write of a" : "n1's read"}`;
      const n1 = new RegisterHarness(Register, config);
      const id = op === "write" ? n1.write("a") : n1.read();
      n1.run(others, 3 * config.retryMs);
      assertThat(
        n1.repliesTo(id)[0]?.outcome === "ok",
        `${text} should get ok, because n1 and these nodes are a majority. The reply is ${n1.told(id)} (invariant 4)`,
      );
      if (op === "read") continue;
      for (const value of ["a", 0, "", false]) {
        n1.write(value);
        n1.run(others, 3 * config.retryMs);
        const read = n1.read();
        n1.run(others, 3 * config.retryMs);
        const [reply] = n1.repliesTo(read);
        assertThat(
          reply?.outcome === "ok" && reply.value === value,
          `n1 wrote ${formatValue(value)}, and then it read. The read should give ${formatValue(value)}, and it got ${reply?.outcome === "ok" ? `ok, value = ${formatValue(reply.value)}` : n1.told(read)} (invariant 1)`,
        );
      }
    }
  }
}

/** Another write may have the same counter, and one of n1's own may be older. */
export function countsItsOwnVersion(Register: RefusingClass): void {
  const n1 = new RegisterHarness(Register, five);
  n1.copies.set("n2", copyOf(6, "n4", "b"));
  const id = n1.write("a");
  n1.run([], 2 * five.retryMs, ["n2", "n3"]);
  const version = n1.sent("Store")[0]?.message.version;
  assertThat(version !== undefined, "n2 and n3 answered the Fetch of a write, and n1 sent no Store");
  const others = [
    { counter: version.counter, node: "n5" },
    { counter: version.counter - 1, node: "n1" },
  ];
  for (const other of others)
    for (const node of ["n2", "n3"]) n1.receive(node, { type: "StoreReply", version: other });
  assertThat(
    n1.repliesTo(id)[0]?.outcome !== "ok",
    `n1 wrote a as ${versionText(version)}. n2 and n3 confirmed ${others.map(versionText).join(" and ")}, which are other writes, and n1 replied ${n1.told(id)} (invariant 1)`,
  );
}

export function fewerAreNotEnough(Register: RefusingClass): void {
  for (const [config, others] of enough) {
    const few = others.slice(1);
    const reached = few.length > 0 ? `n1 reaches only ${few.join(" and ")}` : "n1 reaches no other node";
    for (const op of ["write", "read"] as const) {
      const n1 = new RegisterHarness(Register, config);
      const id = op === "write" ? n1.write("a") : n1.read();
      for (let round = 0; round < 6; round++) {
        // The network repeats each answer: a node still counts once.
        for (const { to, message } of n1.everSent.filter((it) => few.includes(it.to))) {
          const reply = n1.answerOf(to, message);
          if (reply) n1.receive(to, reply);
        }
        n1.run(few, config.retryMs);
      }
      assertThat(
        n1.repliesTo(id)[0]?.outcome !== "ok",
        `Of ${config.nodes.length} nodes, ${reached}, and every answer arrives several times. n1's ${op} got ${n1.told(id)}, although these are no majority (invariant 1)`,
      );
    }
  }
}

export function readsTheNewest(Register: RefusingClass): void {
  for (const order of [
    ["n2", "n3"],
    ["n3", "n2"],
  ]) {
    const n1 = new RegisterHarness(Register, five);
    n1.receive("n4", { type: "Store", ...copyOf(2, "n4", "own") });
    n1.copies.set("n2", copyOf(9, "n5", "nine"));
    n1.copies.set("n3", copyOf(10, "n4", "ten"));
    const id = n1.read();
    for (const node of order) n1.run([node], 10, [node]);
    n1.run(["n2", "n3"], 2 * five.retryMs);
    assertThat(
      n1.repliesTo(id)[0]?.value === "ten",
      `n1 has own (2, n4), n2 has nine (9, n5), n3 has ten (10, n4), and they answered in the order ${order.join(", ")}. n1's read should give ten, and it got ${n1.told(id)} (invariant 1)`,
    );
    const equal = new RegisterHarness(Register, five);
    equal.copies.set("n2", copyOf(9, "n4", "four"));
    equal.copies.set("n3", copyOf(9, "n5", "five"));
    const read = equal.read();
    for (const node of order) equal.run([node], 10, [node]);
    equal.run(["n2", "n3"], 2 * five.retryMs);
    assertThat(
      equal.repliesTo(read)[0]?.value === "five",
      `n2 has four (9, n4), n3 has five (9, n5), and they answered in the order ${order.join(", ")}. If the counters are equal, the larger node wins, so n1's read should give five. It got ${equal.told(read)} (invariant 1)`,
    );
  }
}

/**
 * One node alone has the newest copy: n1 itself, or n2. When n1's read has answered, a majority has this copy, so the next read can't go
 * back. The other nodes have no copy, or an older one with the same value.
 */
export function finishesWhatItSaw(Register: RefusingClass): void {
  const half = copyOf(7, "n4", "half");
  for (const holder of ["n1", "n2"]) {
    for (const older of [undefined, copyOf(5, "n3", "half")]) {
      const start = () => {
        const n1 = new RegisterHarness(Register, five);
        for (const node of ["n1", "n2", "n3"]) {
          const copy = node === holder ? half : older;
          if (copy && node === "n1") n1.receive("n4", { type: "Store", ...copy });
          else if (copy) n1.copies.set(node, copy);
        }
        return n1;
      };
      const text = `Of five nodes, only ${holder} had ${copyText(half)}, because its write was never finished. The others had ${copyText(older)}.`;
      const n1 = start();
      const id = n1.read();
      n1.run(["n2", "n3"], five.retryMs);
      const count = holdersOf(n1, half);
      assertThat(
        n1.repliesTo(id)[0]?.value === "half" && count >= 3,
        `${text} n1 read together with n2 and n3, and got ${n1.told(id)}. Now the copy ${versionText(half.version)} is on ${count} of five nodes. If the next read asks the other nodes, that read will find an older copy (invariant 1)`,
      );
      const silent = start();
      const open = silent.read();
      silent.run([], 3 * five.retryMs, ["n2", "n3"]);
      assertThat(
        silent.repliesTo(open).length === 0,
        `${text} n1 read, n2 and n3 answered its Fetch, and no node answered a Store. n1 replied ${silent.told(open)}, although no majority is known to have the copy ${versionText(half.version)} (invariant 1)`,
      );
    }
  }
}

/** n1's read has found a copy, and some nodes have stored it. Only now n1 hears of a newer copy, which n4 has. */
export function answersWhatWasStored(Register: RefusingClass): void {
  const [found, late] = [copyOf(7, "n2", "found"), copyOf(9, "n4", "late")];
  const told = new RegisterHarness(Register, five);
  told.copies.set("n2", found);
  const reading = told.read();
  told.run([], 10, ["n2", "n3"]);
  told.receive("n4", { type: "Store", ...late });
  told.run(["n2", "n3"], 2 * five.retryMs);
  assertThat(
    told.repliesTo(reading)[0]?.value !== "late" || holdersOf(told, late) >= 3,
    `n1 read. n2 and n3 answered, and the newest copy was ${copyText(found)}. While n1 stored this copy at n2 and n3, a Store came to n1 from n4, with ${copyText(late)}. n1's read got ${told.told(reading)}, but that copy is on ${holdersOf(told, late)} of five nodes. The next read may find an older copy (invariant 1)`,
  );
  const n1 = new RegisterHarness(Register, five);
  n1.copies.set("n2", found);
  n1.copies.set("n4", late);
  const id = n1.read();
  const question = n1.sent("Fetch", "n4")[0];
  assertThat(question !== undefined, "n1's application read, and n1 sent no Fetch to n4");
  n1.run(["n2"], 10, ["n2", "n3"]);
  n1.receive("n4", { type: "FetchReply", op: question.message.op, copy: late });
  n1.run(["n4"], 3 * five.retryMs);
  const [reply] = n1.repliesTo(id);
  const count = holdersOf(n1, late);
  assertThat(
    reply?.value !== "late" || count >= 3,
    `n1 read. n2 and n3 answered, and the newest copy was ${copyText(found)}. While n1 stored this copy, n4 answered the Fetch, too, with ${copyText(late)}. n1 replied ${n1.told(id)}, but that copy is on ${count} of five nodes. The next read may find an older copy (invariant 1)`,
  );
}

function holdersOf(n1: RegisterHarness, { version }: Copy): number {
  return [n1.fetch(), ...n1.copies.values()].filter((copy) => isSame(copy?.version, version)).length;
}

export function newVersions(Register: RefusingClass): void {
  const n1 = new RegisterHarness(Register, five);
  n1.copies.set("n3", copyOf(41, "n5", "theirs"));
  const ids = [n1.write("a"), n1.write("b")];
  n1.run(["n2", "n3"], 3 * five.retryMs);
  const stores = n1.sent("Store");
  const versionOf = (value: string) => stores.find(({ message }) => message.value === value)?.message.version;
  const [a, b] = [versionOf("a"), versionOf("b")];
  assertThat(
    a !== undefined && b !== undefined,
    `Two writes, of a and b, were open at n1, and n2 and n3 answered. They got ${ids.map((id) => n1.told(id)).join(" and ")}, and n1 sent no Store for one of them`,
  );
  assertThat(
    a.counter > 41 && b.counter > 41,
    `n3 has theirs (41, n5). n1 wrote a as ${versionText(a)} and b as ${versionText(b)}: a write is newer than all that a majority has (invariant 1)`,
  );
  assertThat(
    !isSame(a, b),
    `Two writes, of a and b, were open at n1 at the same time, and both got the version ${versionText(a)} (invariant 1)`,
  );
  const changed = stores.find(({ message }) => !isSame(message.version, message.value === "a" ? a : b));
  assertThat(
    changed === undefined,
    `n1 sent a Store of ${changed?.message.value} as ${versionText(a)}, and later one as ${versionText(changed?.message.version ?? a)}: a write keeps its version (invariant 1)`,
  );
}

/** A write's Store reaches n2 alone, and n1 crashes at any point after that. */
export function usesAVersionOnce(Register: RefusingClass): void {
  const beforeStores = () => {
    const n1 = new RegisterHarness(Register, three);
    n1.write("a");
    const fetch = n1.sent("Fetch", "n2")[0];
    assertThat(fetch !== undefined, "n1's application wrote a, and n1 sent no Fetch to n2");
    return { n1, reply: { type: "FetchReply", op: fetch.message.op, copy: null } as const };
  };
  const probe = beforeStores();
  for (const crash of probe.n1.listCrashPoints("n2", probe.reply)) {
    const { n1, reply } = beforeStores();
    const sent = n1.receiveCrashAndRestart("n2", reply, crash).before;
    const first = sent.flatMap(({ message }) => (message.type === "Store" ? [message.version] : []))[0];
    if (first === undefined) continue;
    // n3 has heard nothing of it, and n2 is down.
    n1.write("b");
    n1.run(["n3"], 3 * three.retryMs);
    const second = n1.sent("Store").find(({ message }) => message.value === "b")?.message.version;
    assertThat(
      second !== undefined,
      `n1 wrote a; ${crash.text}. Then it wrote b, n3 answered, and n1 sent no Store`,
    );
    assertThat(
      !isSame(first, second),
      `n1 sent a Store of a with the version ${versionText(first)}; ${crash.text}. After its restart it wrote b, with the same version. Now nodes can have different values and believe that they agree (invariant 1)`,
    );
  }
}
