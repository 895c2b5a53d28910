import { readFileSync } from "node:fs";
import { statePath } from "../../course/paths.ts";
import { writeFileAtomic } from "../../report/json.ts";

type Names = { readonly [part: string]: readonly string[] };

/** Remembers which wrong answers a learner's claims have caught, whatever has become of the claims since. */
export class CaughtVariantStore {
  readonly #path: string;

  constructor(root: string) {
    this.#path = statePath(root, "caught-variants.json");
  }

  get(part: string): readonly string[] {
    const names = this.#read()[part];
    return Array.isArray(names) ? names : [];
  }

  add(part: string, names: readonly string[]): void {
    const all = [...new Set([...this.get(part), ...names])].sort();
    writeFileAtomic(this.#path, `${JSON.stringify({ ...this.#read(), [part]: all }, null, 2)}\n`);
  }

  /** A memory that cannot be read is an empty one: the answers can be caught again. */
  #read(): Names {
    try {
      return { ...(JSON.parse(readFileSync(this.#path, "utf8")) as Names) };
    } catch {
      return {};
    }
  }
}
