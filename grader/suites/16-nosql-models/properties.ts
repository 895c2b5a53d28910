import { example, jsonEquals, type PropertyList } from "#lib/check";
import { app, NodeHarness } from "#lib/sim";
import { type Exercise, type Revision, revisionId } from "#protocol/16-nosql-models";

/** A revision with this text, made from another one. */
const edit = (body: string, parent?: Revision): Revision => {
  const made = { isDeleted: false, body };
  return { ...made, line: [revisionId(parent?.line[0] ?? null, made), ...(parent?.line ?? [])] };
};
const first = edit("a");
const [left, right] = [edit("b", first), edit("c", first)];

const config = { memtableSize: 2, mostSegments: 2 };

const order = {
  items: [
    { name: "tea", price: 5 },
    { name: "cup", price: 12 },
  ],
};

const segments = [
  [
    ["a", null],
    ["b", "2"],
  ],
  [["a", "1"]],
] as const;

export const properties = ({
  matches,
  winner,
  merge,
  slice,
  Store,
  mergeSegments,
}: Exercise): PropertyList => [
  example("an element of a list meets all conditions of a `some` alone", () => {
    const where = [
      { path: "name", is: "=", to: "tea" },
      { path: "price", is: ">=", to: 10 },
    ] as const;
    const apart = where.map((it) => ({ ...it, path: `items.${it.path}` }));
    return matches(order, apart) && !matches(order, [{ path: "items", is: "some", where }]);
  }),

  example("all replicas choose the same winner, in whatever order revisions arrive", () => {
    const [a, b] = [
      [first, left, right],
      [right, left, first],
    ].map((all) => {
      return all.reduce<Revision[]>((leaves, it) => merge(leaves, it), []);
    });
    return a!.length === 2 && b!.length === 2 && jsonEquals(winner(a!), winner(b!));
  }),

  example("a tombstone deletes what is as old or older, and no more", () => {
    const cell = (column: string, at: number, value: string | null) => ({ row: "r", column, at, value });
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

  example("a store gives what was stored last, whatever crashes there were", () => {
    const store = new NodeHarness(new Store(config), { self: "s1", peers: [] });
    const puts = ["a", "b", "a", "c", "a", "d", "b", "a"];
    for (const [seq, key] of puts.entries()) {
      store.receive(app, { type: "Put", seq, key, value: seq === 6 ? null : `${seq}` });
      store.crash();
      store.restart(new Store(config));
    }
    const values = ["a", "b", "c"].map((key, i) => {
      const [answer] = store.receive(app, { type: "Get", seq: 100 + i, key });
      return answer?.message.type === "Value" ? answer.message.value : "no answer";
    });
    return jsonEquals(values, ["7", null, "3"]);
  }),

  example("a merge keeps a tombstone as long as an older segment may have the key", () => {
    return jsonEquals(
      [true, false].map((hasOlder) => mergeSegments(segments, hasOlder)),
      [segments[0], [["b", "2"]]],
    );
  }),
];
