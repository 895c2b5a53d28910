import { test } from "vitest";
import type { Exercise } from "#protocol/01-first-node";
import * as work from "#work/01-first-node";
import { assertEqual, assertThat } from "../../testkit/index.ts";
import { counterNames } from "./unit/names.ts";
import { addOf, ServerHarness, told } from "./unit/server-harness.ts";

const exercise: Exercise = work;

function harness(): ServerHarness {
  return new ServerHarness(() => new exercise.Server());
}

test("an Add is answered with the new value", () => {
  const server = harness();
  const first = server.add("c1", 1, "seats", 5);
  assertThat(
    first[0]?.message.type === "Counted" && first[0].message.value === 5,
    `c1 added 5 to seats, which was 0, and should be told Counted 5: s1 sent ${told(first)}.`,
  );
  const second = server.add("c1", 2, "seats", -2);
  assertThat(
    second[0]?.message.type === "Counted" && second[0].message.value === 3,
    `c1 added -2 to seats, which was 5, and should be told Counted 3: s1 sent ${told(second)}.`,
  );
  const third = server.add("c1", 3, "seats", 3_000_000_000);
  assertEqual(
    told(third),
    "Counted 3000000003 to c1 (request 3)",
    "What s1 sent when c1 added 3,000,000,000 to seats, which was 3",
  );
});

test("a reply has the number of its request", () => {
  const server = harness();
  for (const number of [7, 3, 12]) {
    const [sent] = number === 3 ? server.read("c1", 3, "seats") : server.add("c1", number, "seats", 1);
    assertEqual(sent?.message.request, number, `The number in the reply to request ${number}`);
  }
  const [refused] = server.add("c1", 20, "seats", -100);
  assertEqual(refused?.message.request, 20, "The number in the reply to request 20, which takes 100 from 2");
});

test("a reply goes to the node that asked", () => {
  const server = harness();
  for (const client of ["c2", "c1", "c3"]) {
    const sent = server.add(client, 1, "seats", 1);
    assertThat(
      sent[0]?.to === client,
      `${client} asked, so ${client} should be answered: s1 sent ${told(sent)}.`,
    );
  }
});

test("a Read is answered with the value and changes nothing", () => {
  const server = harness();
  server.add("c1", 1, "seats", 4);
  for (const request of [1, 2]) {
    const sent = server.read("c2", request, "seats");
    assertThat(
      sent[0]?.message.type === "Counted" && sent[0].message.value === 4,
      `seats is 4, and c2 read it for the ${request === 1 ? "first" : "second"} time: s1 sent ${told(sent)}.`,
    );
  }
});

test("a new counter is 0", () => {
  const server = harness();
  server.add("c2", 1, "seats", 5);
  for (const name of ["rows", ...counterNames]) {
    const sent = server.read("c1", 1, name);
    assertThat(
      sent[0]?.message.type === "Counted" && sent[0].message.value === 0,
      `No client has added to the counter "${name}", so a Read should be told Counted 0: s1 sent ${told(sent)}.`,
    );
  }
});

test("counters with different names don't mix", () => {
  const server = harness();
  server.add("c1", 1, "seats", 4);
  server.add("c2", 1, "rows", 9);
  server.add("c1", 2, "seats", 1);
  assertEqual(server.readValue("seats"), 5, "seats, after 4 and 1 were added to it and 9 to rows");
  assertEqual(server.readValue("rows"), 9, "rows, after 9 was added to it and 5 to seats");
  // A counter may also be called like any cell that the server has on its disk.
  const names = [...new Set([...server.node.disk.records.keys(), ...counterNames])];
  const others = names.filter((name) => name !== "seats" && name !== "rows");
  for (const [i, name] of others.entries()) {
    const sent = server.add("c3", i + 1, name, i + 20);
    assertEqual(
      (sent[0]?.message as { value?: unknown } | undefined)?.value,
      i + 20,
      `The value that s1 sent when c3 added ${i + 20} to the counter "${name}", which was 0`,
    );
  }
  for (const [i, name] of others.entries()) {
    assertEqual(
      server.readValue(name),
      i + 20,
      `The counter "${name}", after ${i + 20} was added to it, and something to each of the others`,
    );
  }
  assertEqual(
    server.readValue("seats"),
    5,
    `seats, after counters called "${others.join('", "')}" were added to`,
  );
});

test("an Add that would take a counter below 0 is refused and changes nothing", () => {
  const server = harness();
  server.add("c1", 1, "seats", 3);
  const sent = server.add("c1", 2, "seats", -4);
  assertThat(
    sent[0]?.message.type === "Refused",
    `seats is 3, and c1 would take 4: that is Refused, but s1 sent ${told(sent)}.`,
  );
  assertEqual(server.readValue("seats"), 3, "seats, after an Add of -4 was refused");
  const all = server.add("c1", 3, "seats", -3);
  assertThat(
    all[0]?.message.type === "Counted" && all[0].message.value === 0,
    `seats is 3, and c1 takes 3, which leaves 0 and is allowed: s1 sent ${told(all)}.`,
  );
});

test("every request gets exactly one reply", () => {
  const server = harness();
  for (const [what, sent] of [
    ["an Add", server.add("c1", 1, "seats", 2)],
    ["a Read", server.read("c1", 2, "seats")],
    ["an Add that cannot be done", server.add("c1", 3, "seats", -9)],
  ] as const) {
    assertThat(sent.length === 1, `s1 got ${what} and should send one reply: it sent ${told(sent)}.`);
  }
});

test("a value that a client was told survives a crash (invariant 2)", () => {
  const server = harness();
  server.add("c1", 1, "seats", 5);
  server.add("c2", 1, "rows", 2);
  server.crashAndRestart();
  assertEqual(
    server.readValue("seats"),
    5,
    "seats, which c1 was told is 5, after s1 crashed and started again",
  );
  server.add("c1", 2, "seats", 1);
  server.crashAndRestart();
  assertEqual(server.readValue("seats"), 6, "seats, which c1 was told is 6, after s1 crashed a second time");
  server.add("c1", 3, "seats", -6);
  server.crashAndRestart();
  assertEqual(server.readValue("seats"), 0, "seats, which c1 was told is 0, after s1 crashed a third time");
});

test("no reply leaves before its value is safe (invariant 2)", () => {
  for (const survive of ["none", "all"] as const) {
    for (const amount of [2, -5]) {
      for (let count = 0, isWhole = false; !isWhole; count++) {
        const server = harness();
        server.add("c1", 1, "seats", 5);
        const cut = server.addAndCrash("c1", addOf(2, "seats", amount), count, survive);
        isWhole = cut.isWhole;
        const value = server.readValue("seats");
        assertThat(
          cut.sent.length === 0 || value === 5 + amount,
          `s1 sent ${told(cut.sent)} and crashed ${cut.when}. After its restart seats is ${value}: the reply had left before the value was safe.`,
        );
        assertThat(
          value === 5 || value === 5 + amount,
          `seats was 5, an Add of ${amount} came, and s1 crashed ${cut.when}: seats is ${value} now, neither 5 nor ${5 + amount}.`,
        );
      }
    }
  }
});
