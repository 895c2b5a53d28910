/*
 * Installs the packages of package.json on first use. A learner gets only its `dependencies`, and the first command
 * that needs more adds the `devDependencies`. This file is plain JavaScript because it runs before any package exists.
 */

import { existsSync, lstatSync, readFileSync } from "node:fs";
import { join } from "node:path";

const projectRoot = join(import.meta.dirname, "../../..");

/**
 * Installs the packages of a scope, unless they are present. That makes getting started a single command, which matters
 * because the shells have no common way to chain two. Returns a message for the user if packages are still missing.
 */
export async function ensurePackages(scope, root = projectRoot) {
  const { dependencies, devDependencies } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
  const isInstalled = (name) => existsSync(join(root, "node_modules", name, "package.json"));
  if (Object.keys({ ...dependencies, ...(scope === "all" && devDependencies) }).every(isInstalled)) return;

  // `npm ci` deletes node_modules first, which would break a book or a cluster that is running in another terminal.
  const install = existsSync(join(root, "node_modules")) ? ["install", "--no-save"] : ["ci"];
  // With --omit=dev, npm would remove the packages that a maintainer has already.
  const needsAll = scope === "all" || Object.keys(devDependencies ?? {}).some(isInstalled);
  const args = [...install, needsAll ? "--include=dev" : "--omit=dev"];
  const command = `npm ${args.join(" ")}`;
  const npm = process.env.npm_execpath;
  // npm would replace a link to another folder's packages, so leave that decision to the user.
  const isLink = lstatSync(join(root, "node_modules"), { throwIfNoEntry: false })?.isSymbolicLink();
  if (!npm?.endsWith("npm-cli.js") || isLink)
    return `This command needs packages that aren't installed. Run \`${command}\` in the workbook's folder.`;

  console.error(
    `Installing the packages that this command needs, with \`${command}\`. This happens only once.`,
  );
  const { spawnSync } = await import("node:child_process");
  // Run npm's script directly, because on Windows `npm` is a batch file, which needs a shell.
  const { status } = spawnSync(process.execPath, [npm, ...args, "--no-audit", "--no-fund"], {
    cwd: root,
    stdio: ["ignore", process.stderr, process.stderr],
  });
  return status === 0 ? undefined : `The installation failed. Fix the problem above, and run \`${command}\`.`;
}
