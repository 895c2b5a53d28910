/* Gives every upload in the downloads an owner, by the roster of the assignment that it was handed in for. */

import { type EntryIdentity, identifyEntry, listOwners } from "../intake/identify.ts";
import { answersTo, isSameName, normalizeName, type Submitter } from "../settings/roster.ts";
import type { StoredUpload } from "../store/download.ts";
import { hashJson } from "../store/hash.ts";
import type { ClassFolder } from "./class-folder.ts";
import { nameDoubt } from "./column-work.ts";
import { type FiledDownload, listRecords, overlaps } from "./filed-downloads.ts";

/** What one person handed in at one time, as one download has it. The same bytes in another download are another upload. */
export interface Upload extends StoredUpload {
  readonly download: FiledDownload;
  /** What its first entry's name and the download's table say about it. Without an owner, that includes the reason. */
  readonly identity: EntryIdentity;
  /** The submitter in the download's own assignment, who may have dropped the class. */
  readonly owner: Submitter | undefined;
  readonly isDropped: boolean;
  /** The columns that it was handed in for, and those that it counts as handed in for (see {@link FiledDownload}). */
  readonly home: readonly string[];
  readonly covered: readonly string[];
  /** Whether the instructor has said that it is on time, unless it has a time. */
  readonly isOnTime: boolean;
  /** Canvas's numbers for its files. */
  readonly fileIds: readonly string[];
  /** A hash of its work, which survives renaming it, or else of whatever it has. */
  readonly fingerprint: string | undefined;
}

/** Returns the name by which class.json gives an entry an owner, or sets it aside. A repository is the same whatever it has. */
export function nameEntry({ entries, kind, fingerprint }: Upload): string {
  return nameDoubt(entries[0] ?? "", kind === "checkout" ? undefined : fingerprint);
}

/** Names a download as in "submissions.zip (download 3)". */
export const describeDownload = ({ source, number }: FiledDownload): string =>
  `${source} (download ${number})`;

/** Returns whether all of an upload could be read. */
export const isReadable = ({ notes }: Upload): boolean => !notes.some(({ isFailure }) => isFailure);

/** Returns whether an upload could be read, and has work without a problem. */
export function isWhole(upload: Upload): boolean {
  const { works } = upload;
  return isReadable(upload) && works.some(({ names }) => names[0]) && !works.some(({ problem }) => problem);
}

/** Returns whether two uploads to one assignment have the same entries with the same bytes. */
export const isSameUpload = (a: Upload, b: Upload): boolean =>
  a.hash === b.hash && String(a.entries) === String(b.entries) && overlaps(a.home, b.home);

const cache = new WeakMap<ClassFolder, Upload[]>();

/** Returns every upload in the downloads that are in force, apart from those that a later one has corrected. */
export function listUploads(folder: ClassFolder): Upload[] {
  return cache.getOrInsertComputed(folder, () => {
    const owners = new Map<string, ReturnType<typeof listOwners>>();
    const getOwners = (column = "") =>
      owners.getOrInsertComputed(column, () => listOwners(folder.roster, column));
    const all = folder.downloads.flatMap((download) =>
      rejectRivals(
        download.uploads.map((stored) =>
          identifyUpload(folder, download, stored, getOwners(stored.known?.column ?? download.home[0])),
        ),
      ),
    );
    return dropCorrected(followMoodleNumbers(all));
  });
}

function identifyUpload(
  { policy: { owners = {}, setAside = [] } }: ClassFolder,
  download: FiledDownload,
  stored: StoredUpload,
  { all: submitters, dropped }: ReturnType<typeof listOwners>,
): Upload {
  const { entries, kind, prefix, works, hash, known } = stored;
  const context = { prefix, submitters, table: download.table };
  const identities = (entries[0] ? entries : [""]).map((name) => identifyEntry({ name, kind }, context));
  const identity = identities[0] as EntryIdentity;
  const codes = works.flatMap(({ names, alternative, code }) => (names[0] && !alternative ? code : []));
  const upload: Upload = {
    download,
    identity: { ...identity, ...(known && { timeMs: undefined, ...known.identity }) },
    owner: identity.problem ? undefined : identity.matches[0],
    isDropped: false,
    home: known?.column ? [known.column] : download.home,
    covered: known?.column ? [known.column] : download.covered,
    isOnTime: Boolean(known?.isOnTime ?? download.isOnTime),
    fileIds: identities.flatMap(({ fileId }) => fileId ?? []),
    fingerprint: known ? known.fingerprint : codes[0] ? hashJson(codes.sort()) : hash.slice(0, 32),
    ...stored,
  };
  const find = (name: string | undefined) =>
    name === undefined
      ? undefined
      : submitters.find(
          (one) => answersTo(one, name) || one.members.some(({ email = "" }) => isSameName(email, name)),
        );
  const named = find(owners[nameEntry(upload)]);
  const earlier = find(known?.owner);
  if (
    !named &&
    earlier &&
    upload.owner &&
    earlier !== upload.owner &&
    !setAside.includes(nameEntry(upload))
  ) {
    const problem = `It counted for ${earlier.name}, but roster.csv now says that it is the work of ${upload.owner.name}.`;
    return disown(upload, problem, [earlier, upload.owner]);
  }
  const owner = named ?? earlier ?? upload.owner;
  return {
    ...upload,
    owner,
    isDropped: owner !== undefined && dropped.includes(owner),
    ...((named || known) && { identity: { ...upload.identity, mustBeUnique: false } }),
  };
}

function disown(upload: Upload, problem: string, matches: readonly Submitter[]): Upload {
  const identity = { ...upload.identity, problem, matches, isAmbiguous: matches.length > 1 };
  return { ...upload, owner: undefined, isDropped: false, identity };
}

/** If two entries claim one owner by names that students can edit, one of them is someone else's. */
function rejectRivals(uploads: readonly Upload[]): Upload[] {
  const claims = Map.groupBy(uploads, ({ identity, owner }) => (identity.mustBeUnique ? owner : undefined));
  return uploads.map((upload) => {
    const { owner, identity } = upload;
    const own = (owner && identity.mustBeUnique && claims.get(owner)) || [];
    const rival = own.find((other) => other.identity.key !== identity.key);
    if (!owner || !rival) return upload;
    const problem = `Both ${upload.entries[0]} and ${rival.entries[0]} claim to be the work of ${owner.name}.`;
    return disown(upload, problem, [owner]);
  });
}

/** Moodle's number for a participant stays the same in all downloads of an assignment, whereas they can edit their name. */
function followMoodleNumbers(uploads: readonly Upload[]): Upload[] {
  const numbered = uploads.filter(({ identity }) => identity.platform === "moodle");
  const byNumber = Map.groupBy(numbered, ({ identity }) => identity.personId);
  return uploads.map((upload) => {
    const { identity, owner, download } = upload;
    const isCertain = (owner && !identity.mustBeUnique) || download.table.moodle.length > 0;
    if (identity.platform !== "moodle" || isCertain) return upload;
    const others = (byNumber.get(identity.personId) ?? []).filter(
      (other) => other.owner && overlaps(other.home, upload.home),
    );
    const certain = others.filter((other) => !other.identity.mustBeUnique);
    const [first, second] = new Map(
      (certain[0] ? certain : others).map((other) => [other.owner?.name, other]),
    ).values();
    if (!first?.owner) return upload;
    if (!second?.owner) return { ...upload, owner: first.owner, isDropped: first.isDropped };
    const problem = `Participant ${identity.personId} has had the names of both ${first.owner.name} and ${second.owner.name}.`;
    return disown(upload, problem, [first.owner, second.owner]);
  });
}

const hasEntry = ({ uploads }: FiledDownload, { entries }: Upload) =>
  uploads.some((other) => normalizeName(other.entries[0] ?? "") === normalizeName(entries[0] ?? ""));

const isSameWork = (a: Upload, b: Upload) => a.hash === b.hash || a.fingerprint === b.fingerprint;

/** Returns whether an upload is one without an owner under a new name. With a later time, its student handed it in twice instead. */
function isRenamed(upload: Upload, stray: Upload): boolean {
  const { owner, identity, download, textHash } = upload;
  if (!owner || !isSameWork(upload, stray) || hasEntry(stray.download, upload)) return false;
  if ((stray.textHash ?? textHash) !== textHash) return false;
  const findTimeMs = ({ table }: FiledDownload) => listRecords(table.records, owner)[0]?.timeMs;
  const timeMs = findTimeMs(download) ?? identity.timeMs ?? 0;
  return timeMs <= (findTimeMs(stray.download) ?? stray.identity.timeMs ?? stray.download.takenByMs);
}

/** Leaves out an upload if its download was graded again, with the entry renamed to give it an owner, or with the files that we lacked. */
function dropCorrected(uploads: readonly Upload[]): Upload[] {
  const byDownload = Map.groupBy(uploads, ({ download }) => download);
  const isCorrectedBy = (upload: Upload, download: FiledDownload, others: readonly Upload[]) => {
    if (download.isMigrated || !overlaps(download.home, upload.download.home)) return false;
    const isReadAgain = (other: Upload) =>
      String(other.entries) === String(upload.entries) && (!upload.owner || isSameWork(upload, other));
    if (upload.known?.isLost && others.some(isReadAgain)) return true;
    if (upload.owner || download.number < upload.download.number || hasEntry(download, upload)) return false;
    // Two students can hand in the same files, so the rest of the download has to be there too.
    const rest = (byDownload.get(upload.download) ?? []).filter((other) => other.owner);
    return (
      others.some((other) => isRenamed(other, upload)) &&
      (rest[0]
        ? rest.every((other) => hasEntry(download, other))
        : download.uploads.length === upload.download.uploads.length)
    );
  };
  return uploads.filter(
    (upload) =>
      (upload.owner && !upload.known?.isLost) ||
      !byDownload.entries().some(([download, others]) => isCorrectedBy(upload, download, others)),
  );
}
