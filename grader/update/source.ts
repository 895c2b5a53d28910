/* Reads the address of a release, as git writes it or as npm does. */

import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { isFolder } from "#support/files.ts";

/** The hosts that npm abbreviates, as in github:owner/name. */
const npmHosts: ReadonlyMap<string, string> = new Map([
  ["github", "github.com"],
  ["gitlab", "gitlab.com"],
  ["bitbucket", "bitbucket.org"],
]);

/** Returns the path of the tarball that a source names, if it does. npx needs `file:` before an absolute path. */
export function findTarball(source: string): string | undefined {
  const path = resolve(source.replace(/^file:/, ""));
  return /\.(tgz|tar\.gz)$/.test(path) && existsSync(path) && !isFolder(path) ? path : undefined;
}

/** Returns whether a source is the address of a git repository, such as https://host/name or git@host:name. */
export function isGitUrl(source: string): boolean {
  // A single letter before the colon is a drive on Windows.
  return /^[\w.@+-]{2,}:/.test(source) && !findTarball(source);
}

/** Splits an address such as git+https://host/name#handout into the URL that git takes, and the branch or tag. */
export function parseGitUrl(source: string): { url: string; branch: string | undefined } {
  const [, address = "", branch] = /^(?:git\+)?([^#]*)(?:#(.+))?/.exec(source) ?? [];
  const [, scheme = "", path] = /^(\w+):(.*)/.exec(address) ?? [];
  const host = npmHosts.get(scheme);
  // Only npm allows a path after a colon in an ssh:// URL. Git takes that form without the scheme.
  const url = host ? `https://${host}/${path}` : address.replace(/^ssh:\/\/(?=[^/:]+:(?!\d+\/))/, "");
  return { url, branch };
}
