/*
 * Ends the process with one sentence if this version of Node is older than package.json allows. Every entry point
 * imports this file before any other. It has to run on the versions that it rejects, back to 12.17, so it avoids newer
 * syntax such as `?.`, `??` and top-level `await`.
 */

// biome-ignore lint/style/useNodejsImportProtocol: old versions of Node don't know the prefix.
import { readFileSync } from "fs";

const { engines } = JSON.parse(readFileSync(new URL("../../../package.json", import.meta.url), "utf8"));
const minMajor = Number(/\d+/.exec(engines.node)[0]);

if (Number.parseInt(process.versions.node, 10) < minMajor) {
  console.error(
    `This is Node ${process.versions.node}, but the workbook needs ${minMajor} or later, ` +
      "so install the current LTS release from https://nodejs.org.",
  );
  process.exit(2);
}
