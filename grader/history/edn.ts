import { parseEDNString } from "edn-data";
import { canonical, type Json } from "#lib/sim";
import { type EntryFields, protectToken } from "./values.ts";

/** A value as edn-data returns it. */
type EdnValue =
  | null
  | boolean
  | number
  | bigint
  | string
  | EdnValue[]
  | { key: string }
  | { sym: string }
  | { set: EdnValue[] }
  | { map: [EdnValue, EdnValue][] }
  | { tag: string; val: EdnValue };

const options = {
  listAs: "array",
  charAs: "string",
  tagHandlers: { inst: (text: unknown) => text },
} as const;

/** Matches strings, characters, comments, symbolic numbers and long numbers. */
const specialTokens = /"[^"\\]*(?:\\.[^"\\]*)*"|\\.|;.*|##[\w-]+|(?<=^|[\s,[({])[-+]?\d{16}[\w.+-]*/g;

/** Protects large integers, which edn-data would round, and spells the other special tokens in a way that it reads. */
function prepareToken(token: string): string {
  if (token.startsWith(";")) return " ";
  if (token.startsWith("##")) return token.slice(2);
  return token.startsWith("\\")
    ? `\\u${token.charCodeAt(1).toString(16).padStart(4, "0")}`
    : protectToken(token);
}

function parse(text: string): EdnValue {
  return parseEDNString(text.replace(specialTokens, prepareToken), options) as EdnValue;
}

/** Parses one EDN value, whose brackets must be balanced. A keyword becomes a string that keeps its colon. */
export function parseEdnValue(text: string): Json {
  return toJson(parse(text));
}

/**
 * Parses the map of one Jepsen event. Only the fields in `meaningful` need to be converted, and the others may become null, because
 * errors and the values of nemesis events can contain anything that Clojure prints.
 */
export function parseEdnEvent(text: string, meaningful: ReadonlySet<string>): EntryFields {
  return parseFlatEvent(text) ?? parseNestedEvent(text, meaningful);
}

/** Matches a field whose value is nil, a short integer, a keyword, or a string that needs no unescaping or protecting. */
const flatField =
  /[\s,]*:([a-z][a-z-]*) (?:nil|(0|[1-9]\d{0,14})|(:[a-z][a-z-]*)|"(?![-\d]{16})([^"\\]*)")(?=[\s,}])/y;

/** Parses the commonest kind of event several times as fast as edn-data does. Returns undefined for any other. */
function parseFlatEvent(text: string): EntryFields | undefined {
  const fields: { [name: string]: Json } = {};
  for (flatField.lastIndex = 1; flatField.lastIndex < text.length - 1;) {
    const match = flatField.exec(text);
    if (!match || Object.hasOwn(fields, match[1]!)) return undefined;
    fields[match[1]!] = match[2] === undefined ? (match[3] ?? match[4] ?? null) : Number(match[2]);
  }
  return fields;
}

function parseNestedEvent(text: string, meaningful: ReadonlySet<string>): EntryFields {
  const pairs = (parse(text) as { map: [EdnValue, EdnValue][] }).map;
  const fields: { [name: string]: Json } = {};
  const isNemesis = pairs.some(([key, value]) => isKeyword(key, "process") && isKeyword(value, "nemesis"));
  if (isNemesis) return { process: ":nemesis" };
  for (const [key, value] of pairs) {
    const name = (key as { key?: string } | null)?.key;
    if (name === undefined) throw new Error("the names of fields must be keywords, such as :type");
    if (Object.hasOwn(fields, name)) throw new Error(`:${name} appears twice`);
    fields[name] = meaningful.has(name) ? toJson(value) : null;
  }
  return fields;
}

function isKeyword(value: EdnValue, name: string): boolean {
  return (value as { key?: string } | null)?.key === name;
}

function toJson(value: EdnValue): Json {
  // Integers that a double can't hold have already become strings.
  if (typeof value === "bigint") return Number(value);
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map(toJson);
  if ("key" in value) return `:${value.key}`;
  if ("sym" in value) throw new Error(`${value.sym} is not a number, string, keyword or collection`);
  if ("tag" in value) return { [`#${value.tag}`]: toJson(value.val) };
  if ("set" in value) {
    const elements = value.set.map((element) => canonical(toJson(element)));
    return { "#set": elements.sort().map((element) => JSON.parse(element)) };
  }
  return Object.fromEntries(value.map.map(([key, item]) => [canonical(toJson(key)), toJson(item)]));
}
