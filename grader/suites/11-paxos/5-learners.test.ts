import { describe, test } from "vitest";
import { assertThat, fuzz, receiveAndSettle } from "#engine/testkit/index.ts";
import * as work from "#work/11-paxos";
import { checkLeader } from "./directed/ballots.ts";
import { getCommand, listSlots, startLeader } from "./directed/long-log.ts";
import { anomalies } from "./rules.ts";
import { scenarios } from "./scenarios/index.ts";

describe("Step 1: Learning in order", () => {
  test("a chosen command is applied in order, and announced to the other leaders", () =>
    checkLeader(work, { learning: true, omitsCatchUp: true }, 30));

  test("a learner applies what other leaders announce, and skips the no-ops", () =>
    checkLeader(work, { learning: true, rivals: true, omitsCatchUp: true }, 40));
});

describe("Step 2: Catching up", () => {
  test("a learner catches up on the slots that other leaders have filled", () => {
    checkLeader(work, { learning: true, rivals: true }, 80);
    checkLeader(work, { learning: true }, 30);
  });

  test("after a crash, the log is applied again from slot 1", () =>
    checkLeader(work, { learning: true, rivals: true, crashes: true }, 50));

  test("a learner applies a long log, and passes all of it on", () => {
    const l1 = startLeader(work, ["l1", "l2", "l3"]);
    const slots = listSlots();
    const sent = [...slots.slice(1), 1].flatMap((slot) =>
      receiveAndSettle(l1, "l2", { type: "Chosen", slot, value: getCommand(slot) }),
    );
    const applied = sent.flatMap(({ message }) => (message.type === "Apply" ? [message.value] : []));
    const unapplied = slots.find((slot) => applied[slot - 1] !== getCommand(slot));
    assertThat(
      unapplied === undefined,
      (applied.length < (unapplied ?? 0) ? anomalies.missingApply : anomalies.outOfOrder).of("l1"),
      `l1 learned slots 2 to ${slots.length}, and then slot 1. ` +
        `Expected it to apply them all in order, but it didn't apply slot ${unapplied} in its turn`,
    );
    const replies = receiveAndSettle(l1, "l3", { type: "CatchUp", fromSlot: 1 });
    const answered = new Set(replies.map(({ message }) => message.type === "Chosen" && message.slot));
    const unsent = slots.find((slot) => !answered.has(slot));
    assertThat(
      unsent === undefined,
      anomalies.missingChosen.of("l1", "l3"),
      `l1 has learned ${slots.length} slots, and l3 sent CatchUp from slot 1. ` +
        `Expected Chosen for each of them, got none for slot ${unsent}`,
    );
  });

  test("all learners apply the same log under random faults", async () => {
    await fuzz(scenarios.log, work);
  });
});

describe("Costs and conventions", () => {
  test("catching up transfers only the slots that are missing", () =>
    checkLeader(work, { learning: true, rivals: true, gradesMinorRules: true }, 15));
});
