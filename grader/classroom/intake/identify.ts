/*
 * Matches the entries of an export to the roster. Students choose parts of these names, so a name is accepted only if
 * it can be read in exactly one way.
 */

import {
  cacheByName,
  getTeam,
  isSameName,
  listSubmitters,
  normalizeName,
  type Roster,
  type Student,
  type Submitter,
} from "../settings/roster.ts";
import type { DownloadTable, GradescopeRecord, SubmissionPlatform } from "../store/download.ts";
import { parseTime } from "../tables/read-time.ts";
import type { ExportEntry } from "./reader-protocol.ts";
import { archiveExtension } from "./unpack.ts";

/** What the name of an entry and the platform's table say about it. */
export interface EntryIdentity {
  readonly platform: SubmissionPlatform;
  /** Entries with the same platform and key belong to one upload. */
  readonly key: string;
  /** The entry's name without whatever the platform added to it. */
  readonly ownName: string;
  /** The submitters whom it matches. Unless there is a `problem`, there is exactly one. */
  readonly matches: readonly Submitter[];
  /** The reason why it has no owner. */
  readonly problem?: string | undefined;
  /** This is true if it has no owner because several match, and is the work of one of them. */
  readonly isAmbiguous?: boolean;
  readonly timeMs?: number | undefined;
  /** Moodle's number for the participant or the group. */
  readonly personId?: string;
  /** Canvas's number for the file, which grows with each upload. */
  readonly fileId?: string;
  /** Canvas says whether a submission was late, but not by how much. */
  readonly isLate?: boolean;
  /** Moodle exports files that the student has saved, but not submitted. */
  readonly isDraft?: boolean;
  /** The name that Canvas put in front, which is a group's if the group is graded as one. */
  readonly canvasName?: string;
  /** This is true if nothing but a name that the student can edit, or a repository's name, identifies the owner. */
  readonly mustBeUnique?: boolean;
}

/** The information that identifying an entry depends on. */
export interface IdentityContext {
  /** The start of the names of a class's repositories, as in "hw-". */
  readonly prefix: string | undefined;
  /** The submitters include students who have dropped the class, so that their entries are recognized. */
  readonly submitters: readonly Submitter[];
  readonly table: DownloadTable;
}

/** Lists the owners that a chapter's entries can have. A student who has left still stands for their team, if it remains. */
export function listOwners(roster: Roster, chapter: string): { all: Submitter[]; dropped: Submitter[] } {
  const isIn = (student: Student, { name, isTeam }: Submitter) =>
    isTeam && isSameName(getTeam(student, chapter) ?? "", name);
  const enrolled = listSubmitters(roster, chapter).map((submitter) => ({
    ...submitter,
    members: [...new Set([...submitter.members, ...roster.dropped.filter((one) => isIn(one, submitter))])],
  }));
  const students = roster.dropped.filter((student) => !enrolled.some((team) => isIn(student, team)));
  const dropped = listSubmitters({ students, dropped: [] }, chapter);
  return { all: [...enrolled, ...dropped], dropped };
}

/** Returns the reason why an entry can't be anyone's work, if it can't. */
export function explainSkipping({ name, kind }: ExportEntry): string | undefined {
  if (/^(\..*|__MACOSX|Thumbs\.db|desktop\.ini)$/s.test(name) && name !== "..")
    return "It is a hidden file, or one that the operating system created.";
  if (kind !== "file") return undefined;
  if (name === "submission_metadata.yml") return "It was read for Gradescope's names and times.";
  const isTable = /\.(csv|json)$/i.test(name) && !/_\d+_(\d+|assignsubmission)_/.test(name);
  return isTable ? "It is a table. If it has submission times, pass it with --times=FILE." : undefined;
}

/** Returns what an entry's name says about it, including its owner or the reason why it has none. */
export function identifyEntry(entry: ExportEntry, context: IdentityContext): EntryIdentity {
  const { name, kind } = entry;
  if (kind === "special")
    return reject(name, "It is a link, a special file, or has a name that isn't UTF-8.");
  const record = context.table.gradescope.find((submission) => submission.entry === name);
  if (record) return identifyGradescope(record, context);
  const moodle = identifyMoodle(entry, context);
  const canvas = identifyCanvas(entry, context);
  if (moodle && canvas && !canvas.problem)
    return reject(name, "Its name fits the formats of both Moodle and Canvas.", [
      ...moodle.matches,
      ...canvas.matches,
    ]);
  return identifyClassroom(entry, context) ?? moodle ?? canvas ?? identifyByName(entry, context);
}

function reject(name: string, problem: string, matches: readonly Submitter[] = []): EntryIdentity {
  return { platform: "folder", key: name, ownName: name, matches, problem };
}

type KnownOwners = Pick<IdentityContext, "submitters">;
const indexedFields = ["login", "email", "id", "github"] as const;

/** Every entry of the term is matched again on each run, so the submitters are indexed by field and value. */
const indexes = new WeakMap<readonly Submitter[], Map<string, Submitter[]>>();

function findByField(
  { submitters }: KnownOwners,
  field: (typeof indexedFields)[number] | "submitter",
  value: string,
): Submitter[] {
  const index = indexes.getOrInsertComputed(submitters, () => {
    const byKey = new Map<string, Submitter[]>();
    for (const submitter of submitters) {
      const keys = submitter.members.flatMap((student) =>
        indexedFields.flatMap((name) => (student[name] ? `${name} ${student[name]}` : [])),
      );
      for (const key of [`submitter ${submitter.name}`, ...keys].map(normalizeName))
        byKey.getOrInsert(key, []).push(submitter);
    }
    return byKey;
  });
  return index.get(normalizeName(`${field} ${value}`)) ?? [];
}

/** Returns the submitters that an instructor may have named an entry after. */
function findByName(owners: KnownOwners, name: string): Submitter[] {
  const byLogin = [...findByField(owners, "submitter", name), ...findByField(owners, "login", name)];
  if (byLogin.length > 0) return byLogin;
  return [...findByField(owners, "email", name), ...findByField(owners, "github", name)];
}

const findTeams = ({ submitters }: IdentityContext, matches: (name: string) => boolean) =>
  submitters.filter(({ isTeam, name }) => isTeam && matches(name));

/** Completes an identity, which has a problem unless exactly one submitter matches. */
function requireOne(
  found: readonly Submitter[],
  identity: Omit<EntryIdentity, "matches">,
  ifUnknown: string,
  ifAmbiguous = "",
): EntryIdentity {
  const matches = [...new Set(found)];
  if (matches.length < 2) return { ...identity, matches, problem: matches[0] ? undefined : ifUnknown };
  const problem = `It could belong to ${matches.map(({ name }) => name).join(" or ")}. ${ifAmbiguous}`.trim();
  return { ...identity, matches, problem, isAmbiguous: true };
}

/** Gradescope lets a student add anyone to a group, so the group has to be a team on the roster too. */
function identifyGradescope(
  { entry, time, users }: GradescopeRecord,
  context: IdentityContext,
): EntryIdentity {
  const owners = users.map(({ email, sid }) => {
    // A student ID is weaker evidence than a verified address, so it counts only if the roster has no address to check.
    const hasId = (student: Student) => !student.email && [student.id, student.login].includes(sid);
    const [byEmail] = [...findByField(context, "email", email), ...findByField(context, "login", email)];
    return byEmail ?? context.submitters.find(({ members }) => members.some(hasId));
  });
  const matches = owners.filter((owner) => owner !== undefined);
  const unknown = users.find((_, index) => !owners[index]);
  const identity = { platform: "gradescope", key: entry, ownName: entry, timeMs: parseTime(time) } as const;
  if (unknown) {
    const person = `${unknown.name} (${unknown.email || unknown.sid})`;
    return {
      ...identity,
      matches,
      problem: `Gradescope lists ${person}, whose email address isn't in roster.csv.`,
    };
  }
  return requireOne(
    matches,
    identity,
    "Gradescope lists no students for it.",
    "They are a group on Gradescope, but not a team in roster.csv.",
  );
}

/**
 * `gh classroom clone student-repos` creates SLUG-submissions/SLUG-USER, or SLUG-TEAM. Removing exactly that prefix
 * matters: matching the end of the name would give the repository of the user "x-ada" to "ada".
 */
function identifyClassroom({ name, kind }: ExportEntry, context: IdentityContext): EntryIdentity | undefined {
  const { prefix } = context;
  if (prefix === undefined || kind === "file" || !name.startsWith(prefix)) return undefined;
  const owner = name.slice(prefix.length);
  const hasGithub = context.submitters.some(({ members }) => members.some(({ github }) => github));
  const teams = findTeams(context, (team) => isSameName(team.replace(/[^\p{L}\p{N}_]+/gu, "-"), owner));
  return requireOne(
    [...findByField(context, hasGithub ? "github" : "login", owner), ...teams],
    { platform: kind === "checkout" ? "git" : "folder", key: name, ownName: name, mustBeUnique: true },
    `Nobody in roster.csv has the GitHub user name or team ${owner}.`,
  );
}

/** Moodle strips characters that aren't allowed in file names, and sites differ in the order of a name's parts. */
const toNameKey = cacheByName((name) =>
  (
    name
      .normalize("NFC")
      .toLowerCase()
      .replaceAll("'", "")
      .match(/[\p{L}\p{M}\p{N}]+/gu) ?? []
  )
    .sort()
    .join(" "),
);

/**
 * Moodle's names are NAME_NUMBER_assignsubmission_file, followed by _FILE unless it downloads as folders. NAME is a
 * person's or a group's, with spaces for underscores. See mod/assign/classes/downloader.php.
 */
function identifyMoodle({ name, kind }: ExportEntry, context: IdentityContext): EntryIdentity | undefined {
  const [, owner, id = "", file] = /^([^_]+)_(\d+)_assignsubmission_[a-z]+(?:_(.*))?$/s.exec(name) ?? [];
  if (owner === undefined) return undefined;
  const ownName = kind === "file" && file ? file : name;
  const identity = { platform: "moodle", key: `${owner}_${id}`, personId: id, ownName } as const;
  const isOwner = (other: string) => other !== "" && toNameKey(other) === toNameKey(owner);
  const listNamesakes = () => [
    ...context.submitters.filter(({ members }) => members.some((member) => isOwner(member.name))),
    ...findTeams(context, isOwner),
  ];
  const { moodle } = context.table;
  if (moodle.length === 0) {
    const advice = "With Moodle's grading worksheet in --times=FILE, email addresses are matched instead.";
    const problem = `Nobody in roster.csv is called ${owner}. ${advice}`;
    return requireOne(listNamesakes(), { ...identity, mustBeUnique: true }, problem, advice);
  }
  // A group's number may equal a participant's. Older versions of Moodle write GROUP-NAME with the participant's.
  const numbered = moodle.filter((row) => row.id === id);
  const own = numbered.filter((row) => isOwner(row.name) || isOwner(`${row.group}-${row.name}`));
  const ofGroup = own.length > 0 ? [] : moodle.filter(({ group }) => isOwner(group));
  // A student may have changed their name since the worksheet was made, but their number stays.
  const isRenamed = own.length + ofGroup.length === 0;
  const rows = isRenamed ? numbered.filter(({ group }) => group === "") : [...own, ...ofGroup];
  const [row] = rows;
  if (!row) {
    const problem = `The worksheet has no participant ${id} or group called ${owner}. It may be another assignment's.`;
    return { ...identity, matches: listNamesakes(), problem };
  }
  const findPeople = ({ email, login }: typeof row) => [
    ...findByField(context, "email", email),
    ...findByField(context, "login", login),
  ];
  const people = rows.flatMap(findPeople);
  const teams = people.filter(({ isTeam, name }) => isTeam && isOwner(name));
  return requireOne(
    teams.length > 0 ? teams : [...people, ...(isRenamed ? listNamesakes() : [])],
    { ...identity, timeMs: row.timeMs, isDraft: row.status === "draft" },
    `The worksheet's email address for ${owner} (${row.email || "none"}) isn't in roster.csv.`,
    isRenamed
      ? `The worksheet calls participant ${id} "${row.name}".`
      : "They submit together in Moodle, but aren't one team here.",
  );
}

/**
 * Canvas's names are NAME_[LATE_]USER_ATTACHMENT_FILE, or end in USER_text.html or USER_link.html. For a group, USER is
 * one member. See lib/content_zipper.rb. A student can put digits and underscores into both NAME and FILE, so we try
 * every reading, and the true one is always among them.
 */
function identifyCanvas({ name, kind }: ExportEntry, context: IdentityContext): EntryIdentity | undefined {
  if (kind !== "file") return undefined;
  if (/^(LATE_)?anon_/.test(name))
    return reject(
      name,
      "Canvas has anonymized it. Turn off anonymous grading, and download the submissions again.",
    );
  const readings = [...name.matchAll(/(?=_(\d+)_(?:(\d+)_(.+)|((?:text|link)\.html))$)/gs)];
  const known = readings.filter(([, id = ""]) => findByField(context, "id", id).length > 0);
  const reading = known[0] ?? readings[0];
  if (!reading) return undefined;
  const [, userId = "", fileId = "", file, page = ""] = reading;
  // If the student resubmitted between the two downloads, the API's time belongs to other files.
  const submission = context.table.canvas.find(
    (other) => other.userId === userId && (other.fileIds?.includes(fileId) ?? true),
  );
  const canvasName = name.slice(0, reading.index).replace(/_?LATE$/, "");
  const isLate = [reading, ...known].some(({ index }) => name.slice(0, index).endsWith("LATE"));
  return requireOne(
    known.flatMap(([, id = ""]) => findByField(context, "id", id)),
    {
      platform: "canvas",
      key: known.length > 1 ? name : userId,
      fileId,
      ownName: file ?? page,
      timeMs: submission?.timeMs,
      isLate,
      canvasName,
    },
    `Nobody in roster.csv has the Canvas user ID ${userId}.`,
  );
}

/** The instructor named the entry. Only a file loses its extension, so that a folder "ada.zip" isn't Ada's. */
function identifyByName({ name, kind }: ExportEntry, context: IdentityContext): EntryIdentity {
  if (kind === "file" && !archiveExtension.test(name))
    return reject(name, "Its name doesn't say whose it is.");
  const owner = kind === "file" ? name.replace(archiveExtension, "") : name;
  const isCheckout = kind === "checkout";
  const advice = /^submission_\d+$/.test(name)
    ? " Keep Gradescope's submission_metadata.yml next to it."
    : isCheckout
      ? " Repositories named PREFIX-USER belong in a folder named PREFIX-submissions."
      : "";
  return requireOne(
    findByName(context, owner),
    {
      platform: isCheckout ? "git" : "folder",
      key: isCheckout ? name : normalizeName(owner),
      ownName: name,
      mustBeUnique: isCheckout,
    },
    `${owner} isn't a login, team, email address or GitHub user name in roster.csv.${advice}`,
  );
}
