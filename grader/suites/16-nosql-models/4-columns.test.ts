import { test } from "vitest";
import { formatValue } from "#lib/trace";
import type { Cell, Exercise, Slice } from "#protocol/16-nosql-models";
import * as work from "#work/16-nosql-models";
import { assertEqual, assertThat } from "../../testkit/index.ts";
import { userRow } from "./cluster/user-row.ts";

const exercise: Exercise = work;

const whole: Slice = { row: "r", from: "", to: null, limit: 100, versions: 1, isDescending: false };

/** "a:x@3=v" is a value, and "a:x@3†" is a tombstone. */
function cell(text: string, row = "r"): Cell {
  const [, column = "", at, value] = /^(.*)@(\d+)(?:=(.*)|†)$/.exec(text) ?? [];
  return { row, column, at: Number(at), value: value ?? null };
}

test("a slice goes from one column of a row to another (invariant 8)", () => {
  const row = "user:12345";
  const others = userRow.flatMap((it) => [
    { ...it, row: "user:1234", value: "other" },
    { ...it, row: "user:123456", value: "other" },
  ]);
  const cells = [...others, ...userRow, { ...cell("login2:x@1=no"), row }, { ...cell("logi:x@1=no"), row }];
  const logins = (from: string, to: string | null, more: Partial<Slice> = {}) =>
    exercise.slice(cells, { ...whole, row, from, to, ...more }).map(({ column, value }) => [column, value]);
  assertEqual(
    logins("login:", "login;"),
    [
      ["login:2024-02-29", "23:59:58"],
      ["login:2024-03-14", "09:15:00"],
      ["login:2024-03-15", "10:30:00"],
    ],
    "All logins of user:12345, from login: to login; (invariant 8)",
  );
  assertEqual(
    logins("login:2024-03", "login:2024-04"),
    [
      ["login:2024-03-14", "09:15:00"],
      ["login:2024-03-15", "10:30:00"],
    ],
    "The logins of user:12345 in March, from login:2024-03 to login:2024-04 (invariant 8)",
  );
  assertEqual(
    logins("login:2024-03-14", "login:2024-03-15").length,
    1,
    "The number of columns from login:2024-03-14 to login:2024-03-15, which isn't included (invariant 8)",
  );
  assertEqual(
    logins("login:", "login;", { limit: 1, isDescending: true }),
    [["login:2024-03-15", "10:30:00"]],
    "The last login of user:12345: limit = 1 and isDescending (invariant 8)",
  );
  assertEqual(
    logins("profile:", null).map(([column]) => column),
    ["profile:city", "profile:name", "settings:theme"],
    "The columns of user:12345 from profile: on, without an end (invariant 8)",
  );
  assertEqual(exercise.slice(cells, { ...whole, row: "user:1" }), [], "The slice of a row without any cells");
  assertEqual(
    logins("", ""),
    [],
    'The columns of user:12345 up to the column "", which isn\'t included. Only null means that there is no end (invariant 8)',
  );
});

function textOf({ column, at, value }: Cell): string {
  return `${column}@${at}${value === null ? "†" : `=${value}`}`;
}

/** Asks in two orders, because cells come from several places. */
function expectSlice(
  { slice }: Exercise,
  cells: readonly Cell[],
  asked: Partial<Slice>,
  expected: readonly string[],
): void {
  const before = JSON.stringify(cells);
  for (const order of [cells, cells.toReversed()]) {
    const found = slice(order, { ...whole, ...asked });
    assertEqual(
      found.map(textOf),
      expected,
      `The cells are ${cells.map(textOf).join(", ")}, and † is a tombstone. The slice with ${formatValue(asked, 150)} (invariant 8)`,
    );
  }
  assertThat(JSON.stringify(cells) === before, "slice has changed the list of cells that it got");
}

test("a slice returns the newest values of each column (invariant 8)", () => {
  const cells = ["a:x@9=i", "a:x@10=j", "a:x@2=b", "a:y@1=", "a:z@3=c", "a:z@4=d"].map((it) => cell(it));
  expectSlice(exercise, cells, {}, ["a:x@10=j", "a:y@1=", "a:z@4=d"]);
  expectSlice(exercise, cells, { versions: 2 }, ["a:x@10=j", "a:x@9=i", "a:y@1=", "a:z@4=d", "a:z@3=c"]);
  expectSlice(exercise, cells, { versions: 2, limit: 2 }, ["a:x@10=j", "a:x@9=i", "a:y@1="]);
  expectSlice(exercise, cells, { versions: 2, limit: 2, isDescending: true }, [
    "a:z@4=d",
    "a:z@3=c",
    "a:y@1=",
  ]);
});

test("a tombstone deletes cells that are as old or older (invariant 8)", () => {
  const cells = ["a:x@1=a", "a:x@2=b", "a:x@2†", "a:x@3=c", "a:y@2=d", "a:z@5=e", "a:z@7†", "ab:x@1=f"];
  const all = cells.map((it) => cell(it));
  expectSlice(exercise, all, { versions: 9 }, ["a:x@3=c", "a:y@2=d", "ab:x@1=f"]);
  expectSlice(exercise, all, { limit: 1, isDescending: true, to: "ab:" }, ["a:y@2=d"]);
  expectSlice(exercise, [cell("a:x@1=a"), cell("a:x@9†", "other")], {}, ["a:x@1=a"]);
  expectSlice(exercise, [cell("a:x@0=a"), cell("a:y@0=b"), cell("a:y@0†")], {}, ["a:x@0=a"]);
});

test("a whole family can be deleted (invariant 8)", () => {
  const texts = ["a:@1=a", "a:x@2=b", "a:y@3=c", "a:y@4=d", "a:@3†", "ab:x@1=e", "b:a:x@1=f", "b:a:@9†"];
  const cells = texts.map((it) => cell(it));
  expectSlice(exercise, cells, { versions: 9 }, ["a:y@4=d", "ab:x@1=e", "b:a:x@1=f"]);
  // The tombstone of the family stands before the slice.
  expectSlice(exercise, cells, { from: "a:x", to: "a:z", versions: 9 }, ["a:y@4=d"]);
});
