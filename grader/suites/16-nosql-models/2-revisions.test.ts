import { test } from "vitest";
import type { Exercise, RevisionId } from "#protocol/16-nosql-models";
import * as work from "#work/16-nosql-models";
import { assertEqual, assertThat } from "../../testkit/index.ts";
import { idsOf, revision } from "./unit/2-revisions.ts";

const exercise: Exercise = work;

/** In every order, because messages arrive in any. */
function expectWinner(winner: Exercise["winner"], leaves: readonly string[], best: RevisionId): void {
  for (const [i] of leaves.entries()) {
    const turned = [...leaves.slice(i), ...leaves.slice(0, i)];
    for (const order of [turned, turned.toReversed()])
      assertEqual(
        winner(order.map(revision))?.line[0] ?? null,
        best,
        `The leaves are ${order.map((it) => it.split(" ", it.startsWith("†") ? 2 : 1).join(" ")).join(", ")}, where † is a deletion. The winner (invariant 3)`,
      );
  }
}

test("the longest line wins, no matter in which order the leaves come (invariant 3)", () => {
  const { winner } = exercise;
  assertEqual(winner([]), null, "A document has no leaves. The winner");
  for (const [leaves, best] of [
    [["1-a"], "1-a"],
    [["2-b 1-a", "3-a 2-c 1-a"], "3-a"],
    [["2-b 1-a", "2-c 1-a"], "2-c"],
    [["2-B 1-a", "2-a 1-a"], "2-a"],
    [["1-aa", "1-ab", "1-a"], "1-ab"],
    [["9-f 8-a", "10-a 9-a 8-a", "10-0 9-b"], "10-a"],
    [["99-f", "100-0", "11-f"], "100-0"],
  ] as const)
    expectWinner(winner, leaves, best);
});

test("a deleted leaf loses against a leaf that isn't deleted (invariant 3)", () => {
  const { winner } = exercise;
  for (const [leaves, best] of [
    [["† 3-f 2-b 1-a", "2-c 1-a"], "2-c"],
    [["† 2-f 1-a", "2-c 1-a", "† 11-a"], "2-c"],
    [["† 2-f 1-a"], "2-f"],
    [["† 2-f 1-a", "† 10-c 9-a", "† 9-f"], "10-c"],
  ] as const)
    expectWinner(winner, leaves, best);
});

function expectMerged(
  merge: Exercise["merge"],
  rows: readonly (readonly [leaves: readonly string[], news: string, expected: readonly RevisionId[]])[],
): void {
  for (const [texts, news, expected] of rows) {
    const leaves = texts.map(revision);
    const before = JSON.stringify(leaves);
    const merged = merge(leaves, revision(news));
    const text = `The leaves have the lines ${texts.join(" and ") || "of no revision"}. Then ${news} arrives`;
    assertEqual(idsOf(merged), expected, `${text}. The ids of the leaves (invariant 4)`);
    for (const leaf of merged)
      assertThat(
        [...texts, news].some((it) => JSON.stringify(revision(it)) === JSON.stringify(leaf)),
        `${text}, and merge has changed the revision ${leaf.line[0]}: but revisions never change`,
      );
    assertThat(
      JSON.stringify(leaves) === before,
      `${text}. merge has changed the list that it was given, but it should return a new list`,
    );
  }
}

test("a new revision takes the place of the leaves that it has edited (invariant 4)", () => {
  const { merge } = exercise;
  expectMerged(merge, [
    [[], "1-a", ["1-a"]],
    [["1-a"], "2-b 1-a", ["2-b"]],
    [["1-a"], "† 2-b 1-a", ["2-b"]],
    [["1-a"], "11-k 10-j 9-i 1-a", ["11-k"]],
    [["2-b 1-a", "2-c 1-a"], "3-d 2-c 1-a", ["2-b", "3-d"]],
  ]);
});

test("a revision that doesn't know of a leaf makes a conflict with it (invariant 4)", () => {
  const { merge } = exercise;
  expectMerged(merge, [
    [["2-b 1-a"], "2-c 1-a", ["2-b", "2-c"]],
    [["3-d 2-c 1-a"], "2-b 1-a", ["2-b", "3-d"]],
    [["† 3-d 2-c 1-a"], "2-b 1-a", ["2-b", "3-d"]],
    [["1-a"], "1-b", ["1-a", "1-b"]],
    [["† 2-b 1-a"], "† 2-c 1-a", ["2-b", "2-c"]],
    [["2-b 1-a", "2-c 1-a"], "2-d 1-a", ["2-b", "2-c", "2-d"]],
    // The text 11-a ends with the text 1-a.
    [["1-a"], "12-c 11-a 10-b", ["1-a", "12-c"]],
    [["12-c 11-a 10-b"], "1-a", ["1-a", "12-c"]],
  ]);
});

test("a known revision changes nothing (invariant 5)", () => {
  const { merge } = exercise;
  expectMerged(merge, [
    [["2-b 1-a"], "2-b 1-a", ["2-b"]],
    [["3-c 2-b 1-a"], "1-a", ["3-c"]],
    [["† 3-c 2-b 1-a", "2-d 1-a"], "2-b 1-a", ["2-d", "3-c"]],
  ]);
});
