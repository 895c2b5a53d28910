import type { Json } from "#lib/sim";

/*
 * What a server for PostgreSQL's protocol says, and the bytes of it. See "Message Formats" in PostgreSQL's manual.
 */

export const columnTypes = { text: 25, boolean: 16, numeric: 1700 } as const;

export interface ResultColumn {
  readonly name: string;
  readonly type: keyof typeof columnTypes;
}

export type BackendMessage =
  | { readonly says: "columns"; readonly columns: readonly ResultColumn[] }
  | { readonly says: "rows"; readonly rows: readonly (readonly Json[])[] }
  /** A statement is done: "UPDATE 1". */
  | { readonly says: "complete"; readonly tag: string }
  | {
      readonly says: "error" | "warning";
      readonly code: string;
      readonly message: string;
      readonly hint?: string;
    }
  /** A prepared statement has values of these types. */
  | { readonly says: "values"; readonly types: readonly number[] }
  | { readonly says: "parsed" | "bound" | "closed" | "no columns" | "empty" };

/** Whether a session is idle, in a transaction, or in one that has failed. */
export type TransactionStatus = "I" | "T" | "E";

export const error = (code: string, message: string) => ({ says: "error", code, message }) as const;

const plain = { parsed: "1", bound: "2", closed: "3", "no columns": "n", empty: "I" } as const;

export function bytesOf(word: BackendMessage): Buffer {
  switch (word.says) {
    case "columns":
      return packet("T", int16(word.columns.length), ...word.columns.map(columnBytes));
    case "rows":
      return Buffer.concat(word.rows.map((row) => packet("D", int16(row.length), ...row.map(valueBytes))));
    case "complete":
      return packet("C", text(word.tag));
    case "values":
      return packet("t", int16(word.types.length), ...word.types.map(int32));
    case "error":
    case "warning": {
      const { says, code, message, hint } = word;
      const severity = says.toUpperCase();
      const fields = [
        `S${severity}`,
        `V${severity}`,
        `C${code}`,
        `M${message}`,
        ...(hint ? [`H${hint}`] : []),
      ];
      return packet(says === "error" ? "E" : "N", ...fields.map(text), Buffer.alloc(1));
    }
    default:
      return packet(plain[word.says]);
  }
}

/** No table and no column of one, any length, no modifier, as text. */
function columnBytes({ name, type }: ResultColumn): Buffer {
  return Buffer.concat([
    text(name),
    int32(0),
    int16(0),
    int32(columnTypes[type]),
    int16(-1),
    int32(-1),
    int16(0),
  ]);
}

function valueBytes(value: Json): Buffer {
  if (value === null) return int32(-1);
  const bytes = Buffer.from(typeof value === "boolean" ? (value ? "t" : "f") : String(value));
  return Buffer.concat([int32(bytes.length), bytes]);
}

export function packet(type: string, ...fields: readonly Buffer[]): Buffer {
  const body = Buffer.concat(fields);
  return Buffer.concat([Buffer.from(type), int32(body.length + 4), body]);
}

export function int32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value);
  return bytes;
}

function int16(value: number): Buffer {
  const bytes = Buffer.alloc(2);
  bytes.writeInt16BE(value);
  return bytes;
}

/** A text ends with a zero. */
export const text = (value: string) => Buffer.from(`${value}\0`);
