/* Ways down: to a shorter list, a smaller number, fewer bits. Each is told after each step whether that may be kept. */

/** Tries to remove chunks of a list, from its end: first half of it, and at last single items. `removes` says whether that worked. */
export function removeChunks<Item>(list: () => Item[], removes: (chunk: Item[]) => boolean): void {
  for (let size = list().length; size >= 1; size = Math.floor(size / 2)) {
    for (let end = list().length; end > 0; ) {
      const start = Math.max(0, end - size);
      const isShorter = removes(list().slice(start, end));
      end = Math.min(start, isShorter ? list().length : start);
    }
  }
}

/** Goes from a value that works towards one that doesn't, as far as it still works. */
export function bisect(bad: number, good: number, accepts: (value: number) => boolean): void {
  let [low, high] = [bad, good];
  for (;;) {
    const middle = Math.trunc((low + high) / 2);
    if (middle === low || middle === high) return;
    if (accepts(middle)) high = middle;
    else low = middle;
  }
}

/** Clears one bit after another as long as that works. At least one stays. */
export function clearBits(value: number, accepts: (value: number) => boolean): void {
  let left = value;
  for (let bit = 1; bit <= left; bit *= 2) {
    const isSet = Math.floor(left / bit) % 2 === 1;
    if (isSet && left !== bit && accepts(left - bit)) left -= bit;
  }
}
