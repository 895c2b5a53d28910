/** Thrown by {@link todo} when execution reaches an unimplemented stub. */
export class NotImplemented extends Error {
  override readonly name = "NotImplemented";
  /** The part of the course that the stub belongs to, such as `"05.2"`. */
  readonly part: string;
  /** The "path:line" of the call, if it is known. */
  readonly where: string | undefined;
  constructor(part: string, where?: string) {
    super(`todo("${part}") was reached: ${part} is not implemented yet`);
    this.part = part;
    this.where = where;
  }
}

/** A call of {@link todo} that has run. */
export type ReachedTodo = Pick<NotImplemented, "part" | "where">;

const reached = new Map<string, ReachedTodo>();

/**
 * Marks code that you still have to write. The call is recorded, so the part counts as unfinished even if the
 * error is caught.
 *
 * @param part - The part of the course, such as `"05.2"`.
 * @param where - The "path:line" of the call. Leave it out, since the grader's compiler fills it in.
 * @throws {@link NotImplemented} always.
 */
export function todo(part: string, where?: string): never {
  if (!reached.has(part)) reached.set(part, { part, where: typeof where === "string" ? where : undefined });
  throw new NotImplemented(part, where);
}

/** Returns the first call of `todo` for each part since {@link clearReachedTodos}, in order. */
export function getReachedTodos(): ReachedTodo[] {
  return [...reached.values()];
}

/** Clears the record of `todo` calls. */
export function clearReachedTodos(): void {
  reached.clear();
}
