/*
 * The keys of index entries. Two values have the same key exactly if PostgreSQL considers them equal, though their text may
 * differ, as that of 1.0 and 1.00 does. Every collation is deterministic, because clients can't create any.
 */

import type { TableIndex } from "./engine-protocol.ts";

const integerTypes = ["smallint", "integer", "bigint"];
const stringTypes = ["text", "character varying"];

/** Equal values of these types, and arrays of them, have equal text under the engine's settings. */
const plainTypes = [
  ...integerTypes,
  ...stringTypes,
  ...["boolean", "uuid", "bytea", "name", '"char"', "oid", "money", '"bit"', "bit varying", "tsvector"],
  ...[
    "date",
    "time without time zone",
    "time with time zone",
    "timestamp without time zone",
    "timestamp with time zone",
  ],
  ...["inet", "cidr", "macaddr", "macaddr8", "int4range", "int8range", "daterange", "tsrange", "tstzrange"],
];

/** The key that stands for NULL in an index on one column with NULLS NOT DISTINCT. No SQL value contains this character. */
const nullKey = "\0";

/** Returns an expression for the text that all equal values share, or undefined if we know of none for the type. */
export function normalize(sql: string, type: string): string | undefined {
  switch (type) {
    case "numeric":
      return `trim_scale(${sql})::text`;
    case "real":
    case "double precision":
      // Adding zero turns -0 into 0.
      return `((${sql})::float8 + 0)::text`;
    case "interval":
      return `justify_interval(${sql})::text`;
    case "jsonb":
    case "numeric[]":
    case "numrange":
      // This removes trailing zeros from the numbers, and skips the strings.
      return String.raw`regexp_replace((${sql})::text, '("(?:[^"\\]|\\.)*")|(\.\d*[1-9])0*|\.0+', '\1\2', 'g')`;
    default:
      // Casting a CHAR(n) removes its padding.
      return type === "bpchar" || plainTypes.includes(type.replace("[]", "")) ? `(${sql})::text` : undefined;
  }
}

/** Returns whether values of two types have the same key if they are equal, and only then. */
export function haveComparableKeys(one: string, other: string): boolean {
  const families = [[one], [...integerTypes, "numeric"], stringTypes];
  return families.some((family) => family.includes(one) && family.includes(other));
}

/** Returns an expression for the JSON array of a row's values in an index, which is NULL if a partial index leaves the row out. */
export function selectIndexValues({ columns, predicate }: TableIndex): string {
  const values = columns.map(({ sql, type }) => normalize(sql, type));
  return `CASE WHEN ${predicate ?? "true"} THEN to_json(ARRAY[${values}]) END`;
}

/** Returns the key for normalized values, or undefined if their NULLs mean that the row needs no entry. */
export function encodeIndexKey(
  { nulls }: TableIndex,
  values: readonly (string | null)[],
): string | undefined {
  const nullCount = values.filter((value) => value === null).length;
  if (nulls === "distinct" ? nullCount > 0 : nulls === "matchFull" && nullCount === values.length)
    return undefined;
  if (values.length === 1) return values[0] ?? nullKey;
  // A foreign key that is partly NULL must have no parent, even under NULLS NOT DISTINCT. JSON ignores the space.
  return JSON.stringify(values) + (nulls === "matchFull" && nullCount > 0 ? " " : "");
}

/** Returns the normalized values of a foreign key. */
export function decodeIndexKey({ columns }: TableIndex, key: string): (string | null)[] {
  return columns.length === 1 ? [key] : JSON.parse(key);
}

/** Returns the fields of a record in PostgreSQL's text format, still quoted. */
export function splitRecord(record: string): string[] {
  return [...record.matchAll(/[(,]((?:"[^"]*")+|[^,)]*)/g)].map(([, field]) => field!);
}

/** Returns whether two stored records that have the same key in an index write it differently, such as 1.0 and 1.00. */
export function isKeyRespelled({ columns }: TableIndex, before: string, after: string): boolean {
  return columns.some(
    ({ type, position = 0 }) =>
      !plainTypes.includes(type) && splitRecord(before)[position - 1] !== splitRecord(after)[position - 1],
  );
}
