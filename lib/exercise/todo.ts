/** Thrown by `todo`: the body of `part` has not been written yet. */
export class NotImplemented extends Error {
  override readonly name = "NotImplemented";
  readonly part: string;
  constructor(part: string) {
    super(`todo("${part}") was reached: ${part} is not written yet`);
    this.part = part;
  }
}

const reached = new Set<string>();

/**
 * Marks a body that you still have to write. It notes that it was reached before it throws, so that code
 * which catches the error still counts as unfinished.
 */
export function todo(part: string): never {
  reached.add(part);
  throw new NotImplemented(part);
}

/** The parts whose `todo` was reached since `clearReachedTodos`, in the order in which they were reached. */
export function getReachedTodos(): string[] {
  return [...reached];
}

export function clearReachedTodos(): void {
  reached.clear();
}
