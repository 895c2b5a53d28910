import { mkdirSync } from "node:fs";
import { sep } from "node:path";
import { projectRoot, statePath } from "#engine/course/paths.ts";
import { quoteWord } from "#support/terminal-text.ts";
import { UsageError } from "#support/usage-error.ts";
import { buildPackage } from "#testing/build-package.ts";
import { parseArguments } from "../args.ts";

/** Builds the testing library as a package, and says how to install it. */
export async function command(args: string[]): Promise<number> {
  parseArguments("build:testing", args, {}, 0);
  const { npm_execpath: npmScript } = process.env;
  if (!npmScript?.endsWith("npm-cli.js"))
    throw new UsageError("This command needs npm. Run it as: npm run build:testing");
  const folder = statePath(projectRoot, "package");
  mkdirSync(folder, { recursive: true });
  const path = await buildPackage(folder, npmScript);
  console.log(
    `The package is ready. To use it, run this in your own project:\n\n  npm install --save-dev ${quoteWord(path.replaceAll(sep, "/"))}`,
  );
  return 0;
}
