#!/usr/bin/env node
/* The program that npx runs. Versions of Node that are too old must be able to parse this file and its static imports. */
import "#engine/build/check-node.mjs";

async function main() {
  const { registerTypeScript } = await import("#engine/build/typescript-loader.mjs");
  // The current folder may have the tsconfig.json of another project.
  await registerTypeScript({ tsconfig: false });
  const { runCreate } = await import("./create.ts");
  const { projectRoot } = await import("#engine/course/paths.ts");
  process.exitCode = runCreate(projectRoot, process.argv.slice(2));
}

main();
