import type { QuestionTemplate } from "#engine/course/question.ts";
import type { Random } from "#lib/random";
import type { Cell, Condition, Document, Exercise, Revision, SSTable } from "#protocol/16-nosql-models";
import { lostSector } from "./log.ts";
import { leaves, staleParent } from "./runs.ts";

function formatCondition(condition: Condition): string {
  if (condition.is === "elemMatch")
    return `one element of ${condition.path} has ${condition.where.map(formatCondition).join(" and ")}`;
  if (condition.is === "exists") return `${condition.path} ${condition.to ? "exists" : "doesn't exist"}`;
  return `${condition.path} ${condition.is} ${JSON.stringify(condition.to)}`;
}

/** Asks whether conditions on an array match, with and without elemMatch. */
const matches: QuestionTemplate<Exercise> = {
  name: "16.9/matches",
  make(work, { random }) {
    const item = () => ({ kind: random.pick(["book", "lamp"]), price: random.between(1, 9) * 10 });
    const document: Document = {
      name: random.pick(["ann", "bob"]),
      items: Array.from({ length: random.between(2, 3) }, item),
    };
    // Take the kind from one element and the price from another.
    const [one, other] = random.shuffle(document.items as ReturnType<typeof item>[]);
    const kind = one?.kind ?? "";
    const price = other?.price ?? 0;
    const isElemMatch = random.chance(0.5);
    const buildConditions = (prefix: string): Condition[] => [
      { path: `${prefix}kind`, is: "=", to: kind },
      { path: `${prefix}price`, is: random.pick(["<", ">="] as const), to: price },
    ];
    const where: Condition[] = isElemMatch
      ? [{ path: "items", is: "elemMatch", where: buildConditions("") }]
      : buildConditions("items.");
    const isFound = work.matches(document, where);
    return {
      setting: "A document store checks this order against the query below it:",
      run: [
        `name: ${document.name}`,
        ...(document.items as { kind: string; price: number }[]).map(
          (element) => `items: kind ${element.kind}, price ${element.price}`,
        ),
        "",
        `where ${where.map(formatCondition).join(" and ")}`,
      ],
      question: "Does the order match?",
      answer: isFound ? "yes" : "no",
      distractors: ["yes", "no"],
      next: [],
      explanation: isElemMatch
        ? "This is an elemMatch, so a single element must satisfy all the conditions."
        : "Without elemMatch, each condition can be satisfied by a different element.",
    };
  },
};

function generateLeaves(random: Random): Revision[] {
  const letters = "0123456789abcdef";
  return Array.from({ length: random.between(2, 4) }, (_, i) => {
    const number = random.pick([2, 3, 9, 10]);
    const hash = Array.from({ length: 8 }, () => random.pick([...letters])).join("");
    return {
      history: [`${number}-${hash}`],
      isDeleted: random.chance(0.3),
      body: { title: "wxyz"[i] as string },
    };
  });
}

/** Asks how many posts survive under keys that may collide. */
const keys: QuestionTemplate<Exercise> = {
  name: "16.1/keys",
  make(_work, { random }) {
    const posts = [95, 95, 95, 96, 96, 97].map((second) => ({
      channel: random.pick(["help", "live"]),
      author: random.pick(["alice", "bob", "cat"]),
      second,
    }));
    const partitionKey = random.pick(["channel", "author"] as const);
    const pairs = new Set(posts.map((post) => `${post[partitionKey]} at ${post.second}`));
    return {
      setting: `A Cassandra table has the ${partitionKey} as its partition key, and the second as its sort key. It gets these posts:`,
      run: posts.map(
        ({ channel, author, second }) => `second ${second}   channel ${channel}   author ${author}`,
      ),
      question: "How many rows does it hold afterward?",
      answer: String(pairs.size),
      distractors: ["3", "4", "5", "6"],
      next: [],
      explanation: `A post replaces any row that has the same two keys, so one row remains for each of these: ${[...pairs].join(", ")}.`,
    };
  },
};

/** Asks which of several conflicting leaves wins. */
const winner: QuestionTemplate<Exercise> = {
  name: "16.1/winner",
  codePart: "16.2",
  make(work, { random }) {
    const leaves = generateLeaves(random);
    const found = work.winner(leaves);
    const name = (leaf: Revision | null) =>
      leaf === null ? "none: it is deleted" : (leaf.history[0] as string);
    return {
      setting:
        "Several devices edited the same document while offline, and have since synced. " +
        "These are the leaves of its revision tree, in no particular order.",
      run: leaves.map(
        (leaf) =>
          `${name(leaf).padEnd(12)}${leaf.isDeleted ? "deletes the document" : `title ${(leaf.body as { title: string }).title}`}`,
      ),
      question: "Which revision is the winner?",
      answer: name(found),
      distractors: [...leaves.map(name), "none: it is deleted"],
      next: [],
      explanation:
        "A live leaf beats a deleted one. After that the higher generation wins, compared numerically, " +
        "and then the higher hash. The rule is deterministic, so replicas agree without communicating.",
    };
  },
};

/** Asks what a slice returns after column and family deletions. */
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
        timestamp: times[i] as number,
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
    // A buggy submission may return tombstones. Omit them, or a distractor could also be true.
    const text = (subset: readonly Cell[]) =>
      subset.flatMap(({ column, value }) => (value === null ? [] : [`${column} = ${value}`])).join(", ") ||
      "nothing";
    const written = cells.filter(({ value }) => value !== null);
    const pickNewest = (subset: readonly Cell[]) =>
      ["login:mon", "login:tue"].flatMap((column) =>
        subset
          .filter((cell) => cell.column === column)
          .sort((left, right) => right.timestamp - left.timestamp)
          .slice(0, 1),
      );
    const columnsOnly = pickNewest(cells.filter(({ column }) => column !== "login:")).filter(
      ({ value }) => value !== null,
    );
    return {
      setting: "A wide-column store has received these timestamped writes to the row ann, in this order.",
      run: cells.map(
        ({ column, timestamp, value }) =>
          `timestamp ${timestamp}   ` +
          (value === null
            ? `delete ${column === "login:" ? "the column family login" : column}`
            : `${column} = ${value}`),
      ),
      question: "What does a slice with one version per column return?",
      answer: text(found),
      distractors: [
        text(pickNewest(written)),
        text(columnsOnly),
        "nothing",
        text(pickNewest(written).slice(0, 1)),
        text(pickNewest(written).slice(1)),
      ],
      next: [],
      explanation:
        "Timestamps decide, not arrival order. A tombstone hides cells with the same " +
        "or a lower timestamp, and a family tombstone does so in every column of the family.",
    };
  },
};

/** Asks for the output of a compaction. */
const merge: QuestionTemplate<Exercise> = {
  name: "16.6/merge",
  make(work, { random }) {
    const keys = [..."abcd"];
    const sstables: SSTable[] = Array.from({ length: random.between(2, 3) }, () =>
      keys
        .filter(() => random.chance(0.6))
        .map((key) => [key, random.chance(0.35) ? null : String(random.between(1, 99))] as const),
    );
    const hasOlder = random.chance(0.5);
    const text = (sstable: SSTable) =>
      sstable.length === 0
        ? "nothing"
        : sstable.map(([key, value]) => (value === null ? `${key} deleted` : `${key} = ${value}`)).join(", ");
    const merged = work.compact(sstables, hasOlder);
    const other = work.compact(sstables, !hasOlder);
    const reversed = work.compact(sstables.toReversed(), hasOlder);
    if (!JSON.stringify(sstables).includes("null") || sstables.some((sstable) => sstable.length === 0))
      return undefined;
    // The explanation is about tombstones, so one must be the newest entry for its key.
    if (text(other) === text(merged)) return undefined;
    // Detect which end of the array the submission treats as the newest.
    const isNewestFirst = text(work.compact([[["k", "1"]], [["k", "2"]]], false)) === "k = 1";
    const newestFirst = isNewestFirst ? sstables : sstables.toReversed();
    return {
      setting:
        "An LSM tree compacts these SSTables into one. " +
        (hasOlder
          ? "It also has older SSTables, which aren't part of this compaction."
          : "It has no other SSTables."),
      run: newestFirst.map(
        (sstable, i) =>
          `${i === 0 ? "newest" : i === sstables.length - 1 ? "oldest" : "      "}   ${text(sstable)}`,
      ),
      question: "What does the new SSTable contain?",
      answer: text(merged),
      distractors: [text(other), text(reversed), text(merged.slice(1))],
      next: [],
      explanation: hasOlder
        ? "The newest entry for each key survives, even a tombstone, since it may still shadow a value in an older SSTable."
        : "The newest value for each key survives. Tombstones can be dropped, since no older SSTable remains for them to shadow.",
    };
  },
};

export const templates: readonly QuestionTemplate<Exercise>[] = [
  keys,
  leaves,
  staleParent,
  matches,
  winner,
  slice,
  merge,
  lostSector,
];
