import { createHash } from "node:crypto";
import { closeSync, existsSync, fsyncSync, mkdirSync, openSync, readdirSync, readFileSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { chaptersRoot, statePath } from "#engine/course/paths.ts";
import { displayPath, isFolder, writeFileAtomic } from "#support/files.ts";
import { lockFolder } from "#support/folder-lock.ts";
import { removePath } from "#support/move-file.ts";
import { loadSecret, makePrivate } from "#support/secrets.ts";
import { UsageError } from "#support/usage-error.ts";
import type { NodeStatus } from "../composite-node.ts";
import type { PlacementChanges } from "../replica-mover.ts";
import { sqlFormatVersion } from "../sql/format-version.ts";
import type { StoreDefinition } from "../stores/store.ts";

const manifestName = "cluster.json";
const passwordName = "cluster-password";
const diskPattern = /^(n\d+\.disk(\.next)?|synced-n\d+)$/;
/** The version of the manifest and of the disk files. */
const fileFormatVersion = 1;

/** The choices that are fixed when a cluster is created, because its disks would mean something else under others. */
export interface ClusterShape {
  readonly count?: number | undefined;
  /** The value of `--database` that selects the main class, such as "split", if the store has several. */
  readonly variant?: string | undefined;
}

/** All that a cluster must remember, apart from its nodes' disks. */
export interface ClusterManifest extends ClusterShape {
  readonly format: string;
  readonly slug: string;
  readonly count: number;
  /** The number of times that the cluster has been started. */
  readonly runCount: number;
  /** A hash of the code that wrote the last marker, unless other code has run since. */
  readonly codeHash?: string | undefined;
  /** The oldest and the newest of the markers in the store. See code-check.ts. */
  readonly markers: readonly string[];
  /** Each group's initial members. They are saved, because the learner's code may place them differently tomorrow. */
  readonly founders?: NodeStatus["placement"];
  readonly changes?: PlacementChanges;
  /** The nodes that have been replaced, in order. Each successor has the next number after `count`. */
  readonly retired?: readonly string[];
  /** The progress of a migration, in a form that its chapter's extension of the console chooses. */
  readonly migration?: unknown;
}

function getFormat({ language, layoutVersion }: StoreDefinition): string {
  return [fileFormatVersion, language === "SQL" && sqlFormatVersion, layoutVersion].filter(Boolean).join(".");
}

/** Returns undefined if the folder has no manifest, or if it is damaged. */
function readManifest(folder: string): ClusterManifest | undefined {
  try {
    const manifest: ClusterManifest = JSON.parse(readFileSync(join(folder, manifestName), "utf8"));
    return typeof manifest?.format === "string" ? manifest : undefined;
  } catch (error) {
    if (error instanceof SyntaxError || !existsSync(join(folder, manifestName))) return undefined;
    throw error;
  }
}

function hasShape(
  saved: ClusterShape,
  { count = saved.count, variant = saved.variant }: ClusterShape,
): boolean {
  return count === saved.count && variant === saved.variant;
}

/**
 * Returns the folder that a command uses by default. Each chapter and each `--against` has its own, and flags that don't
 * fit the data there get yet another.
 */
export function findDataFolder(slug: string, against: string | undefined, shape: ClusterShape): string {
  const words = [slug.slice(0, 2)];
  if (against === "solutions") words.push(against);
  else if (against !== undefined && against !== "exercises")
    words.push(
      basename(resolve(against)),
      createHash("sha256").update(resolve(against)).digest("hex").slice(0, 6),
    );
  const main = statePath(chaptersRoot, "clusters", words.join("-"));
  const other = [main, shape.count && `${shape.count}-nodes`, shape.variant].filter(Boolean).join("-");
  const saved = readManifest(main);
  return readManifest(other) || (saved && !hasShape(saved, shape)) ? other : main;
}

/** The folder in which a cluster keeps its disks and its manifest. Only one instance can have it open. */
export class ClusterData {
  readonly folder: string;
  /** It is undefined until the cluster has been created. */
  saved: ClusterManifest | undefined;
  readonly close: () => void;
  readonly #eraseCommand: string;

  private constructor(folder: string, eraseCommand: string, unlock: () => void) {
    this.folder = folder;
    this.saved = readManifest(folder);
    this.close = unlock;
    this.#eraseCommand = eraseCommand;
  }

  /** Creates the folder if necessary, and locks it. Throws a `UsageError` if another cluster has it open. */
  static async open(folder: string, eraseCommand: string): Promise<ClusterData> {
    if (existsSync(folder) && !isFolder(folder))
      throw new UsageError(`${displayPath(folder)} is a file. Name a folder for the cluster's data.`);
    mkdirSync(folder, { recursive: true });
    // A cluster creates its disks before its manifest, so this file is someone else's, and must never be erased.
    const names = readdirSync(folder);
    if (
      names.includes(manifestName) &&
      !readManifest(folder)?.slug &&
      !names.some((name) => diskPattern.test(name))
    )
      throw new UsageError(
        `${displayPath(folder)} has a ${manifestName} that isn't the workbook's. Choose another folder.`,
      );
    const lock = await lockFolder(folder);
    if (!lock)
      throw new UsageError(
        `Another cluster has the data in ${displayPath(folder)} open. Quit that one first, or add --temporary to run a second one.`,
      );
    return new ClusterData(folder, eraseCommand, lock[Symbol.dispose]);
  }

  get isReopened(): boolean {
    return (this.saved?.runCount ?? 0) > 1;
  }

  /** Returns the names of the disk files and their sync marks. */
  listDisks(): string[] {
    return readdirSync(this.folder).filter((name) => diskPattern.test(name));
  }

  /** Returns the nodes that are known to have written, so that an emptied disk is noticed even if its sync mark is lost too. */
  listWriters({ usesEveryDisk }: StoreDefinition): string[] {
    if (!this.saved?.markers.length) return [];
    const { count, founders = {}, changes } = this.saved;
    if (usesEveryDisk) return Array.from({ length: count }, (_, i) => `n${i + 1}`);
    const joined = changes?.completed.flatMap((change) => ("to" in change ? change.to : [])) ?? [];
    return [...Object.values(founders).flat(), ...joined];
  }

  /** Creates the empty disk of a node's successor, and then records that the node will never run again. */
  retireNode(id: string, successor: string): void {
    closeSync(openSync(join(this.folder, `${successor}.disk`), "a", 0o600));
    this.save({ retired: [...(this.saved?.retired ?? []), id] });
  }

  /** Returns the password of the client ports. It lasts as long as the data, so that an application can keep it. */
  loadPassword(): string {
    return loadSecret(join(this.folder, passwordName));
  }

  /** Returns the lines that tell the user where the data is. */
  formatBanner(): string[] {
    const path = displayPath(this.folder);
    return [
      this.isReopened
        ? `Reopened the data in ${path}.`
        : `This cluster is new. It keeps its data in ${path}.`,
      `To erase it, quit and run: ${this.#eraseCommand}`,
    ];
  }

  /** Returns the error for data that can't be used. `reason` follows "The data in FOLDER". */
  createRefusal(reason: string): UsageError {
    return new UsageError(
      `The data in ${displayPath(this.folder)} ${reason}\n` +
        "Nothing was changed. Add --temporary or --data=DIR to run a separate cluster, or erase this one with:\n" +
        `  ${this.#eraseCommand}`,
    );
  }

  /** @throws UsageError if the folder has data that this store, with these flags, would misread. */
  assertFits(store: StoreDefinition, shape: ClusterShape): void {
    const { saved } = this;
    if (!saved) {
      const hasData = this.listDisks().some((name) => readFileSync(join(this.folder, name)).length > 0);
      if (hasData || existsSync(join(this.folder, manifestName)))
        throw this.createRefusal(`can't be opened, because its ${manifestName} is missing or damaged.`);
    } else if (saved.slug !== store.slug) {
      throw new UsageError(
        `The data in ${displayPath(this.folder)} belongs to ${saved.slug}. Choose another folder.`,
      );
    } else if (saved.format !== getFormat(store)) {
      throw this.createRefusal(
        `is in format ${saved.format}, but this release of the workbook reads only format ${getFormat(store)}. ` +
          "The release that wrote it can still open it.",
      );
    } else if (!hasShape(saved, shape)) {
      const flags = `--nodes=${saved.count}${saved.variant ? ` --database=${saved.variant}` : ""}`;
      throw this.createRefusal(`belongs to a cluster with ${flags}, which can't be changed.`);
    }
  }

  /** Counts a start of the cluster, and creates its disks if this is the first. */
  beginRun(store: StoreDefinition, count: number, variant: string | undefined): void {
    if (!this.saved) {
      // With the disks created first, a missing one always means that it has been lost.
      for (let i = 1; i <= count; i++) closeSync(openSync(join(this.folder, `n${i}.disk`), "a", 0o600));
      this.saved = { format: getFormat(store), slug: store.slug, count, variant, runCount: 0, markers: [] };
    }
    for (const name of this.listDisks()) makePrivate(join(this.folder, name));
    this.save({ runCount: this.saved.runCount + 1 });
  }

  /** Updates the manifest, atomically and durably. */
  save(changes: Partial<ClusterManifest>): void {
    this.saved = { ...this.saved!, ...changes };
    writeFileAtomic(join(this.folder, manifestName), `${JSON.stringify(this.saved, null, 2)}\n`);
    // Without this, a power cut could undo the rename. Windows has no equivalent.
    if (process.platform === "win32") return;
    const folder = openSync(this.folder, "r");
    fsyncSync(folder);
    closeSync(folder);
  }

  /** Deletes the cluster's own files, since the user may have named a folder that has others. Returns whether there were any. */
  erase({ slug }: StoreDefinition): boolean {
    if (this.saved && this.saved.slug !== slug)
      throw new UsageError(
        `The data in ${displayPath(this.folder)} belongs to ${this.saved.slug}, so it was not erased.`,
      );
    const paths = [manifestName, passwordName, ...this.listDisks()]
      .map((name) => join(this.folder, name))
      .filter(existsSync);
    for (const path of paths) removePath(path);
    this.saved = undefined;
    return paths.length > 0;
  }
}
