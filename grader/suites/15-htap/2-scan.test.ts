import { test } from "vitest";
import { type Cell, type Condition, type Query, type Row, select, toSql } from "#lib/query";
import { Stream } from "#lib/random";
import { formatValue } from "#lib/trace";
import type { Chunk, Exercise } from "#protocol/15-htap";
import * as work from "#work/15-htap";
import { assertEqual, assertThat } from "../../testkit/index.ts";

const exercise: Exercise = work;

test("bounds are the least and the greatest cell (invariant 2)", () => {
  const columns: readonly (readonly [cells: readonly Cell[], least: Cell, greatest: Cell])[] = [
    [[10, 9, 11, 100], 9, 100],
    [[0, 3], 0, 3],
    [[-5, -40, null], -40, -5],
    [["Oslo", "", null, "Bern", "bern"], "", "bern"],
    [["9", "10", "11"], "10", "9"],
    [[null, null], null, null],
    [[7], 7, 7],
  ];
  for (const [cells, least, greatest] of columns)
    assertEqual(
      exercise.boundsOf(cells),
      { least, greatest },
      `The bounds of ${formatValue(cells)} (invariant 2)`,
    );
});

const from = "orders";

test("a query reads only the columns that it names (invariant 3)", () => {
  const sum = { take: "sum", of: "amount", as: "total" } as const;
  const cases: readonly (readonly [query: Query, columns: readonly string[]])[] = [
    [{ from, columns: ["id", "city"] }, ["city", "id"]],
    [
      { from, columns: ["id"], where: [{ column: "day", is: "=", to: 12 }], orderBy: [{ column: "amount" }] },
      ["amount", "day", "id"],
    ],
    [{ from, columns: [], aggregates: [{ take: "count", of: null, as: "n" }] }, []],
    [
      { from, columns: ["city"], aggregates: [sum], orderBy: [{ column: "total" }, { column: "city" }] },
      ["amount", "city"],
    ],
    [
      {
        from,
        columns: ["city"],
        aggregates: [sum, { take: "max", of: "amount", as: "most" }],
        where: [
          { column: "city", is: ">=", to: "C" },
          { column: "amount", is: "<", to: 9 },
        ],
      },
      ["amount", "city"],
    ],
    [
      {
        from,
        columns: ["city"],
        aggregates: [{ take: "count", of: null, as: "n" }],
        orderBy: [{ column: "n" }],
      },
      ["city"],
    ],
  ];
  for (const [query, columns] of cases)
    assertEqual(
      [...exercise.columnsFor(query)].sort(),
      columns,
      `The columns for ${toSql(query)} (invariant 3)`,
    );
});

/** Chunks with these days, and no other column. */
function chunksOf(...days: readonly (readonly [Cell, Cell])[]): Chunk[] {
  return days.map(([least, greatest]) => ({ rowCount: 10, columns: { day: { least, greatest } } }));
}

function found(
  work: Exercise,
  where: readonly Condition[],
  chunks: readonly Chunk[],
  expected: readonly number[],
): void {
  const bounds = chunks.map(({ columns }) =>
    Object.values(columns)
      .map(({ least, greatest }) => `${least} to ${greatest}`)
      .join(" and "),
  );
  assertEqual(
    [...work.chunksFor(where, chunks)].sort((a, b) => a - b),
    expected,
    `The chunks have the bounds ${bounds.join(", ")}. The chunks for ${toSql({ from, columns: ["id"], where })} (invariants 2 and 3)`,
  );
}

test("a chunk is skipped if no cell between its bounds fulfills the condition (invariants 2 and 3)", () => {
  const days = chunksOf([1, 9], [10, 11], [11, 20], [null, null], [0, 0]);
  const cases: readonly (readonly [Omit<Condition, "column">, readonly number[]])[] = [
    [{ is: "=", to: 11 }, [1, 2]],
    [{ is: "=", to: 9 }, [0]],
    [{ is: "=", to: 0 }, [4]],
    [{ is: "<", to: 10 }, [0, 4]],
    [{ is: "<", to: 0 }, []],
    [{ is: ">=", to: 11 }, [1, 2]],
    [{ is: ">=", to: 21 }, []],
    [{ is: "in", to: [2, 20] }, [0, 2]],
    [{ is: "in", to: [null, 10] }, [1]],
    [{ is: "=", to: null }, []],
  ];
  for (const [rest, expected] of cases) {
    const condition = { column: "day", ...rest } as Condition;
    found(exercise, [condition], days, expected);
  }
  found(exercise, [], days, [0, 1, 2, 3, 4]);
});

test("a chunk is needed only if all conditions may hold (invariant 3)", () => {
  const chunks = [
    [1, 5, "Bern", "Oslo"],
    [4, 9, "Bern", "Lima"],
    [4, 9, "Oslo", "Rome"],
  ].map(
    ([first, last, least, greatest]): Chunk => ({
      rowCount: 3,
      columns: {
        day: { least: first!, greatest: last! },
        constructor: { least: least!, greatest: greatest! },
      },
    }),
  );
  const oslo: Condition = { column: "constructor", is: "=", to: "Oslo" };
  found(exercise, [oslo, { column: "day", is: ">=", to: 6 }], chunks, [2]);
  found(exercise, [{ column: "day", is: ">=", to: 6 }, oslo], chunks, [2]);
  found(exercise, [oslo, { column: "day", is: "<", to: 6 }], chunks, [0, 2]);
});

// Random rows in chunks. Of each chunk, any cell within its bounds is possible.
test("no chunk with a row of the answer is left out (invariant 2)", () => {
  const random = new Stream(15, "chunks");
  for (let i = 0; i < 1_000; i++) {
    const rows = Array.from({ length: 3 }, () =>
      Array.from(
        { length: 1 + random.int(3) },
        (): Row => ({
          id: 1,
          amount: random.pick([null, random.int(12) - 2]),
          city: random.pick(["", "10", "9", "Bern", "constructor", null]),
        }),
      ),
    );
    const chunks = rows.map(
      (part): Chunk => ({
        rowCount: part.length,
        columns: Object.fromEntries(
          ["amount", "city"].map((column) => [column, exercise.boundsOf(part.map((row) => row[column]!))]),
        ),
      }),
    );
    const column = random.pick(["amount", "city"]);
    const cell = () => (column === "city" ? random.pick(["", "10", "9", "Bern", "Zug"]) : random.int(14) - 3);
    const is = random.pick(["=", "<", ">=", "in"] as const);
    const where = [
      (is === "in" ? { column, is, to: [cell(), cell()] } : { column, is, to: cell() }) as Condition,
    ];
    const query = { from, columns: ["id"], where };
    const wanted = exercise.chunksFor(where, chunks);
    rows.forEach((part, index) => {
      assertThat(
        wanted.includes(index) || select(part, query).length === 0,
        `A chunk has the rows ${formatValue(part, 200)}, with the bounds ${formatValue(chunks[index]?.columns[column])}. ${toSql(query)} needs one of these rows, but chunksFor leaves the chunk out (invariant 2)`,
      );
    });
  }
});
