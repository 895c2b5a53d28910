import { expect, test } from "vitest";
import { drawHistory } from "#quiz/choices.ts";
import { listFingerprints } from "./fingerprint.ts";

type Question = Parameters<typeof listFingerprints>[0];
type Substance = Parameters<typeof listFingerprints>[1];

const isSame = (a: Question, b: Question, substance?: Substance) =>
  listFingerprints(a, substance).some((fingerprint) => listFingerprints(b, substance).includes(fingerprint));

const original: Question = {
  setting: "ann's balance is on three replicas, and 1 follower has it.",
  run: [
    "  1     15 ms  n1 → n2  Write key = x, balance = 80",
    "  2     40 ms  n1 ⇢ n3  Write key = x, balance = 30  ✗ lost by the network",
  ],
  question: "Now n1 crashes. What survives, and where?",
  answer: "80 on n2",
};

/** Replaces each string with its counterpart everywhere, in a single pass. */
function edit(question: Question, changes: { [from: string]: string }): Question {
  const pattern = new RegExp(Object.keys(changes).join("|"), "g");
  return JSON.parse(JSON.stringify(question).replace(pattern, (from) => changes[from] as string));
}

test.each<{ [from: string]: string }>([
  { n1: "n3", n2: "n1", n3: "n2" },
  { ann: "bob", "= x": "= y" },
  { "15 ms": "95 ms", "40 ms": "99 ms" },
  { 80: "55", 30: "70" },
  { three: "five", "1 follower has": "2 followers have" },
])("a question with the changes %j is the same in substance", (changes) => {
  expect(edit(original, changes)).not.toEqual(original);
  expect(isSame(original, edit(original, changes))).toBe(true);
});

test.each<{ [from: string]: string }>([
  { "on n2": "on n3" },
  { "80 on": "110 on" },
  { "lost by the network": "in flight" },
  { crashes: "is partitioned" },
])("a question with the changes %j is new", (changes) => {
  expect(isSame(original, edit(original, changes))).toBe(false);
});

test.each<[Substance, Question]>([
  [["order"], { ...original, run: original.run.toReversed() }],
  [["numbers"], edit(original, { 30: "90" })],
  [["roles"], edit(original, { "Now n1": "Now n3" })],
])("a change in %j counts only if the template says so", (substance, changed) => {
  expect(isSame(original, changed)).toBe(true);
  expect(isSame(original, changed, substance)).toBe(false);
});

test("two histories are the same if the same operations overlap", () => {
  const bar = (label: string, from: number) => ({ label, from, to: from + 6 });
  const history = (start: number) => ({ ...original, ...drawHistory([bar("a", 0), bar("b", start)], 3) });
  expect(isSame(history(1), history(4))).toBe(true);
  expect(isSame(history(1), history(9))).toBe(false);
});

test("a revision's hash is never mistaken for the name of a node", () => {
  const revise = (id: string) => edit(original, { 80: id });
  expect(isSame(revise("2-a1234567"), revise("9-f3ebc6c5"))).toBe(true);
});
