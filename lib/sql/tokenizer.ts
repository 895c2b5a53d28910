import { type Json, MisuseError } from "#lib/sim";

/** A cursor over the tokens of an SQL string. Everything except string literals is case-insensitive. */
export class Tokenizer {
  readonly #tokens: string[] = [];
  #position = 0;

  constructor(sql: string) {
    // This matches a comment, or captures a string literal, number, identifier or punctuation character. A
    // regular expression is mutable, so as a module constant it would be shared by all nodes.
    const tokenPattern = /--[^\n]*|\/\*.*?\*\/|('(?:[^']|'')*'|\d+(?:\.\d+)?|[a-z_]\w*|\S)/gis;
    for (const [, token] of sql.matchAll(tokenPattern)) if (token) this.#tokens.push(token);
  }

  get isAtEnd(): boolean {
    return this.#position === this.#tokens.length;
  }

  /** Consumes the next token if it equals `expected`, and returns whether it did. */
  accept(expected: string): boolean {
    const isNext = this.#tokens[this.#position]?.toLowerCase() === expected.toLowerCase();
    if (isNext) this.#position++;
    return isNext;
  }

  /** Consumes the next token, and throws unless it equals `expected`. */
  expect(expected: string): void {
    if (!this.accept(expected)) this.fail(expected);
  }

  /**
   * Consumes and returns the next token. `expected` describes it in the error thrown at the end of the input.
   */
  next(expected: string): string {
    return this.#tokens[this.#position++] ?? this.fail(expected, 1);
  }

  /** Consumes a table or column name and returns it in lowercase. */
  readName(): string {
    const name = this.next("a name");
    if (!/^[a-z_]/i.test(name)) return this.fail("a name", 1);
    return name.toLowerCase();
  }

  /** Consumes a literal (a string, a number, TRUE, FALSE or NULL) and returns its value. */
  readValue(): Json {
    const sign = this.accept("-") ? -1 : 1;
    const text = this.next("a value");
    if (/^\d/.test(text)) return sign * Number(text);
    if (text.length > 1 && text.startsWith("'")) return text.slice(1, -1).replaceAll("''", "'");
    const keywordValue = new Map<string, Json>([
      ["true", true],
      ["false", false],
      ["null", null],
    ]).get(text.toLowerCase());
    return keywordValue === undefined ? this.fail("a value", 1) : keywordValue;
  }

  /**
   * Throws an error for the next token, or for the one `back` tokens before it. The text may well be valid
   * SQL, so the error doesn't call it a syntax error.
   */
  fail(expected: string, back = 0): never {
    const at = this.#position - back;
    const context = this.#tokens.slice(Math.max(0, at - 4), at).join(" ");
    throw new MisuseError(
      `Unsupported SQL${context && ` after "${context}"`}: expected ${expected}, got ${this.#tokens[at] ?? "end of input"}`,
    );
  }
}
