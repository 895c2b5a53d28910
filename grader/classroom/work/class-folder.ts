import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { listChapters } from "#engine/course/chapters.ts";
import { formatCommand } from "#engine/course/format-command.ts";
import { partNumbering, renumberedParts } from "#engine/course/releases/part-numbering.ts";
import { joinWords } from "#lib/text";
import { displayPath } from "#support/files.ts";
import { readUnicodeFile } from "#support/text-file.ts";
import { UsageError } from "#support/usage-error.ts";
import { classFiles } from "../settings/class-files.ts";
import { getChapterSlug, getColumnKey, isInstallment, listColumnKeys } from "../settings/columns.ts";
import { type GradingPolicy, getTimeZone, listScoreColumns } from "../settings/policy.ts";
import { parsePolicy } from "../settings/read-policy.ts";
import { parseRoster } from "../settings/read-roster.ts";
import { type EnteredScores, parseScores } from "../settings/read-scores.ts";
import type { Roster } from "../settings/roster.ts";
import type { DownloadLog } from "../store/download.ts";
import { noExports } from "../store/export-record.ts";
import { readOldEncoding } from "../store/old-encoding.ts";
import { GradebookStore } from "../store/store.ts";
import { type FiledDownload, fileDownloads, listCollectedColumns } from "./filed-downloads.ts";
import { keepPlaces, keepTimeZones, readInZone } from "./kept-facts.ts";
import { addGroups, listGrantedExtensions } from "./platform-facts.ts";
import { collectFacts, type PlatformFacts } from "./platform-rows.ts";

/** The validated settings of a class, and its downloads. With the results and the clock, they decide every mark. */
export interface ClassFolder {
  /** The absolute path of the folder. */
  readonly path: string;
  /** The root of the course that the class takes. */
  readonly root: string;
  /** The contents of class.json, with the extensions that a platform states. */
  readonly policy: GradingPolicy;
  /** The contents of roster.csv, with the groups of a platform's group assignments as teams. */
  readonly roster: Roster;
  /** The contents of scores.csv, if class.json has columns for it. */
  readonly scores?: EnteredScores | undefined;
  readonly log: DownloadLog;
  /** The downloads of the log that are in force. */
  readonly downloads: readonly FiledDownload[];
  /** What the learning platform states about the assignment of each column. */
  readonly platformFacts: ReadonlyMap<string, PlatformFacts>;
  /** The class secret, in hexadecimal. It must never appear in a report or reach a sandbox. */
  readonly secret: string;
  /** The slugs of the chapters in class.json, in order. */
  readonly chapters: readonly string[];
  /** The folder with every column in today's time zone, if some were exported in another. */
  readonly rezoned?: ClassFolder;
}

/** The options of {@link readClassFolder}. */
export interface ClassFolderOptions {
  /** The log to use in place of the stored one, which it may be about to replace. */
  readonly log?: DownloadLog;
  readonly allowsEmptyRoster?: boolean;
  /** Whether Canvas's test student is enrolled, even if no download has their work. */
  readonly keepsTestStudent?: boolean;
}

/**
 * Reads and validates a class folder. `folder` is the value of `--class`.
 *
 * @throws UsageError that says what is wrong, where, and what to do about it.
 */
export function readClassFolder(
  folder: string | undefined,
  root: string,
  { log: newLog, allowsEmptyRoster, keepsTestStudent }: ClassFolderOptions = {},
): ClassFolder {
  if (!folder)
    throw new UsageError(
      "Specify the class folder with --class=DIR. To create one, run: npm run class init DIR",
    );
  const path = resolve(folder);
  // This comes first, because a later release may also have written what this one would take for mistakes in class.json.
  const store = new GradebookStore(path);
  const read = (name: string): [text: string, path: string] => {
    const file = join(path, name);
    if (existsSync(file))
      return [
        (store.hasOldEncoding() ? readOldEncoding(file) : undefined) ?? readUnicodeFile(file),
        displayPath(file),
      ];
    const advice = existsSync(join(path, classFiles.store))
      ? "Restore it from your backup."
      : `To create it, run: ${formatCommand("class init", [displayPath(path) || "."])}`;
    throw new UsageError(`${displayPath(file)} is missing. ${advice}`);
  };
  const policyFile = read(classFiles.policy);
  const rosterFile = read(classFiles.roster);
  const listed = parseRoster(...rosterFile);
  if (listed.students.length === 0 && !allowsEmptyRoster)
    throw new UsageError(`${rosterFile[1]} lists no students. Add a line for each, with a login and a name.`);
  const slugs = listChapters(root);
  const marks = slugs.flatMap((slug) => store.readHistory<{ basis: { partNumbering?: number } }>(slug));
  if (marks.some(({ basis }) => basis.partNumbering === undefined))
    throw new UsageError(
      `Nothing was changed, because ${displayPath(path) || "this class"} has marks from release 1.3 or earlier, ` +
        "and parts have been renumbered since. Finish its term with the release that graded it.",
    );
  const stored = newLog ?? store.readLog();
  const { roster: kept, record } = keepPlaces(listed, stored.exported ?? noExports);
  const log = stored.exported ? { ...stored, exported: record } : stored;
  const filed = fileDownloads(log);
  const collect = (downloads: readonly FiledDownload[]) =>
    new Map([...collectFacts(downloads)].filter(([column]) => slugs.includes(getChapterSlug(column))));
  const roster = addGroups(keepsTestStudent ? kept : dropIdleTestStudent(kept, filed), collect(filed));
  const parse = (timeZone?: string) =>
    addRenamedAnswers(parsePolicy(...policyFile, roster, slugs, timeZone), log);
  const written = parse();
  assertCurrentNumbers(written, policyFile[1]);
  assertSameSplit(listCollectedColumns(filed), written, policyFile[1]);
  const secret = parseSecret(...read(classFiles.secret));
  const chapters = slugs.filter((slug) => listColumnKeys(written, slug).length > 0);
  const hasScores = listScoreColumns(written).length > 0 && existsSync(join(path, classFiles.scores));
  const scores = hasScores ? parseScores(...read(classFiles.scores), written, roster) : undefined;
  const open = (zoned: GradingPolicy): ClassFolder => {
    const downloads = filed.map((one) => readInZone(one, getTimeZone(zoned, one.home[0] ?? "")));
    const platformFacts = collect(downloads);
    const extensions = [...(zoned.extensions ?? []), ...listGrantedExtensions(roster, platformFacts)];
    const policy = { ...zoned, extensions };
    return { path, root, policy, roster, scores, log, downloads, platformFacts, secret, chapters };
  };
  const zoned = keepTimeZones(written, record, parse);
  return zoned === written ? open(written) : { ...open(zoned), rezoned: open(written) };
}

/** An answer from before a migration also stands for the names that its doubts have had since. */
function addRenamedAnswers(policy: GradingPolicy, { migration }: DownloadLog): GradingPolicy {
  const { accept = [], setAside = [] } = policy;
  const expand = (name: string) => [name, ...(migration?.renamed?.[name] ?? [])];
  return migration
    ? { ...policy, accept: accept.flatMap(expand), setAside: setAside.flatMap(expand) }
    : policy;
}

/** Canvas lists its test student in every course, who would otherwise get a 0 each week. */
function dropIdleTestStudent({ students, dropped }: Roster, downloads: readonly FiledDownload[]): Roster {
  const hasUpload = (id: string | undefined) =>
    downloads.some(({ uploads }) => uploads.some(({ entries }) => entries[0]?.includes(`_${id}_`)));
  const idle = students.filter(({ isTestStudent, id }) => isTestStudent && !hasUpload(id));
  return { students: students.filter((student) => !idle.includes(student)), dropped: [...dropped, ...idle] };
}

/** Splitting or joining a collected chapter would hide its marks, and count its undated work as on time for other deadlines. */
function assertSameSplit(collected: ReadonlySet<string>, policy: GradingPolicy, path: string): void {
  for (const column of collected) {
    const keys = listColumnKeys(policy, column);
    if (keys.some((key) => isInstallment(key) !== isInstallment(column)))
      throw new UsageError(
        `${path}: work was collected as ${getColumnKey(column)}, so the chapter can't become ${joinWords(keys)}. ` +
          "Undo the edit. To start the chapter over, first take back its downloads with `npm run class undo`.",
      );
  }
}

/** Refuses a policy that would have assigned other work in release 1.3, unless it says that it was written since. */
function assertCurrentNumbers(policy: GradingPolicy, path: string): void {
  if (policy.partNumbering !== undefined) return;
  const changed = renumberedParts.filter((part) =>
    listColumnKeys(policy, part).some((key) => {
      const { parts, requiredStretch } = policy.chapters[key] ?? {};
      return !parts || parts.includes(part) || requiredStretch === part;
    }),
  );
  if (changed.length === 0) return;
  throw new UsageError(
    `${path} may have been written for release 1.3, in which ${joinWords(changed)} meant other work. ` +
      `Check what it assigns against "New part numbers" in docs/upgrading.md, ` +
      `and then add "partNumbering": ${partNumbering} at its top level.`,
  );
}

/** Randomness can't be verified, but this rejects passwords, short numbers and repeated patterns. See term.ts for comments. */
function parseSecret(text: string, path: string): string {
  const secret = text.replace(/^#.*/gm, "").trim().toLowerCase();
  const steps = [...secret].map(
    (digit, i) => (Number(`0x${digit}`) - Number(`0x${secret[i - 1] ?? 0}`)) & 15,
  );
  if (/^[0-9a-f]{32,}$/.test(secret) && new Set(secret).size >= 7 && new Set(steps).size >= 7) return secret;
  throw new UsageError(
    `${path} is too easy to guess: it must hold at least 32 random hexadecimal digits. ` +
      "Delete it, and run `npm run class init` on its folder to get a new one.",
  );
}
