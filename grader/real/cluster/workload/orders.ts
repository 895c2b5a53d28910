import type { KvInput } from "#lib/check";
import type { Random } from "#lib/random";

/** The orders of a shop. An order is written once and hardly ever read, so only a copy of all rows is sure to bring it to a new store. */
export class OrderGenerator {
  #orderCount = 0;

  /** Now and then, a client asks this instead of what it usually asks. `ref` is a value that no other operation writes. */
  next(ref: string, random: Pick<Random, "chance" | "int">): KvInput | undefined {
    if (random.chance(0.7)) return undefined;
    if (this.#orderCount === 0 || random.chance(0.5))
      return { type: "put", key: `load:order${++this.#orderCount}`, value: ref };
    return { type: "get", key: `load:order${1 + random.int(this.#orderCount)}` };
  }
}
