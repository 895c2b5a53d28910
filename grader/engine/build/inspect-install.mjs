/*
 * Compares node_modules with the lock file. npm writes node_modules/.package-lock.json as the last step of a successful
 * install, so that record is the stamp that tells a complete package from one that was half unpacked. Unlike a stamp of
 * our own, it also exists after a maintainer's `npm ci`, and travels with a link to node_modules or a copy of it.
 */

import { existsSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";

export const recordPath = "node_modules/.package-lock.json";

function readJson(path) {
  try {
    return JSON.parse(readFileSync(path, "utf8"));
  } catch {
    return undefined;
  }
}

const matches = (list, value) => list === undefined || [list].flat().includes(value);

/** Returns the path in the lock file that `name` resolves to from the package at `from`, searching upward as Node does. */
function resolvePackage(locked, from, name) {
  if (from === "") return `node_modules/${name}`;
  if (`${from}/node_modules/${name}` in locked) return `${from}/node_modules/${name}`;
  return resolvePackage(locked, from.slice(0, Math.max(0, from.lastIndexOf("/node_modules/"))), name);
}

/** Follows the mandatory dependencies. The lock file's `optional` flags won't do, because a handout's are those of a clone. */
function listRequired(locked, scope) {
  const { dependencies, devDependencies } = locked[""] ?? {};
  const names = Object.keys({ ...dependencies, ...(scope === "all" && devDependencies) });
  const required = new Set(names.map((name) => resolvePackage(locked, "", name)));
  for (const path of required) {
    for (const name of Object.keys(locked[path]?.dependencies ?? {}))
      required.add(resolvePackage(locked, path, name));
  }
  return [...required].filter((path) => path in locked);
}

/** See inspect-install.d.mts. */
export function inspectInstall(root, scope) {
  const locked = readJson(join(root, "package-lock.json"))?.packages ?? {};
  const recorded = readJson(join(root, recordPath))?.packages;
  // A package may spell its version with a leading "v", which npm drops.
  const readVersion = (path) => readJson(join(root, path, "package.json"))?.version?.replace(/^v/, "");
  const isIntact = (path) => recorded?.[path]?.version === readVersion(path);
  const isCurrent = (path) => recorded?.[path]?.version === locked[path].version && isIntact(path);
  // npm silently skips a native binary that doesn't support the running Node, or that fails to download. A platform may
  // have several, one for each C library.
  const hasBinary = (path) => {
    const binaries = Object.keys(locked[path].optionalDependencies ?? {})
      .map((name) => resolvePackage(locked, path, name))
      .filter((key) => locked[key]?.cpu && matches(locked[key].cpu, process.arch))
      .filter((key) => matches(locked[key].os, process.platform));
    return binaries.length === 0 || binaries.some(isCurrent);
  };
  const paths = Object.keys(locked).filter((path) => path !== "");
  const required = listRequired(locked, scope);
  if (recorded === undefined) return "damaged";
  if (required.every((path) => isCurrent(path) && hasBinary(path))) return "complete";
  // `npm install` rewrites the record in place, which would falsify it for the other copies that are hard links to it.
  const isShared = statSync(join(root, recordPath)).nlink > 1;
  return !isShared && paths.every(isIntact) && required.filter(isCurrent).every(hasBinary)
    ? "outdated"
    : "damaged";
}

/** See inspect-install.d.mts. */
export function hasDevPackages(root) {
  const locked = readJson(join(root, "package-lock.json"))?.packages ?? {};
  return Object.entries(locked).some(([path, { dev }]) => dev && existsSync(join(root, path)));
}
