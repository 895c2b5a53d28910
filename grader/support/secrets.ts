/* The passwords that keep the other users of a machine out of a learner's servers. */

import { hash, randomBytes, timingSafeEqual } from "node:crypto";
import { chmodSync, existsSync, writeFileSync } from "node:fs";
import { attempt } from "./attempt.ts";
import { displayPath } from "./files.ts";
import { readTextFile } from "./text-file.ts";
import { UsageError } from "./usage-error.ts";

/** Returns a random secret that needs no quoting in a shell or a URL. */
export function createSecret(): string {
  return randomBytes(12).toString("hex");
}

/** Compares two secrets in a time that doesn't reveal how much of a guess was right. */
export function isSameSecret(guess: string, secret: string): boolean {
  return timingSafeEqual(hash("sha256", guess, "buffer"), hash("sha256", secret, "buffer"));
}

/**
 * Lets only its owner read a file. On Windows, the file has the permissions of its folder instead, and some file systems,
 * such as a USB stick's, have none to set.
 */
export function makePrivate(path: string): void {
  attempt(() => chmodSync(path, 0o600));
}

/** Returns the secret in a private file, after writing a new one there if the file is missing or empty. */
export function loadSecret(path: string): string {
  const saved = existsSync(path) ? readTextFile(path).trim() : "";
  if (!/^\w*$/.test(saved))
    throw new UsageError(
      `${displayPath(path)} must hold one word of ASCII letters and digits. Delete the file to get a new one.`,
    );
  // A copy from a backup may have lost its mode.
  makePrivate(path);
  if (saved !== "") return saved;
  const secret = createSecret();
  writeFileSync(path, `${secret}\n`, { mode: 0o600, flush: true });
  return secret;
}
