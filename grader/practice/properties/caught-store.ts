import { readFileSync } from "node:fs";
import { statePath } from "../../course/paths.ts";
import { writeFileAtomic } from "../../report/json.ts";

type NamesByPart = { readonly [part: string]: readonly string[] };

/** Remembers every wrong answer that a learner has caught, even if the property was later changed or deleted. */
export class CaughtVariantStore {
  readonly #path: string;

  constructor(root: string) {
    this.#path = statePath(root, "caught-variants.json");
  }

  /** Returns the names of the part's wrong answers that have been caught so far. */
  get(part: string): readonly string[] {
    const names = this.#read()[part];
    return Array.isArray(names) ? names : [];
  }

  /** Marks wrong answers as caught and saves the file. */
  add(part: string, names: readonly string[]): void {
    const all = [...new Set([...this.get(part), ...names])].sort();
    writeFileAtomic(this.#path, `${JSON.stringify({ ...this.#read(), [part]: all }, null, 2)}\n`);
  }

  /** Treats an unreadable file as empty, because the wrong answers can simply be caught again. */
  #read(): NamesByPart {
    try {
      return { ...(JSON.parse(readFileSync(this.#path, "utf8")) as NamesByPart) };
    } catch {
      return {};
    }
  }
}
