import { test } from "vitest";
import type { Exercise } from "#protocol/01-first-node";
import * as work from "#work/01-first-node";
import { assertReply, crashEverywhere, ServerHarness } from "../unit/server-harness.ts";

const exercise: Exercise = work;

/** Returns a server on which c1's request 11 has put five seats on sale. */
function createStockedServer(): ServerHarness {
  const s1 = new ServerHarness(() => new exercise.IdempotentServer());
  assertReply(s1.add("c1", 11, 5), "Ok 5", `c1 added 5 to ${s1.seats}, which was 0.`, 11);
  return s1;
}

// # Duplicates

test("a duplicate changes nothing and gets the original reply", () => {
  const s1 = createStockedServer();
  assertReply(
    s1.add("c11", 1, 10),
    "Ok 15",
    "c1's request 11 added 5, and then c11's request 1 added 10.",
    11,
  );
  const situation = "c1 added 5, c11 added 10, and a duplicate of c1's request arrived.";
  assertReply(s1.add("c1", 11, 5), "Ok 5", situation, 6);
  s1.crashAndRestart();
  assertReply(s1.add("c1", 11, 5), "Ok 5", `${situation} Then s1 crashed, and another duplicate arrived.`, 6);
  assertReply(s1.read(), "Ok 15", `${situation} Then s1 crashed, and a client read ${s1.seats}.`, 9);
  s1.add("c1", 12, 1);
  assertReply(
    s1.add("c11", 1, 10),
    "Ok 15",
    "c1 raised its low-water mark to 12, and then c11 retried request 1.",
    6,
  );
});

test("a rejected Add stays rejected", () => {
  const s1 = createStockedServer();
  assertReply(s1.add("c1", 12, -8), "Rejected", `c1 added -8 to ${s1.seats}, which was 5.`, 11);
  s1.add("c2", 1, 10);
  const situation =
    "Rejection wasn't final: s1 rejected c1's Add of -8, then c2 added 10, and a duplicate of the Add arrived.";
  assertReply(s1.add("c1", 12, -8), "Rejected", situation, 6);
});

test("a request below the low-water mark is ignored, and the mark never moves backward", () => {
  const s1 = createStockedServer();
  for (const [requestId, firstIncomplete] of [
    [12, 12],
    [13, 11],
  ] as const) {
    s1.add("c1", requestId, 0, firstIncomplete);
    const anomaly =
      requestId === 12
        ? "Stale request:"
        : "The low-water mark moved backward: after request 12, a delayed request 13 had firstIncomplete 11.";
    const situation = `${anomaly} c1's request 11 added 5, and its request 12 had firstIncomplete 12. Then a duplicate of request 11 arrived.`;
    const reply = s1.add("c1", 11, 5);
    assertReply(reply, "no reply", situation, reply === "Ok 5" ? undefined : 6);
  }
});

test("an update, its saved reply and the low-water mark survive a crash together", () => {
  const sell = (s1: ServerHarness) => s1.add("c1", 12, -2);
  for (const { harness: s1, reply, crash } of crashEverywhere(createStockedServer, sell)) {
    const history = `c1 sold 2 of 5 seats and got ${reply}; ${crash}.`;
    const recovered = s1.read();
    if (reply !== "no reply" || recovered !== "Ok 5")
      assertReply(recovered, "Ok 3", `Lost write: ${history} Then a client read ${s1.seats}.`, 2);
    s1.add("c1", 11, 5);
    assertReply(
      s1.read(),
      recovered,
      `Duplicate execution: neither an earlier reply nor a low-water mark above it was durable. ${history} Then a duplicate of the earlier Add of 5 arrived, and a client read ${s1.seats}.`,
      6,
    );
    const retry = sell(s1);
    const anomaly =
      recovered === "Ok 3"
        ? "Duplicate execution: the update survived without its saved reply"
        : "Lost write: the saved reply survived without its update";
    assertReply(
      s1.read(),
      "Ok 3",
      `${anomaly}. ${history} The retry got ${retry}, and then a client read ${s1.seats}.`,
      recovered === "Ok 3" ? 6 : 2,
    );
    assertReply(retry, "Ok 3", `${history} Then c1 retried.`, 6);
  }
});
