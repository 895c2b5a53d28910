import { formatValue } from "#lib/trace";
import { assertThat } from "../../../testkit/index.ts";
import { copyOf, five, hourMs, type RefusingClass, RegisterHarness, three } from "./register-harness.ts";

const { retryMs, deadlineMs } = five;

export function oldAnswersDoNotCount(Register: RefusingClass): void {
  for (const crashes of [false, true]) {
    const n1 = new RegisterHarness(Register, three);
    n1.read();
    n1.run([], deadlineMs + 1);
    const old = n1.sent("Fetch", "n2");
    if (crashes) n1.crashAndRestart();
    const id = n1.read();
    for (const { message } of old) n1.receive("n2", { type: "FetchReply", op: message.op, copy: null });
    n1.run([], retryMs / 2);
    const text = `n1 asked n2 for its copy and got no answer${crashes ? "; then n1 crashed" : " in time"}. Meanwhile n2 got a new value. n1 read again, and only now the first answer of n2 arrived: it had no copy`;
    assertThat(
      n1.repliesTo(id).length === 0,
      `${text}. The old answer says nothing about the value that n2 has now, but n1 counted this answer, and replied ${n1.told(id)} (invariant 1)`,
    );
    n1.copies.set("n2", copyOf(1, "n2", "new"));
    n1.run(["n2"], 3 * retryMs);
    assertThat(
      n1.repliesTo(id)[0]?.value === "new",
      `${text}. Then n2 answered the second question, and n1 should reply new. It replied ${n1.told(id)} (invariant 1)`,
    );
  }
}

export function asksAgain(Register: RefusingClass): void {
  const n1 = new RegisterHarness(Register, five);
  const id = n1.write("a");
  n1.run([], 3 * retryMs);
  n1.run([], 2 * retryMs, ["n2", "n3"]);
  n1.run(["n4", "n5"], 2 * retryMs);
  assertThat(
    n1.repliesTo(id)[0]?.outcome === "ok",
    `n1 wrote a, and the network lost everything for ${3 * retryMs} ms. Then n2 and n3 answered its Fetch, and after that n4 and n5 its Store, all within the deadline. The write should get ok, and it got ${n1.told(id)} (invariant 4)`,
  );
}

/** Each node answers a Fetch once and a Store once, one node after another, with more than `retryMs` between them. */
export function countsEarlyAnswers(Register: RefusingClass): void {
  for (const op of ["write", "read"] as const) {
    const n1 = new RegisterHarness(Register, five);
    n1.copies.set("n2", copyOf(3, "n2", "b"));
    const id = op === "write" ? n1.write("a") : n1.read();
    const stepMs = 1.5 * retryMs;
    n1.run([], stepMs, ["n2"]);
    n1.run([], stepMs, ["n3"]);
    n1.run(["n4"], stepMs, []);
    n1.run(["n5"], stepMs, []);
    assertThat(
      n1.repliesTo(id)[0]?.outcome === "ok",
      `n1's ${op} had ${deadlineMs} ms. n2 answered its Fetch, and then n3. After that n4 answered its Store, and then n5. Each of these nodes was silent before and after its answer, but an answer counts until the request is over. The ${op} should get ok, and it got ${n1.told(id)} (invariant 4)`,
    );
  }
}

/** New requests keep coming, so a timer that each of them sets again would never run out. */
export function asksAgainWhenBusy(Register: RefusingClass): void {
  const n1 = new RegisterHarness(Register, five);
  const id = n1.write("a");
  n1.run([], 1);
  for (let passedMs = 0; passedMs < deadlineMs - retryMs; passedMs += retryMs / 2) {
    n1.read();
    n1.run(["n2", "n3"], retryMs / 2);
  }
  assertThat(
    n1.repliesTo(id)[0]?.outcome === "ok",
    `n1 wrote a, and its first messages were lost. After that n1 reached n2 and n3, and every ${retryMs / 2} ms another request began at n1. n1 should ask again for the write, too. The write should get ok, and it got ${n1.told(id)} (invariant 4)`,
  );
}

/** Twelve writes are open, and then twelve reads: none waits for another, and none is taken for another. */
export function keepsRequestsApart(Register: RefusingClass): void {
  const n1 = new RegisterHarness(Register, three);
  for (const op of ["write", "read"] as const) {
    const ids = Array.from({ length: 12 }, (_, i) => (op === "write" ? n1.write(`v${i + 1}`) : n1.read()));
    n1.run(["n2"], 2 * retryMs);
    const bad = ids.findIndex((id) => n1.repliesTo(id)[0]?.outcome !== "ok");
    assertThat(
      bad < 0,
      `Twelve ${op}s were open at n1 at the same time, and n1 reached a majority. Each should get ok. Number ${bad + 1} got ${n1.told(ids[bad] ?? 0)} (invariants 2 and 4)`,
    );
  }
}

/** With the answers to its Fetch, a write can begin. Without a majority, it can't be finished. */
export function refusesOnlyWhatNeverHappens(Register: RefusingClass): void {
  const never = new RegisterHarness(Register, five);
  const refused = never.write("a");
  never.run(["n2"], deadlineMs + 1);
  assertThat(
    never.repliesTo(refused)[0]?.outcome === "fail",
    `Of five nodes, n1 reached only n2 for ${deadlineMs} ms. No Store had left n1, so its write of a never happens: it should get fail, and it got ${never.told(refused)} (invariant 3)`,
  );
  for (const { to, message } of never.sent("Fetch")) {
    never.receive(to, { type: "FetchReply", op: message.op, copy: null });
  }
  never.run(["n2", "n3", "n4", "n5"], deadlineMs);
  assertThat(
    never.sent("Store").length === 0 && never.fetch() === null,
    "n1 told its client that the write of a failed. Then late answers to its Fetch came, and n1 stored a after all (invariant 3)",
  );

  const perhaps = new RegisterHarness(Register, five);
  const id = perhaps.write("a");
  perhaps.run([], deadlineMs / 2);
  perhaps.run(["n2"], deadlineMs / 2 + 1, ["n2", "n3", "n4"]);
  assertThat(
    perhaps.sent("Store").length > 0,
    "n1 wrote a, and n2, n3 and n4 answered its Fetch. n1 sent no Store",
  );
  assertThat(
    perhaps.repliesTo(id)[0]?.outcome === "info",
    `${deadlineMs / 2} ms after a write of a, n1 reached other nodes. n1 sent a Store, and only n2 had answered this Store when the write's ${deadlineMs} ms were over. The next read may find a or not, so the write should get info, and it has ${perhaps.told(id)} (invariants 2 and 3)`,
  );

  const reading = new RegisterHarness(Register, five);
  reading.copies.set("n2", copyOf(3, "n2", "half"));
  const read = reading.read();
  reading.run([], deadlineMs + 1, ["n2", "n3"]);
  assertThat(
    reading.repliesTo(read)[0]?.outcome === "fail",
    `n1's read found a copy that only n2 had, and no node answered a Store. After ${deadlineMs} ms it should get fail, and it got ${reading.told(read)} (invariant 2)`,
  );
}

export function answersInTime(Register: RefusingClass): void {
  for (const [jumpMs, clock] of [
    [0, ""],
    [hourMs, " Meanwhile, n1's clock was set forward by an hour."],
    [-hourMs, " Meanwhile, n1's clock was set back by an hour."],
  ] as const) {
    const n1 = new RegisterHarness(Register, five);
    const first = n1.write("a");
    n1.run([], deadlineMs / 2);
    const second = n1.read();
    n1.node.clockErrorMs = jumpMs;
    n1.run([], deadlineMs / 2 - 20);
    assertThat(
      n1.repliesTo(first).length === 0,
      `n1 reaches no other node.${clock} 20 ms before its deadline, the write of a got ${n1.told(first)}: the write could still have succeeded (invariant 4)`,
    );
    n1.run([], 21);
    assertThat(
      n1.repliesTo(first).length === 1 && n1.repliesTo(second).length === 0,
      `n1 reaches no other node.${clock} ${deadlineMs} ms after the write of a, and ${deadlineMs / 2} ms after a read, the write should have one reply and the read none. They have ${n1.told(first)} and ${n1.told(second)} (invariant 2)`,
    );
    n1.run([], deadlineMs / 2);
    assertThat(
      n1.repliesTo(second).length === 1,
      `n1 reaches no other node.${clock} ${deadlineMs} ms after its read, there is ${n1.told(second)} (invariant 2)`,
    );
  }
}

export function answersOnce(Register: RefusingClass): void {
  const all = five.nodes.filter((node) => node !== "n1");
  for (const nodes of [all, ["n2"]]) {
    for (const op of ["write", "read"] as const) {
      const n1 = new RegisterHarness(Register, five);
      n1.copies.set("n2", copyOf(3, "n2", "b"));
      const id = op === "write" ? n1.write("a") : n1.read();
      n1.run(nodes, deadlineMs + 1, all);
      const text = `${op === "write" ? "The write of a" : "The read"} was over, with ${n1.told(id)}`;
      const [reply] = n1.repliesTo(id);
      assertThat(
        reply?.value === null || (op === "read" && reply?.outcome === "ok"),
        `${text}. Its Reply had the value ${formatValue(reply?.value)}, but only a read that succeeds has a value`,
      );
      const before = n1.everSent.length;
      n1.run([], 3 * retryMs);
      for (const { to, message } of [...n1.everSent]) {
        const late = n1.answerOf(to, message);
        if (late) n1.receive(to, late);
      }
      n1.run(all, 2 * deadlineMs);
      assertThat(
        n1.repliesTo(id).length === 1,
        `${text}. Then all answers came once more, and now its replies are: ${n1.told(id)} (invariant 2)`,
      );
      const more = n1.everSent
        .slice(before)
        .find(({ message: { type } }) => type === "Fetch" || type === "Store");
      assertThat(
        more === undefined,
        `${text}. After that, n1 still sent ${more?.message.type} to ${more?.to}: a request that has its reply is over`,
      );
    }
  }
}
