/**
 * The key of an optional method that returns an object's `#private` fields, which reflection can't read. The grader adds
 * this method to the classes of a submission, and `npx vitest` to those in `exercises/`.
 */
export const privateFields: unique symbol = Symbol.for("workbook.privateFields");

const resultsByPrototype = new WeakMap<object, boolean>();

/**
 * Returns whether an object's class, or a superclass, has private state that {@link privateFields} doesn't expose: `#private`
 * fields, or entries in a `WeakMap`, which is what older targets compile them to. It reads the source text of the classes.
 */
export function hasUnreadableFields(object: object): boolean {
  const prototype = Object.getPrototypeOf(object);
  if (prototype === null || prototype === Object.prototype) return false;
  let result = resultsByPrototype.get(prototype);
  if (result === undefined) {
    const Class = Object.getOwnPropertyDescriptor(prototype, "constructor")?.value;
    const source = typeof Class === "function" ? Function.prototype.toString.call(Class) : "";
    result =
      (!Object.hasOwn(prototype, privateFields) && usesPrivateFields(source)) ||
      /(\.(get|set|add|has)|private\w*)\(\s*this\s*[,)]/i.test(source) ||
      hasUnreadableFields(prototype);
    resultsByPrototype.set(prototype, result);
  }
  return result;
}

/** Private methods and static fields aren't an object's state. If a comment or a string causes doubt, the answer is yes. */
function usesPrivateFields(source: string): boolean {
  const listNames = (pattern: RegExp) => [...source.matchAll(pattern)].map(([, name]) => name);
  const declared = listNames(/(?<!\.|static\s+)#([\p{ID_Continue}$]+)\s*[=;}\n]/gu);
  const methods = listNames(/(?<!\.)#([\p{ID_Continue}$]+)\s*\(/gu);
  const statics = listNames(/\bstatic\s+#([\p{ID_Continue}$]+)/gu);
  return listNames(/\.#([\p{ID_Continue}$]+)/gu).some(
    (name) => declared.includes(name) || !(methods.includes(name) || statics.includes(name)),
  );
}
