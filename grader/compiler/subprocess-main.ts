/*
 * The child process of compile-in-subprocess.ts. It reads a submission's source from stdin and writes the compiled
 * submission, or the message of a `CompilerError`, to stdout. Both are JSON.
 */

import { readFileSync } from "node:fs";
import { CompilerError, compileFiles } from "./compile-files.ts";

try {
  process.stdout.write(JSON.stringify(compileFiles(JSON.parse(readFileSync(0, "utf8")))));
} catch (error) {
  if (!(error instanceof CompilerError)) throw error;
  process.stdout.write(JSON.stringify({ compilerError: error.message }));
}
