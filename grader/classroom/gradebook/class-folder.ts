import { randomBytes } from "node:crypto";
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join, relative, resolve, sep } from "node:path";
import { listChapters } from "#engine/course/chapters.ts";
import { formatCommand } from "#engine/course/format-command.ts";
import { partNumbering, renumberedParts } from "#engine/course/releases/part-numbering.ts";
import { joinWords } from "#lib/text";
import { displayPath } from "#support/files.ts";
import { lockFolder } from "#support/folder-lock.mjs";
import { createFullDiskError, isFullDisk } from "#support/full-disk.mjs";
import { removePath } from "#support/move-file.mjs";
import { readLimitedTextFile } from "#support/text-file.ts";
import { UsageError } from "#support/usage-error.ts";
import { parseRoster } from "../tables/read-roster.ts";
import { type EnteredScores, parseScores } from "../tables/read-scores.ts";
import { isTimeZone } from "./class-time.ts";
import { getChapterSlug, getColumnKey, isInstallment, listColumnKeys } from "./columns.ts";
import { addGroups, collectFacts, listGrantedExtensions, type PlatformFacts } from "./platform-facts.ts";
import { type AssignedWork, type GradingPolicy, listScoreColumns } from "./policy.ts";
import { parsePolicy, policySchemaPath } from "./read-policy.ts";
import { normalizeName, type Roster } from "./roster.ts";
import { GradebookStore, storeFolder } from "./store.ts";
import { assertReadableFormat } from "./store-format.ts";

/** The entries of a class folder. */
export const classFiles = {
  policy: "class.json",
  roster: "roster.csv",
  /** The marks for exams and other work that is graded by hand. It is optional. */
  scores: "scores.csv",
  secret: "secret.txt",
  /** The durable store of submitted files, results and the history of marks. */
  store: storeFolder,
  /** Generated pages and exports. Only the exams and interviews may be impossible to reproduce. */
  reports: "reports",
} as const;

/** The validated settings of a class. */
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
  /** What the learning platform states about the assignment of each column (see columns.ts). */
  readonly platformFacts: ReadonlyMap<string, PlatformFacts>;
  /** The class secret, in hexadecimal. It must never appear in a report or reach a sandbox. */
  readonly secret: string;
  /** The slugs of the chapters in class.json, in order. */
  readonly chapters: readonly string[];
}

/** The `--class` flag that every class command takes. */
export const classFlag = {
  placeholder: "DIR",
  description: "the class folder, which `npm run class init` creates",
} as const;

/** The options of {@link readClassFolder}. */
export interface ClassFolderOptions {
  /** Facts that aren't in the store yet, by column. */
  readonly newFacts?: ReadonlyMap<string, PlatformFacts>;
  /** The number of an intake to leave out, because it is about to be taken back. */
  readonly withoutIntake?: number;
  readonly allowsEmptyRoster?: boolean;
  /** Whether Canvas's test student is enrolled, even if no stored intake has their work. */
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
  { newFacts, withoutIntake, allowsEmptyRoster, keepsTestStudent }: ClassFolderOptions = {},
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
    if (existsSync(file)) return [readLimitedTextFile(file), displayPath(file)];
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
  const intakes = store.listIntakes().filter(({ number }) => number !== withoutIntake);
  const stated = collectFacts([
    ...intakes.map((intake) => intake.platformFacts),
    Object.fromEntries(newFacts ?? []),
  ]);
  const platformFacts = new Map([...stated].filter(([column]) => slugs.includes(getChapterSlug(column))));
  const uploaders = new Set(intakes.flatMap(({ uploads }) => uploads.map(({ submitter }) => submitter)));
  const roster = addGroups(keepsTestStudent ? listed : dropIdleTestStudent(listed, uploaders), platformFacts);
  const written = parsePolicy(...policyFile, roster, slugs);
  assertCurrentNumbers(written, policyFile[1]);
  assertSameSplit(
    intakes.flatMap(({ columns }) => columns),
    written,
    policyFile[1],
  );
  const extensions = [...(written.extensions ?? []), ...listGrantedExtensions(roster, platformFacts)];
  const secret = parseSecret(...read(classFiles.secret));
  const chapters = slugs.filter((slug) => listColumnKeys(written, slug).length > 0);
  const hasScores = listScoreColumns(written).length > 0 && existsSync(join(path, classFiles.scores));
  const scores = hasScores ? parseScores(...read(classFiles.scores), written, roster) : undefined;
  return { path, root, policy: { ...written, extensions }, roster, scores, platformFacts, secret, chapters };
}

/** Canvas lists its test student in every course, who would otherwise get a 0 each week. */
function dropIdleTestStudent({ students, dropped }: Roster, uploaders: ReadonlySet<string>): Roster {
  const idle = students.filter(
    ({ isTestStudent, login }) => isTestStudent && !uploaders.has(normalizeName(login)),
  );
  return { students: students.filter((student) => !idle.includes(student)), dropped: [...dropped, ...idle] };
}

/** Splitting or joining a collected chapter would hide its marks, and count its undated work as on time for other deadlines. */
function assertSameSplit(collected: readonly string[], policy: GradingPolicy, path: string): void {
  for (const column of new Set(collected)) {
    const keys = listColumnKeys(policy, column);
    if (keys.some((key) => isInstallment(key) !== isInstallment(column)))
      throw new UsageError(
        `${path}: work was collected as ${getColumnKey(column)}, so the chapter can't become ${joinWords(keys)}. ` +
          "Undo the edit. To start the chapter over, first take back its intakes with `npm run class undo`.",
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

/**
 * Creates the files that a class folder lacks, and returns their names. It never changes an existing file.
 *
 * @param work The chapters and components for class.json. The default is every chapter, without deadlines.
 * @param timeZone The class's IANA time zone. The default is this computer's.
 */
export function initClassFolder(
  folder: string,
  root: string,
  work?: AssignedWork,
  timeZone?: string,
): string[] {
  const path = resolve(folder);
  assertReadableFormat(join(path, classFiles.store));
  const zone = timeZone ?? Intl.DateTimeFormat().resolvedOptions().timeZone ?? "";
  if (!isTimeZone(zone))
    throw new UsageError(
      `The time zone "${zone}" is unknown. Pass one such as --time-zone=America/New_York.`,
    );
  if ((work || timeZone) && existsSync(join(path, classFiles.policy)))
    throw new UsageError(
      `${displayPath(join(path, classFiles.policy))} already exists, ` +
        `so ${work ? "no deadlines were" : "no time zone was"} filled in. Edit it, or delete it and try again.`,
    );
  if (!existsSync(join(path, classFiles.secret)) && existsSync(join(path, classFiles.store)))
    throw new UsageError(
      `${displayPath(path)} has marks, but no ${classFiles.secret}. ` +
        "A new secret would change every test input, so restore the file from your backup.",
    );
  const policy = {
    $schema: relative(path, policySchemaPath).replaceAll(sep, "/"),
    partNumbering,
    timeZone: zone,
    chapters: work?.chapters ?? Object.fromEntries(listChapters(root).map((slug) => [slug.slice(0, 2), {}])),
    shortCourse: work?.shortCourse,
    components: work?.components,
    late: { percentPerDay: 10, maxDays: 5 },
    extensions: [],
    overrides: [],
    setAside: [],
  };
  // An object would list "10" before "01", because JavaScript puts integer keys first.
  const keys = [
    ...Object.keys(policy),
    ...Object.keys(policy.late),
    ...Object.keys(policy.chapters).sort(),
    ...Object.values(policy.chapters).flatMap(Object.keys),
    ...Object.entries(policy.components ?? {}).flatMap(([name, fields]) => [name, ...Object.keys(fields)]),
  ];
  const files = {
    [classFiles.policy]: `${JSON.stringify(policy, keys, 2)}\n`,
    [classFiles.roster]: "login,name,email,id,github,team,section,status\n",
    [classFiles.secret]: `${randomBytes(32).toString("hex")}\n`,
  };
  mkdirSync(path, { recursive: true });
  const missing = Object.entries(files).filter(([name]) => !existsSync(join(path, name)));
  for (const [name, text] of missing) {
    const file = join(path, name);
    try {
      writeFileSync(file, text, { flag: "wx", mode: name === classFiles.secret ? 0o600 : 0o666 });
    } catch (error) {
      if (!isFullDisk(error)) throw error;
      // The next attempt would take the empty file for the instructor's own.
      removePath(file);
      throw createFullDiskError(file);
    }
  }
  return missing.map(([name]) => name);
}

/**
 * Keeps other graders on this machine, in any container, out of a class folder until this process exits.
 *
 * @throws UsageError if another process holds the lock.
 */
export async function lockClassFolder(path: string): Promise<void> {
  if (!(await lockFolder(path)))
    throw new UsageError(
      `Another grader is already writing to ${displayPath(path) || "."}. Wait for it to finish.`,
    );
}
