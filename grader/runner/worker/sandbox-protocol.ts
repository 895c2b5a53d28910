import { Buffer } from "node:buffer";
import { readSync, writeSync } from "node:fs";
import type { RunSettings } from "./settings.ts";

/** What crosses between a fork and a sandbox: one JSON text a line, and after each the turn is the other side's. */
export class Wire {
  readonly #from: number;
  readonly #to: number;
  readonly #most: number;
  #room = Buffer.allocUnsafe(1 << 16);

  /** Of two pipes that block. `most` is how many bytes a line may have. */
  constructor(from: number, to: number, most: number) {
    this.#from = from;
    this.#to = to;
    this.#most = most;
  }

  /** False if the other side is gone. */
  send(text: string): boolean {
    const line = `${text}\n`;
    try {
      // Only a signal can cut a write short, so the line hardly ever has to become a buffer.
      let sent = writeSync(this.#to, line);
      while (sent < Buffer.byteLength(line)) sent += writeSync(this.#to, Buffer.from(line), sent);
      return true;
    } catch {
      return false;
    }
  }

  /** Waits for a line; undefined if the other side is gone, or sends what is no line. */
  receive(): string | undefined {
    let length = 0;
    while (length === 0 || this.#room[length - 1] !== 10) {
      if (length === this.#room.length && !this.#grow()) return undefined;
      const count = this.#read(length);
      if (count === 0) return undefined;
      length += count;
    }
    return this.#room.toString("utf8", 0, length - 1);
  }

  #read(at: number): number {
    try {
      return readSync(this.#from, this.#room, at, this.#room.length - at, null);
    } catch {
      return 0;
    }
  }

  #grow(): boolean {
    if (this.#room.length >= this.#most) return false;
    const larger = Buffer.allocUnsafe(this.#room.length * 2);
    this.#room.copy(larger);
    this.#room = larger;
    return true;
  }
}

/** An object that stays on its side of the wire, because it has methods. */
export interface Kept {
  readonly id: number;
  readonly methods: readonly string[];
}

/*
 * JSON has no undefined, no NaN and no Map, and a suite must see that a function gave one. Such a value crosses as an object with the one
 * field "$", and so does a plain object that has this field itself.
 */

/** A value as JSON can carry it. `keep` takes objects with methods; without it they cross as their fields. */
export function encodeValue(value: unknown, keep?: (object: object) => Kept): unknown {
  switch (typeof value) {
    case "string":
    case "boolean":
      return value;
    case "number":
      return Number.isFinite(value) && !Object.is(value, -0) ? value : special("number", String(value));
    case "object":
      return value === null ? null : packedObject(value, keep);
    case "bigint":
      return special("bigint", String(value));
    default:
      return special(typeof value, value === undefined ? "" : String(value).slice(0, 100));
  }
}

function special(kind: string, value: unknown): { $: readonly unknown[] } {
  return { $: [kind, value] };
}

function packedObject(object: object, keep: ((object: object) => Kept) | undefined): unknown {
  const pack = (value: unknown) => encodeValue(value, keep);
  if (Array.isArray(object)) return Array.from(object, pack);
  if (object instanceof Map)
    return special(
      "Map",
      [...object].map(([key, value]) => [pack(key), pack(value)]),
    );
  if (object instanceof Set) return special("Set", [...object].map(pack));
  if (keep && methodsOf(object).length > 0) return special("kept", keep(object));
  const fields = Object.entries(object).map(([name, value]) => [name, pack(value)] as const);
  // Not Object.fromEntries with a "__proto__" among them on an object with a prototype: it makes an own field, and so does JSON.parse.
  return Object.hasOwn(object, "$") ? special("object", fields) : Object.fromEntries(fields);
}

/** The value that was packed. `found` gives something that stands for an object which was kept. */
export function decodeValue(value: unknown, found: (kept: Kept) => unknown): unknown {
  if (typeof value !== "object" || value === null) return value;
  const unpack = (item: unknown) => decodeValue(item, found);
  if (Array.isArray(value)) return value.map(unpack);
  if (Object.hasOwn(value, "$")) return unpackedSpecial((value as { $: unknown }).$, found);
  const result: { [name: string]: unknown } = {};
  for (const name of Object.keys(value))
    own(result, name, unpack((value as { [name: string]: unknown })[name]));
  return result;
}

function unpackedSpecial(given: unknown, found: (kept: Kept) => unknown): unknown {
  const [kind, value] = Array.isArray(given) ? given : [];
  const unpack = (item: unknown) => decodeValue(item, found);
  const items = Array.isArray(value) ? value : [];
  const pairs = items.map((pair) => (Array.isArray(pair) ? pair.map(unpack) : [])) as [unknown, unknown][];
  switch (kind) {
    case "number":
      return Number(value);
    case "bigint":
      return /^-?\d{1,1000}$/.test(String(value)) ? BigInt(String(value)) : 0n;
    case "Map":
      return new Map(pairs);
    case "Set":
      return new Set(items.map(unpack));
    case "object": {
      const result = {};
      for (const [name, item] of pairs) own(result, String(name), item);
      return result;
    }
    case "kept":
      return found(value as Kept);
    case "function":
      return () => undefined;
    case "symbol":
      return Symbol("a symbol");
    default:
      return undefined;
  }
}

/** Gives an object a field of its own, whatever its name. */
export function own(object: object, name: string, value: unknown): void {
  if (name === "__proto__")
    Object.defineProperty(object, name, { value, enumerable: true, configurable: true, writable: true });
  else (object as { [name: string]: unknown })[name] = value;
}

/** The language itself calls these, for example to make a text of a value: a sandbox must have no say in that. */
const calledByLanguage = new Set([
  "constructor",
  "then",
  "toJSON",
  "toString",
  "toLocaleString",
  "valueOf",
  "__proto__",
]);

/** Whether the method of this name may be called from the other side. */
export function isCallable(name: string): boolean {
  return !calledByLanguage.has(name);
}

/** The names of an object's methods, its class's too. */
export function methodsOf(object: object): string[] {
  const names = new Set<string>();
  for (let level = object; level && level !== Object.prototype; level = Object.getPrototypeOf(level)) {
    for (const [name, { value }] of Object.entries(Object.getOwnPropertyDescriptors(level)))
      if (typeof value === "function" && isCallable(name)) names.add(name);
  }
  return [...names];
}

/** What a fork asks a sandbox for. `free` has the objects that the fork no longer needs. */
export type Request = { readonly free?: readonly number[] } & (
  | ({ readonly ask: "load"; readonly work: unknown; readonly protocol: string } & Broken)
  | { readonly ask: "call"; readonly name: string; readonly on?: number; readonly given: readonly Given[] }
  | { readonly ask: "make"; readonly name: string; readonly id: number; readonly given: readonly Given[] }
  | ({ readonly ask: "event"; readonly id: number } & Happening)
  | { readonly ask: "state"; readonly id: number }
  /** Where the node that had the last event first sent something to this node: the stack. */
  | { readonly ask: "place"; readonly to: string }
);

type Broken = Required<Pick<RunSettings, "unloadableFiles">>;

/** An argument, and whether it may be changed. */
export type Given = readonly [value: unknown, isFrozen?: 1];

/** An event of a node. */
export interface Happening {
  readonly kind: "start" | "message" | "timer";
  readonly now: number;
  /** How far `ctx.clock()` may be from `now`. */
  readonly error: number;
  readonly from: string | undefined;
  readonly value: unknown;
  /** The node's next random numbers, if they aren't those of its last event. For more it has to ask. */
  readonly draws: readonly number[] | undefined;
  /** Whether the suite counts what the node reads from its disk. */
  readonly isMetered: true | undefined;
  readonly born: Birth | undefined;
}

/** With its first event a node gets its name and what is on its disk. */
export interface Birth {
  readonly self: string;
  readonly cells: readonly (readonly [string, unknown])[];
  readonly first: number;
  readonly entries: readonly unknown[];
}

/** What a sandbox says before it answers: the answer to a question comes back as a line. */
export type Question =
  | { readonly question: "random" }
  | { readonly question: "loading"; readonly file: string };

/** What came of a request. The sandbox may lie, so nothing here may earn a point that the same values would not earn elsewhere. */
export interface Reply {
  readonly value?: unknown;
  /** What a node did, in order. */
  readonly effects?: readonly { readonly [field: string]: unknown }[];
  /** The cells that the node has read, if the suite counts that. A null stands for each write in between. */
  readonly read?: readonly (string | null)[];
  /** How many random numbers the node has used. */
  readonly drawn?: number;
  readonly thrown?: {
    readonly name: string;
    readonly message: string;
    readonly stack: string;
    readonly kind?: "misuse";
  };
  readonly isPromise?: true;
  /** The arguments that the call has changed, by their places. */
  readonly changed?: readonly (readonly [number, unknown])[];
  readonly todos?: readonly string[];
  readonly stopped?: string;
  readonly rounds?: number;
  readonly printed?: readonly string[];
  readonly morePrinted?: number;
}

const mostText = 20_000;
const obeyed = /[^\P{Cc}\t\n]|[\u202a-\u202e\u2066-\u2069]/gu;

/** A text from a sandbox, without what a terminal would obey. */
export function plain(text: unknown): string {
  return String(text).slice(0, mostText).replace(obeyed, "");
}
