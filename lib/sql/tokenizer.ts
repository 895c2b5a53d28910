import { type Json, MisuseError } from "#lib/sim";

/** A text in quotes (with '' for a quote in it), a number, a name, or a sign. */
const word = /\s*(?:--[^\n]*\s*)*('(?:[^']|'')*'|\d+(?:\.\d+)?|[a-z_]\w*|\S)/giy;

/** The words of a text of SQL, one after another. Capital letters make no difference, except in quotes. */
export class Tokenizer {
  readonly #all: string[] = [];
  #next = 0;

  constructor(sql: string) {
    const text = sql.trim();
    for (let found = word.exec(text); found; found = word.exec(text)) this.#all.push(found[1] as string);
  }

  get isOver(): boolean {
    return this.#next === this.#all.length;
  }

  /** Steps over this word if it comes next, and says whether it did. */
  skips(wanted: string): boolean {
    const isNext = this.#all[this.#next]?.toLowerCase() === wanted.toLowerCase();
    if (isNext) this.#next++;
    return isNext;
  }

  expect(wanted: string): void {
    if (!this.skips(wanted)) this.fails(wanted);
  }

  /** Any word. `wanted` says what should come, in case nothing does. */
  next(wanted: string): string {
    return this.#all[this.#next++] ?? this.fails(wanted);
  }

  /** The name of a table or a column. */
  name(): string {
    const name = this.next("a name");
    if (!/^[a-z_]/i.test(name)) return this.fails("a name", 1);
    return name.toLowerCase();
  }

  /** A text, a number, TRUE, FALSE or NULL. */
  value(): Json {
    const sign = this.skips("-") ? -1 : 1;
    const text = this.next("a value");
    if (/^\d/.test(text)) return sign * Number(text);
    if (text.length > 1 && text.startsWith("'")) return text.slice(1, -1).replaceAll("''", "'");
    const known = new Map<string, Json>([
      ["true", true],
      ["false", false],
      ["null", null],
    ]).get(text.toLowerCase());
    return known === undefined ? this.fails("a value", 1) : known;
  }

  /** Says what should stand at this place, or so many words earlier. */
  fails(wanted: string, back = 0): never {
    const at = this.#next - back;
    const before = this.#all.slice(Math.max(0, at - 4), at).join(" ");
    throw new MisuseError(
      `This SQL can't be read: after "${before}" should come ${wanted}, and there is ${this.#all[at] ?? "nothing"}`,
    );
  }
}
