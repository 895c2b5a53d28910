/*
 * Ends the process with one sentence if this version of Node is older than package.json allows, or can't run our TypeScript.
 * Every entry point imports this file before any other. It has to run on the versions that it rejects, back to 12.17, so it
 * avoids newer syntax such as `?.`, `??` and top-level `await`.
 */

// biome-ignore lint/style/useNodejsImportProtocol: old versions of Node don't know the prefix.
import { readFileSync, realpathSync } from "fs";

const { engines } = JSON.parse(readFileSync(new URL("../../../package.json", import.meta.url), "utf8"));
const minMajor = Number(/\d+/.exec(engines.node)[0]);
const version = process.versions.node;

const install = "so install the current LTS release from https://nodejs.org.";

function refuse(problem) {
  console.error(problem);
  process.exit(2);
}

if (Number.parseInt(version, 10) < minMajor)
  refuse(`This is Node ${version}, but the workbook needs ${minMajor} or later, ${install}`);
if (!process.features.typescript) {
  const [flag] = /--no[-_](experimental[-_])?strip[-_]types/.exec(process.env.NODE_OPTIONS || "") || [];
  if (flag)
    refuse(
      `The workbook needs Node's support for TypeScript, so remove ${flag} from the environment variable NODE_OPTIONS.`,
    );
  // Some Linux distributions build Node without it.
  refuse(`This Node ${version} has its support for TypeScript removed or turned off, ${install}`);
}
// The program that npx runs is always below node_modules, so it strips the types itself.
if (import.meta.url.includes("/node_modules/") && !realpathSync(process.argv[1]).endsWith("create-main.mjs"))
  refuse("Node won't run TypeScript below a folder named node_modules, so move the workbook elsewhere.");
