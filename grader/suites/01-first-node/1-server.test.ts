import { describe, test } from "vitest";
import { assertEqual, checkNode, checkSteadyStream, createMany, vary } from "#engine/testkit/index.ts";
import type { Exercise, ServerMessage } from "#protocol/01-first-node";
import * as work from "#work/01-first-node";
import { checkServerLoad } from "./directed/load.ts";
import { checkServerLife } from "./directed/long-life.ts";
import {
  assertReply,
  checkOverlappingRequests,
  checkRequestCrashes,
  readCollidingNames,
  ServerHarness,
} from "./directed/server-harness.ts";
import { ServerModel } from "./model/server.ts";
import { anomalies } from "./rules.ts";

const exercise: Exercise = work;

const createServer = () => new exercise.Server();

/** Returns a server on which c1 has put five seats on sale. */
function createStockedServer(): ServerHarness {
  const s1 = new ServerHarness(createServer);
  assertReply(
    s1.add("c1", 1, 5),
    "Ok 5",
    anomalies.wrongResult.of(s1.seats),
    `c1 added 5 to ${s1.seats}, which was 0.`,
  );
  return s1;
}

function checkServer(hasCrashes: boolean, runs: number): void {
  const options = { createServer, isIdempotent: false, hasCrashes };
  checkNode<ServerMessage>((random, node) => new ServerModel(options, random, node), { runs });
}

describe("Step 1: Your first handler", () => {
  test("a counter starts at 0", () => {
    const s1 = new ServerHarness(createServer);
    assertReply(
      s1.read(),
      "Ok 0",
      anomalies.wrongResult.of(s1.seats),
      `a client read ${s1.seats}, which nobody had used.`,
    );
    assertReply(s1.read(), "Ok 0", anomalies.wrongResult.of(s1.seats), `a client read ${s1.seats} again.`);
  });
});

describe("Step 2: Count", () => {
  test("an Add returns the new value, and so does the next Read", () => {
    const s1 = createStockedServer();
    assertReply(
      s1.add("c2", 7, -2),
      "Ok 3",
      anomalies.wrongResult.of(s1.seats),
      `c2 added -2 to ${s1.seats}, which was 5.`,
    );
    assertReply(
      s1.read(),
      "Ok 3",
      anomalies.wrongResult.of(s1.seats),
      `a client read ${s1.seats}, which was 3.`,
    );
    readCollidingNames(s1);
    const other = s1.seats.toUpperCase();
    assertReply(
      s1.read(other),
      "Ok 0",
      anomalies.wrongResult.of(other),
      `a client read ${other}, which is a different counter from ${s1.seats}.`,
    );
    for (const [i, amount] of [2 ** 32, 0].entries())
      assertReply(
        s1.add("c1", i + 2, amount, i + 2, ""),
        `Ok ${2 ** 32}`,
        anomalies.wrongResult,
        `c1 added ${amount} to the counter named "", which was ${2 ** 32 - amount}.`,
      );
  });
});

describe("Step 3: Refuse to oversell", () => {
  test("an Add that would make a counter negative is rejected and changes nothing", () => {
    const s1 = createStockedServer();
    assertReply(
      s1.add("c1", 2, -6),
      "Rejected",
      anomalies.missingRejection.of(s1.seats),
      `c1 added -6 to ${s1.seats}, which was 5.`,
    );
    assertReply(
      s1.read(),
      "Ok 5",
      anomalies.wrongRejection.of(s1.seats),
      `a client read ${s1.seats} after an Add of -6 was rejected.`,
    );
    assertReply(
      s1.add("c1", 3, -5),
      "Ok 0",
      anomalies.wrongRejection.of(s1.seats),
      `c1 sold all 5 seats, and a counter is allowed to reach 0.`,
    );
  });

  test("the server answers any sequence of requests correctly", () => checkServer(false, 50));
});

describe("Step 4: Crashes and durability", () => {
  test("an acknowledged write survives a crash", () => {
    const s1 = new ServerHarness(createServer);
    // With this many counters, a crash also falls at every point in the cycle of a periodic checkpoint.
    const counters = Array.from({ length: 150 }, (_, i) => `${s1.seats}${i || ""}`);
    const check = (counter: string) =>
      assertReply(
        s1.read(counter),
        "Ok 5",
        anomalies.lostWrite.of(counter),
        `c1 added 5 to ${counter}. Then s1 crashed, and a client read it.`,
      );
    const add = (counter: string, id: number) =>
      assertReply(
        s1.add("c1", id, 5, id, counter),
        "Ok 5",
        anomalies.wrongResult.of(counter),
        `c1 added 5 to ${counter}, which was 0.`,
      );
    for (const [i, counter] of counters.entries()) {
      add(counter, i + 1);
      s1.crashAndRestart();
      check(counter);
    }
    const more = createMany((i) => `${s1.seats}/${i}`);
    for (const [i, counter] of more.entries()) add(counter, 151 + i);
    s1.crashAndRestart();
    [...counters, ...more].forEach(check);
  });

  test("a write is durable before it is acknowledged", () => {
    for (const amount of [2, -5]) {
      const add = (s1: ServerHarness) => s1.add("c1", 2, amount);
      checkRequestCrashes(createStockedServer, add, (s1, reply, crash) => {
        const actual = s1.read();
        if (reply === "no reply" && actual === `Ok ${5 + amount}`) return;
        const situation = `c1 added ${amount} to ${s1.seats}, which was 5, and got ${reply}; ${crash}. Then a client read it.`;
        // If the Add was rejected, nothing should have changed.
        const expected = reply === "no reply" || reply === "Rejected" ? "Ok 5" : reply;
        assertReply(actual, expected, anomalies.lostWrite.of(s1.seats), situation);
      });
    }
    checkOverlappingRequests(createStockedServer, ["read", "sale"]);
  });

  test("the server answers any sequence of requests correctly, despite crashes", () => checkServer(true, 80));
});

describe("The whole part", () => {
  test("under load, every value is durable before it is reported", () => checkServerLoad(exercise.Server));

  test("it keeps serving, and serves again after a long outage", () => {
    checkSteadyStream<ServerMessage>({
      self: "s1",
      from: "c1",
      createNode: createServer,
      createRequest: (i) => ({
        type: "Add",
        requestId: i + 1,
        firstIncomplete: 1,
        counter: vary("seats"),
        amount: 1,
      }),
      anomaly: anomalies.missingReply.of("c1"),
    });
    checkServerLife(exercise.Server);
  });
});

describe("Costs and conventions", () => {
  test("a counter may have the name of an inherited property, such as __proto__", () => {
    const s1 = createStockedServer();
    for (const [i, counter] of ["__proto__", "constructor"].entries()) {
      const add = { type: "Add", requestId: i + 2, firstIncomplete: i + 2, counter, amount: 5 } as const;
      const reply = s1.receiveAndSettle("c1", add)[0]?.message;
      assertEqual(
        reply?.type === "Ok" ? reply.value : (reply?.type ?? "no reply"),
        5,
        anomalies.inheritedName.of(counter),
        `c1 added 5 to a new counter named "${counter}". Its value`,
      );
    }
  });
});
