import { hasUnreadableFields, listFields } from "#lib/sim";
import type { NodeInstance } from "./node-instance.ts";

/**
 * Signals that a class's visible fields don't determine its behavior. `explore` catches it and restarts the search,
 * distinguishing that class's states by their event history instead.
 */
export class HiddenStateError extends Error {
  override readonly name = "HiddenStateError";
  readonly className: string;
  /** Whether the state was found in the object itself. If only its behavior gave it away, other objects may share it. */
  readonly isLocal: boolean;
  constructor(className: string, message: string, isLocal = false) {
    super(message);
    this.className = className;
    this.isLocal = isLocal;
  }
}

/** Creates the error for an object whose behavior has given its hidden state away. */
export function createHiddenStateError(instance: NodeInstance, evidence: string): HiddenStateError {
  return new HiddenStateError(
    instance.className,
    `${instance.className} has state that the model checker can't see (a #private field, a closure or a module variable): ${evidence}`,
  );
}

/**
 * Names the first part of a value that `inspectState` would leave out, or returns undefined if there is none.
 *
 * @param path The expression that leads to the value, such as "Server.log".
 */
export function findUncomparablePart(
  value: unknown,
  path: string,
  visited = new Set<object>(),
): string | undefined {
  if (typeof value === "function" || typeof value === "symbol") return `${path} is a ${typeof value}`;
  if (typeof value !== "object" || value === null || visited.has(value)) return undefined;
  visited.add(value);
  if (hasUnreadableFields(value)) return `${path} has #private fields or keeps state in a WeakMap`;
  const kind = Object.prototype.toString.call(value).slice("[object ".length, -1);
  if (!/^(Object|Map|Set|\w*Array)$/.test(kind)) return `${path} is of type ${kind}`;
  const isCollection = value instanceof Map || value instanceof Set;
  const isCopied = (key: string | symbol) => {
    if (typeof key === "symbol" || isCollection) return false;
    if (Array.isArray(value)) return /^(\d+|length)$/.test(key);
    const { enumerable, get } = Object.getOwnPropertyDescriptor(value, key) ?? {};
    return enumerable && !get;
  };
  const fields = listFields(value);
  const exposed = isCollection || Array.isArray(value) ? fields.map(([name]) => name) : [];
  const skipped = [...Reflect.ownKeys(value), ...exposed].find((key) => !isCopied(key));
  if (skipped !== undefined) return `${path}.${String(skipped)} isn't an ordinary field`;
  for (const [name, item] of isCollection ? [...value].entries() : fields) {
    const found = findUncomparablePart(item, `${path}.${name}`, visited);
    if (found !== undefined) return found;
  }
  return undefined;
}
