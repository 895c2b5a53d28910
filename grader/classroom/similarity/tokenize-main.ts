/*
 * The confined child of tokenize-confined.ts. It reads a JSON array of source texts from stdin, and writes an array with
 * the tokens of each, or null for one that doesn't parse.
 */

import { readFileSync } from "node:fs";
import { attempt } from "#support/attempt.ts";
import { tokenize } from "./tokenize.ts";

const results = (JSON.parse(readFileSync(0, "utf8")) as string[]).map(
  (text) => attempt(() => tokenize(text)) ?? null,
);
process.stdout.write(JSON.stringify(results));
