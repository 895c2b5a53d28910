import { UsageError } from "#support/usage-error.ts";

/**
 * The version of progress.json, of an archive of work, and of a browser's storage. They share it, because each holds the
 * record of progress. Raise it whenever this release would drop or misread something that a later one stores.
 * Releases up to 2.2.1 wrote none, which counts as 1.
 */
export const workFormatVersion = 3;

/** Returns whether this release can read what has a stored version, and write it back whole. */
export const isKnownVersion = (version: unknown = 1): boolean => Number(version) <= workFormatVersion;

/** Throws a `UsageError` that starts with `name`, if a parsed file is from a later release. */
export function assertKnownVersion(name: string, parsed: unknown): void {
  if (!isKnownVersion(Object(parsed).version))
    throw new UsageError(
      `${name} is from a newer release of the workbook, so nothing was changed. ` +
        "Open it in that release. To update a workbook: npm run update",
    );
}
