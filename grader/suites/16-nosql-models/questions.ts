import type { Random } from "#lib/random";
import type { Cell, Condition, Document, Exercise, Revision, Segment } from "#protocol/16-nosql-models";
import type { QuestionTemplate } from "../../course/question.ts";
import { leaves, outdated } from "./questions/runs.ts";

function conditionText(condition: Condition): string {
  if (condition.is === "some")
    return `one of ${condition.path} has ${condition.where.map(conditionText).join(" and ")}`;
  if (condition.is === "exists") return `${condition.path} is ${condition.to ? "" : "not "}there`;
  return `${condition.path} ${condition.is} ${JSON.stringify(condition.to)}`;
}

/** Lists in documents, and conditions about them. */
const matches: QuestionTemplate<Exercise> = {
  name: "16.1/matches",
  make(work, { random }) {
    const item = () => ({ kind: random.pick(["book", "lamp"]), price: random.between(1, 9) * 10 });
    const document: Document = {
      name: random.pick(["ann", "bob"]),
      items: Array.from({ length: random.between(2, 3) }, item),
    };
    // What one element is like, and the other one costs.
    const [one, other] = random.shuffle(document.items as ReturnType<typeof item>[]);
    const [kind, price] = [one?.kind ?? "", other?.price ?? 0];
    const isSome = random.chance(0.5);
    const about = (prefix: string): Condition[] => [
      { path: `${prefix}kind`, is: "=", to: kind },
      { path: `${prefix}price`, is: random.pick(["<", ">="] as const), to: price },
    ];
    const where: Condition[] = isSome ? [{ path: "items", is: "some", where: about("") }] : about("items.");
    const isFound = work.matches(document, where);
    return {
      setting: "A document store checks this order against the query below it:",
      run: [
        `name: ${document.name}`,
        ...(document.items as { kind: string; price: number }[]).map(
          (it) => `items: kind ${it.kind}, price ${it.price}`,
        ),
        "",
        `where ${where.map(conditionText).join(" and ")}`,
      ],
      question: "Does the order match?",
      answer: isFound ? "yes" : "no",
      distractors: ["yes", "no"],
      next: [],
      explanation: isSome
        ? "“One of” means that a single element has to meet all of the conditions."
        : "Each condition has to be met by some item, but it needn't be the same item for both.",
    };
  },
};

function someLeaves(random: Random): Revision[] {
  const letters = "0123456789abcdef";
  return Array.from({ length: random.between(2, 4) }, (_, i) => {
    const number = random.pick([2, 3, 9, 10]);
    const hash = Array.from({ length: 8 }, () => random.pick([...letters])).join("");
    return {
      line: [`${number}-${hash}`],
      isDeleted: random.chance(0.3),
      body: { title: "wxyz"[i] as string },
    };
  });
}

/** Two devices have changed a document. */
const winner: QuestionTemplate<Exercise> = {
  name: "16.2/winner",
  make(work, { random }) {
    const leaves = someLeaves(random);
    const found = work.winner(leaves);
    const name = (it: Revision | null) => (it === null ? "none: it is deleted" : (it.line[0] as string));
    return {
      setting:
        "Devices have changed the same document while they had no network. Now all have these revisions, in any order. None of them is an edit of another one.",
      run: leaves.map(
        (it) =>
          `${name(it).padEnd(12)}${it.isDeleted ? "deletes the document" : `title ${(it.body as { title: string }).title}`}`,
      ),
      question: "Which revision do all devices show?",
      answer: name(found),
      distractors: [...leaves.map(name), "none: it is deleted"],
      next: [],
      explanation:
        "A deletion loses against every other edit. Then the larger number wins, as a number, and between equal numbers the larger hash. So all devices agree without a word.",
    };
  },
};

/** What is left of a row after deletions. */
const slice: QuestionTemplate<Exercise> = {
  name: "16.4/slice",
  make(work, { random }) {
    const times = random.shuffle([1, 2, 3, 4, 5, 6, 7, 8, 9]);
    const cells: Cell[] = Array.from({ length: random.between(4, 7) }, (_, i) => {
      const isDeletion = i > 1 && random.chance(0.35);
      const column = isDeletion && random.chance(0.4) ? "login:" : `login:${random.pick(["mon", "tue"])}`;
      return {
        row: "ann",
        column,
        at: times[i] as number,
        value: isDeletion ? null : `${random.between(1, 99)}`,
      };
    });
    if (!cells.some(({ value }) => value === null)) return undefined;
    const found = work.slice(cells, {
      row: "ann",
      from: "login:",
      to: null,
      limit: 10,
      versions: 1,
      isDescending: false,
    });
    // Wrong work may return a deletion. As a choice, "login:mon is deleted" would be true, too.
    const text = (some: readonly Cell[]) =>
      some.flatMap(({ column, value }) => (value === null ? [] : [`${column} = ${value}`])).join(", ") ||
      "nothing";
    const written = cells.filter(({ value }) => value !== null);
    const newestOf = (some: readonly Cell[]) =>
      ["login:mon", "login:tue"].flatMap((column) =>
        some
          .filter((it) => it.column === column)
          .sort((a, b) => b.at - a.at)
          .slice(0, 1),
      );
    const columnsOnly = newestOf(cells.filter(({ column }) => column !== "login:")).filter(
      ({ value }) => value !== null,
    );
    return {
      setting: "A wide-column store has received these cells of the row ann, in this order. Each has a time.",
      run: cells.map(
        ({ column, at, value }) =>
          `time ${at}   ${value === null ? `delete ${column === "login:" ? "the whole family login" : column}` : `${column} = ${value}`}`,
      ),
      question: "What does a client read if it asks for the newest value of each column?",
      answer: text(found),
      distractors: [
        text(newestOf(written)),
        text(columnsOnly),
        "nothing",
        text(newestOf(written).slice(0, 1)),
        text(newestOf(written).slice(1)),
      ],
      next: [],
      explanation:
        "The times decide, and not the order of arrival. A deletion hides all that is as old or older, and a family's deletion hides it in all of its columns.",
    };
  },
};

/** Segments become one. */
const merge: QuestionTemplate<Exercise> = {
  name: "16.6/merge",
  make(work, { random }) {
    const keys = [..."abcd"];
    const segments: Segment[] = Array.from({ length: random.between(2, 3) }, () =>
      keys
        .filter(() => random.chance(0.6))
        .map((key) => [key, random.chance(0.35) ? null : String(random.between(1, 99))] as const),
    );
    const hasOlder = random.chance(0.5);
    const text = (segment: Segment) =>
      segment.length === 0
        ? "nothing"
        : segment.map(([key, value]) => (value === null ? `${key} deleted` : `${key} = ${value}`)).join(", ");
    const merged = work.mergeSegments(segments, hasOlder);
    const [other, reversed] = [
      work.mergeSegments(segments, !hasOlder),
      work.mergeSegments(segments.toReversed(), hasOlder),
    ];
    if (!JSON.stringify(segments).includes("null") || segments.some((it) => it.length === 0))
      return undefined;
    // The reason below is about deletions, so one of them must be the newest entry of its key.
    if (text(other) === text(merged)) return undefined;
    // Which end is the newer one shows in what the merge keeps.
    const isNewestFirst = text(work.mergeSegments([[["k", "1"]], [["k", "2"]]], false)) === "k = 1";
    const newestFirst = isNewestFirst ? segments : segments.toReversed();
    return {
      setting: `A store merges these segments into one. ${hasOlder ? "There are older segments, which stay as they are." : "There are no others."}`,
      run: newestFirst.map(
        (segment, i) =>
          `${i === 0 ? "newest" : i === segments.length - 1 ? "oldest" : "      "}   ${text(segment)}`,
      ),
      question: "What is in the new segment?",
      answer: text(merged),
      distractors: [text(other), text(reversed), text(merged.slice(1))],
      next: [],
      explanation: hasOlder
        ? "The newest value of each key stays. A deletion has to stay, too, because it still hides values in older segments."
        : "The newest value of each key stays. A deletion can go, because nothing older is left that it would have to hide.",
    };
  },
};

export const templates: readonly QuestionTemplate<Exercise>[] = [
  leaves,
  outdated,
  matches,
  winner,
  slice,
  merge,
];
