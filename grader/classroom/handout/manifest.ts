import { createHash } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { handoutManifestFile, type SuiteMode, UsageError } from "../../course/chapters.ts";

/** What a handout was when it was made: from it an update knows what the learner has changed since. */
export interface HandoutManifest {
  readonly schema: 1;
  readonly suites: SuiteMode;
  readonly chapters: readonly string[];
  /** The mark of each file's content. */
  readonly files: { readonly [path: string]: string };
}

export function formatManifest(
  { chapters, suites }: Pick<HandoutManifest, "chapters" | "suites">,
  tree: ReadonlyMap<string, Buffer>,
): string {
  const files = Object.fromEntries([...tree].map(([path, content]) => [path, hashContent(content)]));
  return `${JSON.stringify({ schema: 1, suites, chapters, files } satisfies HandoutManifest, null, 2)}\n`;
}

/** Line ends don't count, because git and editors change them on their own. */
export function hashContent(content: Buffer): string {
  const plain = Buffer.from(content.toString("latin1").replaceAll("\r\n", "\n"), "latin1");
  return createHash("sha256").update(plain).digest("hex").slice(0, 16);
}

/** The record of the handout in a folder; undefined if there is none. */
export function readManifest(folder: string): HandoutManifest | undefined {
  const path = join(folder, handoutManifestFile);
  if (!existsSync(path)) return undefined;
  try {
    const record = JSON.parse(readFileSync(path, "utf8")) as HandoutManifest;
    if (record.schema === 1 && typeof record.files === "object") return record;
  } catch {
    // As good as one that says something else.
  }
  throw new UsageError(`${path} cannot be read: bring it back from where the handout came from.`);
}
