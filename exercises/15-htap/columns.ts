import { todo } from "#lib/exercise";
import type { Cell } from "#lib/query";
import type { Column } from "#protocol/15-htap";

/**
 * Returns the smallest encoding of the cells, as measured by `bytesOf`
 * (invariant 11). Ties may go either way. The order of a dictionary's values
 * affects its size slightly, but you needn't look for the best one: build one
 * dictionary, in any order, and compare that with the other encodings.
 *
 * `plain`, `dictionary` and `rle` can represent any column, even an empty one.
 * `delta` requires at least one cell, and only numbers.
 *
 * Encoding must be lossless (invariant 1). In particular, 1 and "1" are
 * different cells, as are null and "null". A cell can be any string, even
 * "constructor" or "__proto__", which every object inherits.
 */
export function encode(cells: readonly Cell[]): Column {
  return todo("15.1");
}

/** Returns the cells of a column in any encoding, in their original order. */
export function decode(column: Column): Cell[] {
  return todo("15.1");
}
