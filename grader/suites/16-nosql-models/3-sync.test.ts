import { test } from "vitest";
import { app } from "#lib/sim";
import { pluralize } from "#lib/trace";
import { type Exercise, type Named, type ReplicaMessage, revisionId } from "#protocol/16-nosql-models";
import * as work from "#work/16-nosql-models";
import { assertEqual, assertThat, crashPoints, fuzz, runScenario } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import { idsOf, revision } from "./unit/2-revisions.ts";
import { type ReplicaClass, ReplicaHarness, sorted } from "./unit/replica-harness.ts";

const { Replica }: Exercise = work;

test("an edit follows the revision that was read (invariant 6)", () => {
  const n1 = new ReplicaHarness(Replica);
  assertEqual(n1.open("bob"), [], "The document bob isn't there yet. Its leaves");
  for (const id of ["bob", "", "__proto__", "bo"]) {
    let parent: string | null = null;
    for (const body of ["a", 0, false, "a", null]) {
      const isDeleted = body === null;
      const expected: string = revisionId(parent, { isDeleted, body });
      const before = parent;
      parent = n1.edited(id, parent, body, isDeleted);
      assertEqual(
        parent,
        expected,
        `An edit of ${JSON.stringify(id)} had the parent ${before}. The id of the new revision`,
      );
      const leaves = n1.open(id);
      assertEqual(
        leaves.map(({ line, ...rest }) => ({ ...rest, line: line.slice(0, 2) })),
        [{ isDeleted, body, line: before ? [expected, before] : [expected] }],
        `Then the document was opened. Its leaves, with the first two ids of each line (invariant 6)`,
      );
    }
    n1.edited(id, parent, "back again");
    assertEqual(
      n1.open(id).length,
      1,
      "The document was deleted, and the parent of the next edit was the deletion. The number of leaves (invariant 6)",
    );
  }
});

test("an edit of an old revision writes nothing (invariant 6)", () => {
  const n1 = new ReplicaHarness(Replica);
  const first = n1.edited("bob", null, "a");
  const second = n1.edited("bob", first, "b");
  for (const [parent, text] of [
    [first, `the revision ${first}, which was edited already`],
    [null, "no revision, as if the document were new"],
    ["2-never", "a revision that n1 doesn't know"],
  ] as const) {
    const answer = n1.edit("bob", parent, "c");
    assertEqual(
      [answer?.type, idsOf(n1.open("bob"))],
      ["Outdated", [second]],
      `An edit arrived whose parent is ${text}. The answer, and the leaves after it (invariant 6)`,
    );
  }
  assertEqual(
    [n1.edit("new", first, "c")?.type, n1.open("new")],
    ["Outdated", []],
    "An edit of a document arrived that n1 doesn't have, and its parent is a revision. The answer, and the leaves after it (invariant 6)",
  );
  const third = n1.edited("bob", second, null, true);
  assertEqual(
    [n1.edit("bob", null, "c")?.type, idsOf(n1.open("bob"))],
    ["Outdated", [third]],
    "bob was deleted, and an edit arrived whose parent isn't the deletion. The answer, and the leaves after it (invariant 6)",
  );
  assertEqual(
    [n1.edit("bob", first, "b")?.type, idsOf(n1.open("bob"))],
    ["Outdated", [third]],
    `bob was changed from "a" to "b", and then deleted. A new edit changes "a" to "b" once more, but its parent ${first} is no longer a leaf. The answer, and the leaves after it (invariant 6)`,
  );
});

/** What another device has done arrives, and makes a conflict. */
function conflict(Replica: ReplicaClass, peer = "n2") {
  const n1 = new ReplicaHarness(Replica);
  const first = n1.edited("bob", null, "a");
  const own = n1.edited("bob", first, "b");
  const other = revision(`3-f 2-f ${first}`);
  const docs: ReplicaMessage = { type: "BulkDocs", upTo: 4, documents: [{ id: "bob", revision: other }] };
  assertEqual(
    n1.hear(peer, docs, "Checkpoint")?.upTo,
    4,
    `${peer} sent BulkDocs with upTo = 4. The upTo of the Checkpoint`,
  );
  return { n1, own, other };
}

test("the application sees the winner and the conflicts (invariants 3 and 4)", () => {
  const { n1, own, other } = conflict(Replica);
  assertEqual(
    n1.open("bob").map(({ line }) => line[0]),
    ["3-f", own],
    "n1's device and n2's device have both changed bob. The leaves, with the winner first (invariants 3 and 4)",
  );
  n1.edited("bob", "3-f", "both", false);
  n1.edited("bob", own, null, true);
  const leaves = n1.open("bob");
  assertEqual(
    leaves.map(({ isDeleted, body }) => [isDeleted, body]),
    [
      [false, "both"],
      [true, null],
    ],
    "Then a person wrote both changes into the winner, and deleted the other leaf. Whether each leaf is deleted, and its body (invariant 6)",
  );
  assertEqual(leaves[0]?.line.slice(1), other.line, "The line of the winner, without its own id");
});

test("a replica offers a peer what has changed since the peer's last Checkpoint (invariants 5 and 7)", () => {
  const { n1, own } = conflict(Replica, "n22");
  const tea = n1.edited("tea", null, 5);
  const all = [
    { id: "bob", revisions: ["3-f", own].sort() },
    { id: "tea", revisions: [tea] },
  ];
  const offer = n1.offered("n22");
  assertEqual(
    sorted(offer?.changed),
    all,
    "bob has two leaves, and tea has one. What n1 offers to n22 (invariants 4 and 5)",
  );
  assertEqual(
    sorted(n1.offered("n2")?.changed),
    all,
    "n2 has sent no Checkpoint yet. What n1 offers to n2, each time that the timer runs out (invariants 4 and 5)",
  );
  n1.node.receive("n22", { type: "Checkpoint", upTo: offer!.upTo });
  assertThat(
    n1.offered("n22") === undefined,
    "n22 has confirmed everything, and nothing has changed since then. n1 shouldn't send Changes to n22",
  );
  assertThat(
    n1.offered("n2") !== undefined,
    "n22 has confirmed everything, but n2 hasn't. n1 should send Changes to n2 (invariant 5)",
  );
  n1.node.receive("n2", { type: "Checkpoint", upTo: offer!.upTo });
  assertThat(
    n1.offered("n2") === undefined,
    "Now n2 has confirmed everything, too. n1 shouldn't send Changes to n2",
  );
  n1.node.clockErrorMs = -10_000;
  const jam = n1.edited("jam", null, 6);
  n1.node.receive("n22", { type: "Checkpoint", upTo: 0 });
  assertEqual(
    sorted(n1.offered("n22")?.changed),
    [{ id: "jam", revisions: [jam] }],
    "Then the clock of n1 was set back by 10 s, jam was written, and an old Checkpoint of n22 arrived late. What n1 offers to n22 (invariant 7)",
  );
});

test("a replica asks only for the revisions that it lacks (invariant 7)", () => {
  const { n1, own, other } = conflict(Replica);
  const parent = other.line[1]!;
  const offer = (revisions: readonly string[]): ReplicaMessage => ({
    type: "Changes",
    upTo: 9,
    changed: [
      { id: "bob", revisions },
      { id: "tea", revisions: ["1-c"] },
    ],
  });
  const diff = n1.hear("n2", offer(["3-f", "2-d", parent, own]), "RevsDiff");
  assertEqual(
    [diff?.upTo, sorted(diff?.missing)],
    [
      9,
      [
        { id: "bob", revisions: ["2-d"] },
        { id: "tea", revisions: ["1-c"] },
      ],
    ],
    `n1 has bob with the leaves 3-f and ${own}, and ${parent} is in the line of a leaf. n2 offers these three revisions, 2-d, and tea with 1-c. The upTo of the RevsDiff, and what n1 lacks (invariant 7)`,
  );
  const known: ReplicaMessage = { type: "Changes", upTo: 10, changed: [{ id: "bob", revisions: [own] }] };
  assertEqual(
    n1.hear("n2", known, "Checkpoint")?.upTo,
    10,
    "n2 offers only revisions that n1 has. The upTo of the Checkpoint (invariant 7)",
  );
  assertThat(
    n1.last(n1.node.sent, "n2", "RevsDiff")?.upTo !== 10,
    "n2 offered only revisions that n1 has, but n1 sent RevsDiff (invariant 7)",
  );
});

/** Carries the messages of one sync from a replica to a new one, and looks at all documents there. */
function expectCopied(Replica: ReplicaClass, n1: ReplicaHarness, ids: readonly string[]): void {
  const n2 = new ReplicaHarness(Replica);
  const offer = n1.offered("n2");
  const diff = offer && n2.hear("n1", offer, "RevsDiff");
  const docs = diff && n1.hear("n2", diff, "BulkDocs");
  if (docs) n2.hear("n1", docs, "Checkpoint");
  const named = (all: readonly Named[] | undefined, id: string) =>
    sorted(all).flatMap((it) => (it.id === id ? it.revisions : []));
  for (const id of ids) {
    const leaves = idsOf(n1.open(id));
    const text = `n1 has ${ids.length} documents, and n2 has none. The document ${JSON.stringify(id)} has ${pluralize(leaves.length, "leaf", "leaves")}`;
    assertEqual(named(offer?.changed, id), leaves, `${text}. What n1 offers of it in Changes (invariant 5)`);
    assertEqual(named(diff?.missing, id), leaves, `${text}. What n2 asks for in RevsDiff (invariant 5)`);
    assertEqual(idsOf(n2.open(id)), leaves, `${text}. What n2 has after a single BulkDocs (invariant 5)`);
  }
}

test("a replica sends the revisions that a peer lacks (invariant 7)", () => {
  const { n1, own, other } = conflict(Replica);
  const ask: ReplicaMessage = {
    type: "RevsDiff",
    // The last change of n1 is number 3.
    upTo: 2,
    missing: [{ id: "bob", revisions: ["3-f", "2-gone"] }],
  };
  const docs = n1.hear("n22", ask, "BulkDocs");
  assertEqual(
    [docs?.upTo, docs?.documents],
    [2, [{ id: "bob", revision: other }]],
    `bob has the leaves 3-f and ${own}. n22 lacks 3-f, and also 2-gone, which is no leaf here. The upTo of the RevsDiff is 2. The upTo of the BulkDocs, and its documents (invariant 7)`,
  );
  for (const id of ["", "bo", "bob/bo", "__proto__", "constructor"]) n1.edited(id, null, id);
  expectCopied(Replica, n1, ["bob", "", "bo", "bob/bo", "__proto__", "constructor"]);
});

// At each moment of an edit and of a sync: what was answered is there after the restart, and is offered to the others.
test("confirmed edits survive a crash at any moment (invariants 4 and 5)", () => {
  const id = "bob";
  const other = revision("2-f 1-f");
  for (const [from, message, kind] of [
    [app, { type: "Edit", seq: 9, id, parent: null, isDeleted: false, body: "b" }, "Edited"],
    ["n2", { type: "BulkDocs", upTo: 4, documents: [{ id, revision: other }] }, "Checkpoint"],
  ] as const) {
    const calm = new ReplicaHarness(Replica);
    calm.node.receive(from, message);
    for (const { count, kept, text } of crashPoints("n1", calm.node.effects)) {
      const n1 = new ReplicaHarness(Replica);
      const tea = n1.edited("tea", null, 5);
      n1.node.receive("n22", { type: "Checkpoint", upTo: n1.offered("n22")?.upTo ?? 0 });
      // Nothing may be unsynced when the handler begins, because the crash counts the writes.
      n1.crashAndRestart("all");
      const sent = n1.receiveCrashAndRestart(from, message, { count, kept }).before;
      const leaves = idsOf(n1.open(id));
      const told = `n1 handled ${message.type}. ${text}`;
      if (sent.some((it) => it.message.type === kind))
        assertThat(
          leaves.length === 1,
          `${told}. n1 had answered ${kind}, but after the restart bob has no leaves (invariant 4)`,
        );
      const offer = n1.offered("n22");
      const changed = sorted(offer?.changed).filter((it) => it.id === id);
      assertEqual(
        changed,
        leaves.length > 0 ? [{ id, revisions: leaves }] : [],
        `${told}. After the restart, bob has ${pluralize(leaves.length, "leaf", "leaves")}. What n1 tells n22 about bob (invariant 5)`,
      );
      assertEqual(idsOf(n1.open("tea")), [tea], `${told}. The leaves of another document`);
    }
  }
});

test("without faults, all replicas get all edits (invariants 4 and 5)", () => {
  runScenario(scenarios.calm, work, { minCompleted: 24 });
});

test("all replicas get all edits, in spite of crashes and lost messages (invariants 4 and 5)", async () => {
  await fuzz(scenarios.replicas, work, { minCompleted: 40 });
});
