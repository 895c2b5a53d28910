/*
 * Prepares the files of a stranger, so that only this process dies if one of them crashes the parser: see compile-apart.ts.
 */

import { readFileSync } from "node:fs";
import { compileFiles } from "./compile-files.ts";

process.stdout.write(JSON.stringify(compileFiles(JSON.parse(readFileSync(0, "utf8")))));
