/** Thrown by {@link todo} when execution reaches an unimplemented stub. */
export class NotImplemented extends Error {
  override readonly name = "NotImplemented";
  /** The part of the course that the stub belongs to, such as `"05.2"`. */
  readonly part: string;
  constructor(part: string) {
    super(`todo("${part}") was reached: ${part} is not implemented yet`);
    this.part = part;
  }
}

const reached = new Set<string>();

/**
 * Marks code that you still have to write. The call is recorded, so the part counts as unfinished even if the
 * error is caught.
 *
 * @param part - The part of the course, such as `"05.2"`.
 * @throws {@link NotImplemented} always.
 */
export function todo(part: string): never {
  reached.add(part);
  throw new NotImplemented(part);
}

/** Returns the parts whose `todo` was called since {@link clearReachedTodos}, in order of first call. */
export function getReachedTodos(): string[] {
  return [...reached];
}

/** Clears the record of `todo` calls. */
export function clearReachedTodos(): void {
  reached.clear();
}
