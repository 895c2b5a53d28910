import { blameBrowser } from "./standard-methods.ts";

/** Matches V8's, Firefox's and Safari's errors for using a variable in its temporal dead zone. */
const uninitializedMessage =
  /(?:Cannot access|can't access lexical declaration) '([^']+)' before initialization\.?/;

/** Matches V8's and Firefox's errors for assigning to a constant. Safari's doesn't tell it from a frozen property. */
const constantMessage = /Assignment to constant variable\.|invalid assignment to const '[^']+'/;

/** Matches the compiled form of an assignment, which V8 quotes if its value is misused, as in `(a[k] = 1).push(x)`. */
const guardedWrite = /__writeTarget(\(\.\.\.\))?(\[__writeKey\]|\.[\p{ID_Continue}$]+)/gu;

/** Matches the compiled form of the object in an assignment, which Firefox quotes if that is undefined. */
const guardedObject = /__writeTarget\(\.\.\.\)/g;

/** Replaces an engine's complaint about a variable with one that is the same in every engine, and says what to do. */
export function explainVariableError(message: string): string {
  return blameBrowser(message)
    .replace(guardedWrite, "(assigned value)")
    .replace(guardedObject, "the object")
    .replace(
      uninitializedMessage,
      "$1 is used before its declaration has run. Move the declaration above this use",
    )
    .replace(constantMessage, "A constant is assigned to. Declare it with `let` instead of `const`");
}
