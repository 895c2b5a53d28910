import type { Exercise } from "#protocol/01-first-node";
import { anomalies } from "../rules.ts";
import {
  assertReply,
  checkOverlappingRequests,
  checkRequestCrashes,
  ServerHarness,
} from "./server-harness.ts";

/**
 * Returns a server on which c1's request 11 has put five seats on sale. c1 is still waiting for request 1, and the tests of
 * the early steps keep it so, because a bug at the low-water mark would otherwise fail them too.
 */
export function createStockedServer(work: Exercise): ServerHarness {
  const s1 = new ServerHarness(() => new work.IdempotentServer());
  assertReply(
    s1.add("c1", 11, 5, 1),
    "Ok 5",
    anomalies.wrongResult.of(s1.seats),
    `c1 added 5 to ${s1.seats}, which was 0.`,
  );
  return s1;
}

/** A rejection changes no counter, so it is the reply that a server is most likely to leave unsynced. */
export function checkRejectionAcrossCrashes(work: Exercise, firstIncomplete: 1 | 12): void {
  const oversell = (s1: ServerHarness) => s1.add("c1", 12, -8, firstIncomplete);
  checkRequestCrashes(
    () => createStockedServer(work),
    oversell,
    (s1, reply, crash) => {
      if (reply !== "Rejected") return;
      s1.add("c2", 1, 10);
      const situation = `s1 rejected c1's Add of -8; ${crash}. Then c2 added 10, and a duplicate of the Add arrived.`;
      assertReply(oversell(s1), "Rejected", anomalies.reversedRejection.of("c1", 12), situation);
    },
  );
}

/** Ignores the crashes that precede the reply, so the update and its record needn't be atomic yet. */
export function checkAcknowledgedSale(work: Exercise): void {
  const sell = (s1: ServerHarness) => s1.add("c1", 12, -2, 1);
  checkRequestCrashes(
    () => createStockedServer(work),
    sell,
    (s1, reply, crash) => {
      if (reply !== "Ok 3") return;
      const history = `c1 sold 2 of 5 seats and got ${reply}; ${crash}.`;
      assertReply(
        s1.read(),
        reply,
        anomalies.lostWrite.of(s1.seats),
        `${history} Then a client read ${s1.seats}.`,
      );
      assertReply(sell(s1), reply, anomalies.lostReply.of("c1", 12), `${history} Then a duplicate arrived.`);
    },
  );
  checkOverlappingRequests(() => createStockedServer(work), ["duplicate", "read", "sale"]);
}

/** Crashes the server at every point of c1's request 12, which raises the low-water mark if `firstIncomplete` is 12. */
export function checkSaleAcrossCrashes(work: Exercise, firstIncomplete: 1 | 12): void {
  const sell = (s1: ServerHarness) => s1.add("c1", 12, -2, firstIncomplete);
  checkRequestCrashes(
    () => createStockedServer(work),
    sell,
    (s1, reply, crash) => {
      const history = `c1 sold 2 of 5 seats and got ${reply}; ${crash}.`;
      const recovered = s1.read();
      if (reply !== "no reply" || recovered !== "Ok 5")
        assertReply(
          recovered,
          "Ok 3",
          anomalies.lostWrite.of(s1.seats),
          `${history} Then a client read ${s1.seats}.`,
        );
      s1.add("c1", 11, 5, 1);
      assertReply(
        s1.read(),
        recovered,
        (firstIncomplete > 11 ? anomalies.lostMark : anomalies.lostReply).of("c1", 11),
        `${history} Then a duplicate of the earlier Add of 5 arrived, and a client read ${s1.seats}.`,
      );
      const retry = sell(s1);
      const retried = `${history} Then c1 retried.`;
      if (retry === "no reply") assertReply(retry, "Ok 3", anomalies.missingReply.of("c1", 12), retried);
      const [anomaly, cause] =
        recovered === "Ok 3"
          ? [anomalies.duplicateExecution, "the update survived without its saved reply"]
          : [anomalies.unappliedWrite, "the saved reply survived without its update"];
      assertReply(
        s1.read(),
        "Ok 3",
        anomaly.of("c1", 12),
        `${cause}. ${history} The retry got ${retry}, and then a client read ${s1.seats}.`,
      );
      assertReply(retry, "Ok 3", anomalies.changedReply.of("c1", 12), retried);
    },
  );
}
