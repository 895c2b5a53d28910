import type { DiskWrite } from "#lib/sim";
import { formatMessage } from "./format-value.ts";
import { type EventLine, lineValueLength } from "./lines.ts";

/** Restricts trace lines to the fields with the given names, and tracks which of those names occurred. */
export class FieldFilter {
  readonly #names: ReadonlySet<string>;
  readonly #matched = new Set<string>();

  constructor(names: readonly string[]) {
    this.#names = new Set(names);
  }

  /** The names that haven't occurred in any message, timer or write so far. */
  get unmatchedNames(): string[] {
    return [...this.#names].filter((name) => !this.#matched.has(name));
  }

  /** Returns a copy of the line whose message, timer and writes show only the selected fields. */
  apply(line: EventLine): EventLine {
    const { row, what, effects } = line;
    const full = formatMessage(row.payload, lineValueLength);
    // Fault lines describe their payload in prose, so they have no fields to filter.
    const showsPayload = row.payload !== undefined && what.includes(full);
    return {
      ...line,
      what: showsPayload
        ? what.replace(full, () => formatMessage(this.#filterMessage(row.payload), lineValueLength))
        : what,
      effects: this.#filterEffects(effects),
    };
  }

  /** Keeps logs and the writes that have a selected field. A sync is kept only if it follows a write that was kept. */
  #filterEffects(rows: EventLine["effects"]): EventLine["effects"] {
    let hasWrite = false;
    return rows.flatMap((row) => {
      if (row.kind === "log") return [row];
      if (row.kind === "sync") {
        const syncs = hasWrite ? [row] : [];
        hasWrite = false;
        return syncs;
      }
      const payload = this.#filterWrite(row.payload as DiskWrite);
      hasWrite ||= payload !== undefined;
      return payload === undefined ? [] : [{ ...row, payload }];
    });
  }

  #filterWrite(change: DiskWrite): DiskWrite | undefined {
    if (change.write === "append") return { ...change, entry: this.#filterMessage(change.entry) as never };
    if (change.write !== "set") return change;
    const records = Object.entries(change.records).flatMap(([name, value]): [string, unknown][] => {
      // A key can contain the selected name as a path segment, as in "row/x".
      if (name.split("/").some((piece) => this.#match(piece))) return [[name, value]];
      const found = this.#findFields(value);
      const [first, ...others] = Object.values(found);
      return first === undefined ? [] : [[name, others.length === 0 ? first : found]];
    });
    return records.length === 0 ? undefined : { ...change, records: Object.fromEntries(records) as never };
  }

  #filterMessage(message: unknown): unknown {
    if (typeof message !== "object" || message === null || Array.isArray(message)) return message;
    const { type } = message as { readonly type?: unknown };
    return { ...(type === undefined ? {} : { type }), ...this.#findFields(message) };
  }

  /**
   * Finds the selected fields at any depth. If a name occurs more than once, the shallowest occurrence wins, and
   * differing values at that depth are collected into an array.
   */
  #findFields(value: unknown): { [name: string]: unknown } {
    const found = new Map<string, unknown>();
    for (let level = [value]; level.length > 0;) {
      const atThisDepth = new Map<string, unknown[]>();
      const deeper: unknown[] = [];
      for (const object of level) {
        if (typeof object !== "object" || object === null) continue;
        for (const [name, item] of Object.entries(object)) {
          if (Array.isArray(object) || !this.#match(name)) deeper.push(item);
          else atThisDepth.set(name, [...(atThisDepth.get(name) ?? []), item]);
        }
      }
      for (const [name, items] of atThisDepth) {
        const areAllEqual = new Set(items.map((item) => JSON.stringify(item))).size === 1;
        if (!found.has(name)) found.set(name, areAllEqual ? items[0] : items);
      }
      level = deeper;
    }
    return Object.fromEntries(found);
  }

  #match(name: string): boolean {
    if (!this.#names.has(name)) return false;
    this.#matched.add(name);
    return true;
  }
}
