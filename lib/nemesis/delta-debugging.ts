/**
 * Shrinks a list by trying to remove chunks of decreasing size, from the whole list down to single items.
 * Each pass works from the end of the list to the start.
 *
 * @param getItems - Returns the current list.
 * @param tryRemove - Removes the chunk if the failure persists without it, and returns whether it did.
 */
export function removeChunks<Item>(getItems: () => Item[], tryRemove: (chunk: Item[]) => boolean): void {
  for (let size = getItems().length; size >= 1; size = Math.floor(size / 2)) {
    for (let end = getItems().length; end > 0;) {
      const start = Math.max(0, end - size);
      const wasRemoved = tryRemove(getItems().slice(start, end));
      end = Math.min(start, wasRemoved ? getItems().length : start);
    }
  }
}

/** Binary searches for the value closest to `rejected` that `tryValue` accepts, starting from `accepted`. */
export function bisect(rejected: number, accepted: number, tryValue: (value: number) => boolean): void {
  let low = rejected;
  let high = accepted;
  for (;;) {
    const middle = Math.trunc((low + high) / 2);
    if (middle === low || middle === high) return;
    if (tryValue(middle)) high = middle;
    else low = middle;
  }
}

/**
 * Clears each bit of `value` in turn, keeping the change if `tryValue` accepts it. Never clears the last bit.
 */
export function clearBits(value: number, tryValue: (value: number) => boolean): void {
  let remaining = value;
  for (let bit = 1; bit <= remaining; bit *= 2) {
    const isSet = Math.floor(remaining / bit) % 2 === 1;
    if (isSet && remaining !== bit && tryValue(remaining - bit)) remaining -= bit;
  }
}
