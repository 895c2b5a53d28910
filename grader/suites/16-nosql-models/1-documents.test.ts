import { test } from "vitest";
import { formatValue } from "#lib/trace";
import type { Condition, Document, Exercise, Scalar } from "#protocol/16-nosql-models";
import * as work from "#work/16-nosql-models";
import { assertEqual } from "../../testkit/index.ts";

const exercise: Exercise = work;

type Rows = readonly (readonly [document: Document, where: readonly Condition[], expected: boolean])[];

const is = (path: string, to: Scalar): Condition => ({ path, is: "=", to });

const order: Document = {
  user: "ann",
  total: 0,
  note: null,
  address: { city: "Bern", zip: "3011" },
  tags: ["gift", "late"],
  items: [
    { name: "tea", price: 5, count: 2 },
    { name: "cup", price: 12, count: 1 },
  ],
  gone: [],
};

function expectEach({ matches }: Exercise, rows: Rows, invariant = ""): void {
  for (const [document, where, expected] of rows)
    assertEqual(
      matches(document, where),
      expected,
      `The document is ${formatValue(document, 170)}, and the conditions are ${formatValue(where, 170)}. What matches returns${invariant}`,
    );
}

test("a document is found by its fields", () => {
  expectEach(exercise, [
    [{ user: "ann" }, [is("user", "ann")], true],
    [{ user: "anna" }, [is("user", "ann")], false],
    [{ user: "ann", total: 0 }, [is("user", "ann"), is("total", 0)], true],
    [{ user: "ann", total: 0 }, [is("user", "ann"), is("total", 1)], false],
    [{ user: "ann" }, [], true],
    [order, [is("address.city", "Bern")], true],
    [order, [is("city", "Bern")], false],
    [order, [is("address.zip", 3011)], false],
    [{ isPaid: false }, [is("isPaid", 0)], false],
    [{ isPaid: false }, [is("isPaid", false)], true],
  ]);
});

const exists = (path: string, to: boolean): Condition => ({ path, is: "exists", to });

// Where a field isn't there, it's nothing at all.
test("a field that isn't there has no value", () => {
  const { address } = order;
  expectEach(exercise, [
    [{ note: null }, [is("note", null)], true],
    [{ user: "ann" }, [is("note", null)], false],
    [{ note: null }, [exists("note", true)], true],
    [{ user: "ann" }, [exists("note", false)], true],
    [{ note: null }, [exists("note", false)], false],
    [{ gone: [] }, [exists("gone", true)], true],
    [{ gone: [] }, [exists("gone.price", true)], false],
    [{ gone: [] }, [is("gone", null)], false],
    [{ user: "ann" }, [exists("user.name", true)], false],
    [{ user: "ann" }, [exists("constructor", true)], false],
    [{ user: "ann" }, [exists("user.length", true)], false],
    [{ address } as Document, [exists("address.toString", false)], true],
    [
      JSON.parse('{"__proto__": "x", "constructor": ""}'),
      [is("__proto__", "x"), is("constructor", "")],
      true,
    ],
  ]);
});

const less = (path: string, to: string | number): Condition => ({ path, is: "<", to });

const atLeast = (path: string, to: string | number): Condition => ({ path, is: ">=", to });

test("numbers are compared with numbers, and texts with texts", () => {
  expectEach(exercise, [
    [{ total: 9 }, [less("total", 10)], true],
    [{ total: 10 }, [less("total", 10)], false],
    [{ total: 10 }, [atLeast("total", 10)], true],
    [{ total: "9" }, [less("total", 10)], false],
    [{ total: "9" }, [atLeast("total", "10")], true],
    [{ total: null }, [less("total", 10)], false],
    [{ total: false }, [less("total", 10)], false],
    [{ user: "ann" }, [less("total", 10)], false],
    [{ user: "ann" }, [atLeast("total", 0)], false],
    [{ user: "Zoe" }, [less("user", "ann")], true],
    [{ user: "" }, [less("user", "a")], true],
  ]);
});

const some = (path: string, where: readonly Condition[]): Condition => ({ path, is: "some", where });

test("a path goes on in each element of a list", () => {
  expectEach(exercise, [
    [order, [is("tags", "late")], true],
    [order, [is("tags", "lat")], false],
    [order, [is("items.name", "cup")], true],
    [order, [is("items.price", 6)], false],
    [order, [exists("items.size", false)], true],
    [order, [is("items.name", "tea"), is("items.price", 12)], true],
    [order, [atLeast("items.price", 6), less("items.price", 12)], true],
    [order, [some("items", [is("name", "tea"), is("price", 12)])], false],
    [order, [some("items", [is("name", "cup"), is("price", 12)])], true],
    [order, [some("items", [atLeast("price", 6), less("price", 12)])], false],
    [order, [some("gone", [])], false],
    [{ home: { city: "Bern", zip: "3011" } }, [some("home", [is("city", "Bern"), is("zip", "3011")])], true],
    [{ ratings: [1, 5] }, [atLeast("ratings", 2), less("ratings", 5)], true],
    [{ ratings: [1, 5] }, [some("ratings", [atLeast("", 2), less("", 5)])], false],
    [{ ratings: [1, 4] }, [some("ratings", [atLeast("", 2), less("", 5)])], true],
    [
      { carts: [{ items: [{ name: "tea" }] }, { items: [{ name: "cup" }, { name: "jam" }] }] },
      [some("carts.items", [is("name", "jam")]), is("carts.items.name", "tea")],
      true,
    ],
    [
      { carts: [{ items: [{ name: "tea" }] }, { items: [{ name: "cup" }] }] },
      [some("carts", [is("items.name", "tea"), is("items.name", "cup")])],
      false,
    ],
  ]);
});

// Asked of the work twice: the index of a path, and `matches` with each key that could be in there.
test("an index lists a document once under each of its values (invariant 1)", () => {
  const { indexKeys, matches } = exercise;
  const documents: Document[] = [
    order,
    { tags: ["gift", "gift", null], total: 5 },
    { items: [{ price: 5 }, { price: 5 }, { name: "tea" }, 7], tags: "gift" },
    { items: { price: [12, 5] }, total: false, user: "" },
    { user: { name: "ann" }, note: "null", tags: [] },
    { tags: [5, "5", null, "null"], total: [false, "false", "", 0] },
    {},
  ];
  const keys: Scalar[] = [
    "ann",
    "gift",
    "late",
    "tea",
    "cup",
    "5",
    "false",
    "null",
    "",
    null,
    0,
    5,
    7,
    12,
    false,
    true,
  ];
  for (const document of documents)
    for (const path of ["user", "total", "note", "tags", "items", "items.price", "items.name"]) {
      const text = `The document is ${JSON.stringify(document)}`;
      const found = indexKeys(document, path);
      const expected = keys.filter((key) => matches(document, [is(path, key)]));
      // As JSON, because 5 and "5" are two keys.
      const sorted = (values: readonly Scalar[]) =>
        values.toSorted((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1));
      assertEqual(
        sorted(found),
        sorted(expected),
        `${text}. The keys of the index of ${path}, compared with the values for which matches finds the document (invariant 1)`,
      );
    }
  assertEqual(
    indexKeys({ items: [{ price: 5 }, { price: 12 }, { price: 5 }] }, "items.price").sort(),
    [12, 5],
    "Three items have the prices 5, 12 and 5. The keys of the index of items.price (invariant 1)",
  );
});

test("a search asks one shard only if no other shard can have a matching document (invariant 2)", () => {
  const { asksOneShard } = exercise;
  const rows: readonly (readonly [where: readonly Condition[], shardKey: string, expected: boolean])[] = [
    [[is("user", "ann")], "user", true],
    [[atLeast("total", 10), is("user", "ann")], "user", true],
    [[exists("user", true), is("user", "ann"), less("user", "bob")], "user", true],
    [[is("user", null)], "user", true],
    [[is("address.zip", "3011")], "address.zip", true],
    [[], "user", false],
    [[is("users", "ann")], "user", false],
    [[is("user.name", "ann")], "user", false],
    [[atLeast("user", "ann"), less("user", "anna")], "user", false],
    [[exists("user", true)], "user", false],
    [[some("items", [is("user", "ann")])], "user", false],
  ];
  for (const [where, shardKey, expected] of rows)
    assertEqual(
      asksOneShard(where, shardKey),
      expected,
      `The conditions are ${formatValue(where, 170)}, and the shard key is ${shardKey}. Whether one shard is enough (invariant 2)`,
    );
});
