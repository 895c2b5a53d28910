/*
 * The child process of compile-in-subprocess.ts. It reads a submission's source from stdin and writes the compiled
 * submission to stdout, both as JSON.
 */

import { readFileSync } from "node:fs";
import { compileFiles } from "./compile-files.ts";

process.stdout.write(JSON.stringify(compileFiles(JSON.parse(readFileSync(0, "utf8")))));
