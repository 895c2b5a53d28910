import type { DiskWrite } from "#lib/sim";
import { formatMessage } from "./format.ts";
import type { Line } from "./lines.ts";

/** The fields that a story shows, and which of them it has met. */
export class ShownFields {
  readonly #names: ReadonlySet<string>;
  readonly #met = new Set<string>();

  constructor(names: readonly string[]) {
    this.#names = new Set(names);
  }

  /** Those that no message and no write had. */
  get unmet(): string[] {
    return [...this.#names].filter((name) => !this.#met.has(name));
  }

  /** A line that says of its message, its timer and its writes only what is shown. */
  in(line: Line): Line {
    const { row, what, done } = line;
    const full = formatMessage(row.payload);
    // A fault's payload is told in words, if at all.
    const isTold = row.payload !== undefined && what.includes(full);
    return {
      ...line,
      what: isTold ? what.replace(full, () => formatMessage(this.#message(row.payload))) : what,
      done: this.#done(done),
    };
  }

  /** Writes of which something is shown. A sync belongs to the writes before it. */
  #done(rows: Line["done"]): Line["done"] {
    let isWritten = false;
    return rows.flatMap((row) => {
      if (row.kind === "log") return [row];
      if (row.kind === "sync") {
        const syncs = isWritten ? [row] : [];
        isWritten = false;
        return syncs;
      }
      const payload = this.#write(row.payload as DiskWrite);
      isWritten ||= payload !== undefined;
      return payload === undefined ? [] : [{ ...row, payload }];
    });
  }

  #write(change: DiskWrite): DiskWrite | undefined {
    if (change.write === "append") return { ...change, entry: this.#message(change.entry) as never };
    if (change.write !== "set") return change;
    const cells = Object.entries(change.records).flatMap(([name, value]): [string, unknown][] => {
      // A cell may carry what it is about in its name: "row/x".
      if (name.split("/").some((piece) => this.#has(piece))) return [[name, value]];
      const found = this.#fields(value);
      const [first, ...others] = Object.values(found);
      return first === undefined ? [] : [[name, others.length === 0 ? first : found]];
    });
    return cells.length === 0 ? undefined : { ...change, records: Object.fromEntries(cells) as never };
  }

  #message(message: unknown): unknown {
    if (typeof message !== "object" || message === null || Array.isArray(message)) return message;
    const { type } = message as { readonly type?: unknown };
    return { ...(type === undefined ? {} : { type }), ...this.#fields(message) };
  }

  /** The shown fields, however deep they lie: of equal names the outermost, and if these are several, a list of what they hold. */
  #fields(value: unknown): { [name: string]: unknown } {
    const found = new Map<string, unknown>();
    for (let level = [value]; level.length > 0; ) {
      const here = new Map<string, unknown[]>();
      const deeper: unknown[] = [];
      for (const object of level) {
        if (typeof object !== "object" || object === null) continue;
        for (const [name, item] of Object.entries(object)) {
          if (Array.isArray(object) || !this.#has(name)) deeper.push(item);
          else here.set(name, [...(here.get(name) ?? []), item]);
        }
      }
      for (const [name, items] of here) {
        const isOne = new Set(items.map((item) => JSON.stringify(item))).size === 1;
        if (!found.has(name)) found.set(name, isOne ? items[0] : items);
      }
      level = deeper;
    }
    return Object.fromEntries(found);
  }

  #has(name: string): boolean {
    if (!this.#names.has(name)) return false;
    this.#met.add(name);
    return true;
  }
}
