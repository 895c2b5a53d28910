import { isBuiltin } from "node:module";
import { readOutputSync } from "#support/subprocess.ts";

/** Returns the names of the globals that this version of Node gives a module. A test's own process has more. */
export function listNodeGlobals(): string[] {
  // A script that is given on the command line also gets Node's modules as globals.
  const list = "console.log(Object.getOwnPropertyNames(globalThis).join())";
  return readOutputSync(process.execPath, ["--input-type=module", "-e", list])
    .trim()
    .split(",")
    .filter((name) => !isBuiltin(name) || ["console", "process", "crypto"].includes(name));
}
