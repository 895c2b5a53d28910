import { example, jsonEquals, type PropertyList } from "#lib/check";
import { app, NodeHarness } from "#lib/sim";
import { computeRevisionId, type Exercise, type Revision } from "#protocol/16-nosql-models";

/** Creates a revision with this body as a child of `parent`. */
const edit = (body: string, parent?: Revision): Revision => {
  const content = { isDeleted: false, body };
  return {
    ...content,
    history: [computeRevisionId(parent?.history[0] ?? null, content), ...(parent?.history ?? [])],
  };
};
const first = edit("a");
const [left, right] = [edit("b", first), edit("c", first)];

const config = { memtableSize: 2, maxSSTables: 2 };

const order = {
  items: [
    { name: "tea", price: 5 },
    { name: "cup", price: 12 },
  ],
};

const sstables = [
  [
    ["a", null],
    ["b", "2"],
  ],
  [["a", "1"]],
] as const;

export const properties = ({ matches, winner, merge, slice, LsmStore, compact }: Exercise): PropertyList => [
  example("elemMatch requires one element to satisfy all its conditions", () => {
    const where = [
      { path: "name", is: "=", to: "tea" },
      { path: "price", is: ">=", to: 10 },
    ] as const;
    const independent = where.map((condition) => ({ ...condition, path: `items.${condition.path}` }));
    return matches(order, independent) && !matches(order, [{ path: "items", is: "elemMatch", where }]);
  }),

  example("replicas pick the same winner, whatever order revisions arrive in", () => {
    const [a, b] = [
      [first, left, right],
      [right, left, first],
    ].map((all) => {
      return all.reduce<Revision[]>((leaves, revision) => merge(leaves, revision), []);
    });
    return a!.length === 2 && b!.length === 2 && jsonEquals(winner(a!), winner(b!));
  }),

  example("a family tombstone hides older cells in its family, and nothing else", () => {
    const cell = (column: string, timestamp: number, value: string | null) => ({
      row: "r",
      column,
      timestamp,
      value,
    });
    const cells = [
      cell("f:a", 1, "old"),
      cell("f:b", 3, "new"),
      cell("f:", 2, null),
      cell("g:a", 1, "other"),
    ];
    const found = slice(cells, { row: "r", from: "", to: null, limit: 9, versions: 9, isDescending: false });
    return jsonEquals(
      found.map(({ value }) => value),
      ["new", "other"],
    );
  }),

  example("a Get returns the latest write, even with a crash after every Put", () => {
    const store = new NodeHarness(new LsmStore(config), { self: "s1", peers: [] });
    const puts = ["a", "b", "a", "c", "a", "d", "b", "a"];
    for (const [seq, key] of puts.entries()) {
      store.receive(app, { type: "Put", seq, key, value: seq === 6 ? null : `${seq}` });
      store.advance(5);
      store.crash();
      store.restart(new LsmStore(config));
    }
    const values = ["a", "b", "c"].map((key, i) => {
      const [reply] = [...store.receive(app, { type: "Get", seq: 100 + i, key }), ...store.advance(5)];
      return reply?.message.type === "Value" ? reply.message.value : "no reply";
    });
    return jsonEquals(values, ["7", null, "3"]);
  }),

  example("compaction keeps a tombstone while an older SSTable may contain the key", () => {
    return jsonEquals(
      [true, false].map((hasOlder) => compact(sstables, hasOlder)),
      [sstables[0], [["b", "2"]]],
    );
  }),
];
