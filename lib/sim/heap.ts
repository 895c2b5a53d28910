/** The sort key of a heap item. Items are ordered by `ms`, and ties are broken by `order`. */
export interface HeapItem {
  readonly ms: number;
  readonly order: number;
}

/** A binary min-heap of scheduled events. */
export class Heap<T extends HeapItem> {
  readonly #items: T[] = [];

  get size(): number {
    return this.#items.length;
  }

  /** The earliest item, or `undefined` if the heap is empty. */
  get first(): T | undefined {
    return this.#items[0];
  }

  push(item: T): void {
    const items = this.#items;
    let i = items.length;
    items.push(item);
    while (i > 0) {
      const parent = (i - 1) >> 1;
      const parentItem = items[parent] as T;
      if (parentItem.ms < item.ms || (parentItem.ms === item.ms && parentItem.order < item.order)) break;
      items[i] = parentItem;
      i = parent;
    }
    items[i] = item;
  }

  /** Removes and returns the earliest item. */
  pop(): T | undefined {
    const items = this.#items;
    const top = items[0];
    const last = items.pop();
    if (last === undefined || items.length === 0) return top;
    const count = items.length;
    let i = 0;
    for (;;) {
      let child = 2 * i + 1;
      if (child >= count) break;
      const right = child + 1;
      if (right < count && isBefore(items[right] as T, items[child] as T)) child = right;
      if (!isBefore(items[child] as T, last)) break;
      items[i] = items[child] as T;
      i = child;
    }
    items[i] = last;
    return top;
  }
}

function isBefore(a: HeapItem, b: HeapItem): boolean {
  return a.ms < b.ms || (a.ms === b.ms && a.order < b.order);
}
