/*
 * Stands for ../run/site.ts in a browser, where the page can't look into a worker that hangs. A run that hung is made again in
 * a worker named "trace": it says now and then how many loops and functions it has passed. Another, "trace:4096", says each after that.
 */

const sparse = 4096;
const { name, postMessage } = globalThis as unknown as { name: string; postMessage(heard: Heard): void };

/** Where the work was, as a number, and how many such places it had passed. */
export interface Heard {
  readonly event: "site";
  readonly number: number;
  readonly count: number;
}

class Telling {
  [index: number]: number;
  #count = 0;
  readonly #from = Number(name.split(":")[1] ?? Number.POSITIVE_INFINITY);
  get 0(): number {
    return -1;
  }
  set 0(number: number) {
    const count = ++this.#count;
    if (count > this.#from || (this.#from === Number.POSITIVE_INFINITY && count % sparse === 0))
      postMessage({ event: "site", number, count });
  }
}

export const lastLocation: { [index: number]: number } = name.startsWith("trace")
  ? new Telling()
  : new Int32Array(1);
