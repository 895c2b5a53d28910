/*
 * The door. It is plain JavaScript, so that an old Node or a missing `npm ci` gets a sentence. The commands that learners wait for run from
 * a program that was built once; the others read their sources through tsx.
 */
import { pathToFileURL } from "node:url";

const [major = 0, minor = 0] = process.versions.node.split(".").map(Number);

function cannot(sentence) {
  console.error(sentence);
  process.exit(2);
}

// The reader may stop early, as in `npm run grade | head`. The status is what a shell gives a pipe that broke.
for (const stream of [process.stdout, process.stderr]) {
  stream.on("error", (error) => process.exit(error.code === "EPIPE" ? 141 : 2));
}

if (major < 20 || (major === 20 && minor < 19)) {
  cannot(
    `The workbook needs Node 20.19 or later, and this is ${process.versions.node}: see https://nodejs.org.`,
  );
}

const { builtCommands, bundleProgram } = await import("./build/bundle-cache.mjs");

async function load() {
  try {
    if (builtCommands.includes(process.argv[2]))
      return await import(pathToFileURL(await bundleProgram("cli")).href);
    // Vite loads in half the time if nothing that reads TypeScript stands in between.
    if (process.argv[2] === "book") await import("vite");
    const { register } = await import("tsx/esm/api");
    register();
  } catch (error) {
    const [what] = String(error?.message).split("\n");
    if (error?.code === "ENOSPC") cannot(`The disk is full (${what}): free some space, and run this again.`);
    cannot(`A package is missing or broken (${what}): run \`npm ci\` in the workbook's folder.`);
  }
  return await import("./cli/main.ts");
}

const { main } = await load();
process.exitCode = await main(process.argv.slice(2));
