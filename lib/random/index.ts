/**
 * Randomness by key. A seed and some words name a stream, and its n-th value is a hash of this name and n.
 * So you can ask for the values in any order, and no stream can disturb another one.
 *
 * ```ts example
 * import { Stream } from "#lib/random";
 *
 * const loss = new Stream(7, "loss", "n1>n2");
 * const first = loss.at(0);
 * const other = new Stream(7, "loss", "n2>n1");
 * other.next(); // has no effect on the first stream
 * console.log(loss.next() === first); // → true
 * console.log(loss.pick(["a", "b", "c"]) === new Stream(7, "loss", "n1>n2", ).pick(["a", "b", "c"])); // → false
 * ```
 */
export { hashString, type Random, Stream } from "./stream.ts";
