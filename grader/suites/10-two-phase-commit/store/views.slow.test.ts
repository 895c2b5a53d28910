import assert from "node:assert/strict";
import { expect, test } from "vitest";
import { assertRecords, checkViews, type NodeObservation } from "#cluster/stores/test-views.ts";
import type { Json } from "#lib/sim";
import type { TransactionId, Work } from "#protocol/10-two-phase-commit";
import { type BankCall, coordinators, placement, store } from "./index.ts";

/** What our participant stores under "transaction/ID". */
interface TransactionRecord {
  readonly state: "prepared" | "committed" | "aborted";
  readonly work?: Work;
}

const stateNames = { prepared: "in doubt", committed: "commit", aborted: "abort" };

function checkParticipant({ status, readSection, instances }: NodeObservation): void {
  const { disk } = instances[0]!;
  const getRecord = (id: TransactionId) => disk.get<TransactionRecord>(`transaction/${id}`);
  const ids = disk.keys("transaction/").map((key) => key.slice("transaction/".length));
  const named = status.match(/n\d-\d+-\d+/g) ?? [];
  if (status.startsWith("is in doubt"))
    for (const id of named) assert.equal(getRecord(id)?.state, "prepared");
  else for (const id of named) assert.ok(status.startsWith("may be in doubt"), id);
  for (const [id, cell] of readSection("transaction", ids))
    if (cell !== null) assert.equal(cell, stateNames[getRecord(id)!.state]);
  for (const [account, holder] of readSection("lock", Object.keys(placement))) {
    if (holder === null) continue;
    assert.equal(getRecord(holder)?.state, "prepared");
    assert.ok(getRecord(holder)!.work!.some((action) => action.account === account));
  }
}

function createCheck(shown: Set<string>) {
  /** Our coordinator deletes a commit record once it has been acknowledged. */
  const committed = new Set<TransactionId>();
  const aborted = new Set<TransactionId>();
  return (observation: NodeObservation) => {
    const { self, readSection, instances } = observation;
    const { disk } = instances[0]!;
    assertRecords(readSection("record"), disk);
    for (const cell of readSection("transaction").values()) shown.add(cell!);
    if (!coordinators.includes(self) && readSection("lock").size > 0) shown.add("lock");
    if (!coordinators.includes(self)) return checkParticipant(observation);
    for (const key of disk.keys("commit/")) committed.add(key.slice("commit/".length));
    for (const [id, cell] of readSection("transaction")) {
      if (cell === "abort") aborted.add(id);
      else assert.ok(cell === "commit" && committed.has(id));
    }
    for (const id of aborted) assert.ok(!committed.has(id));
  };
}

test("status and show state nothing false under random faults", async () => {
  const shown = new Set<string>();
  const statuses = await checkViews(store, {
    count: 4,
    classes: ["Coordinator", "Participant"],
    pickRequest(self, random) {
      const add = (account: string, amount: number): Work => [{ op: "add", account, amount, ref: "test" }];
      const call: BankCall = {
        work: { n2: add(random.pick(["A", "C"]), -1), n3: add(random.pick(["B", "D"]), 1) },
        isLast: false,
      };
      return coordinators.includes(self) ? { custom: call as unknown as Json } : undefined;
    },
    createCheck: () => createCheck(shown),
  });
  expect([...shown].sort()).toEqual(["abort", "commit", "in doubt", "lock"]);
  expect([...statuses]).toEqual(
    expect.arrayContaining([
      "is in doubt about nN-N-N",
      "may be in doubt about nN-N-N from before it restarted",
    ]),
  );
});
