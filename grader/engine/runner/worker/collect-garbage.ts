import { setFlagsFromString } from "node:v8";
import { createContext, runInContext } from "node:vm";

let context: object | undefined;

/** Runs a full garbage collection now, which also clears the weak references that were created during this task. */
export function collectGarbage(): void {
  if (!context) {
    // The flag affects only contexts that are created later, so the main one gets no `gc` global.
    setFlagsFromString("--expose-gc");
    context = createContext({}, { microtaskMode: "afterEvaluate" });
  }
  // A WeakRef keeps its target alive until the next microtask checkpoint, and a test may run for minutes without one.
  // This context has a checkpoint after every script.
  runInContext("", context);
  runInContext("gc()", context);
}
