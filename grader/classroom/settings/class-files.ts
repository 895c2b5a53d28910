/* The files of a class folder. ../work/class-folder.ts reads them. */

import { randomBytes } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { join, relative, resolve, sep } from "node:path";
import { listChapters } from "#engine/course/chapters.ts";
import { partNumbering } from "#engine/course/releases/part-numbering.ts";
import { displayPath } from "#support/files.ts";
import { lockFolder } from "#support/folder-lock.ts";
import { createFullDiskError, isFullDisk } from "#support/full-disk.ts";
import { moveFile, removePath } from "#support/move-file.ts";
import { UsageError } from "#support/usage-error.ts";
import { isTimeZone } from "../tables/class-time.ts";
import type { AssignedWork } from "./policy.ts";
import { policySchemaPath } from "./read-policy.ts";

/** The entries of a class folder. */
export const classFiles = {
  policy: "class.json",
  roster: "roster.csv",
  /** The marks for exams and other work that is graded by hand. It is optional. */
  scores: "scores.csv",
  secret: "secret.txt",
  /** The durable store of submitted files, results and the history of marks. */
  store: "gradebook",
  /** Generated pages and exports, all of which can be generated again. */
  reports: "reports",
  /** What was printed, with its keys. A later release may not be able to reproduce it. */
  exams: "exams",
  interviews: "interviews",
} as const;

/** The `--class` flag that every class command takes. */
export const classFlag = {
  placeholder: "DIR",
  description: "the class folder, which `npm run class init` creates",
} as const;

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

/** Moves the exams and interviews out of the reports, where release 2.4 and earlier ones kept them. It overwrites nothing. */
export function movePrintedWork(path: string): void {
  for (const name of [classFiles.exams, classFiles.interviews]) {
    const old = join(path, classFiles.reports, name);
    for (const entry of existsSync(old) ? readdirSync(old) : []) {
      let target = join(path, name, entry);
      while (existsSync(target)) target += "-old";
      mkdirSync(join(path, name), { recursive: true });
      moveFile(join(old, entry), target);
    }
    removePath(old);
  }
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
