/* The entries that don't count for their owner. The roster changes, so every entry is matched to it again each time. */

import { canvasRecipe } from "#classroom/intake/canvas-submissions.ts";
import { findLikelyAuthor, hashLines } from "#classroom/intake/code-lines.ts";
import { type EntryIdentity, identifyAgain, listOwners } from "#classroom/intake/identify.ts";
import type { IntakeRow } from "#classroom/intake/types.ts";
import type { StoredIntake } from "../intake-record.ts";
import { oldTableSource } from "../old-intakes.ts";
import { answersTo, isSameName, normalizeName, type Submitter } from "../roster.ts";
import { describeDownload, type EvidenceSource, nameEvidence, type UncountedEvidence } from "./evidence.ts";

/** An entry of one intake. */
interface CollectedEntry extends IntakeRow {
  readonly intake: StoredIntake;
  /** The submitter under whose name its work was stored. */
  readonly readFor: string | undefined;
}

/** Returns the entries of a column's intakes that weren't read, or were read for someone who isn't their owner now. */
export function listUncountedEntries(source: EvidenceSource, column: string): UncountedEvidence[] {
  const { all: submitters, dropped } = listOwners(source.roster, column);
  const known = new Set(submitters.map(({ name }) => normalizeName(name)));
  const entries = source.store.listIntakes(column).flatMap((intake) => listEntries(source, intake, column));
  const facts = source.platformFacts.get(column);
  const userIds = new Set(facts?.canvas.map(({ userId }) => userId));
  const hasWholeReply = userIds.size > 0 && source.roster.students.every(({ id }) => !id || userIds.has(id));
  // A team from the roster is the instructor's own word on who belongs to it.
  const mayLackMembers = ({ isTeam, name }: Submitter) =>
    !hasWholeReply && (!isTeam || facts?.canvas.some(({ group }) => group === name));
  let authors: Map<string, Set<number>> | undefined;
  const findAuthor = (entry: CollectedEntry) => {
    // This reads the whole class's work, and an entry that is set aside stays for the rest of the term.
    if (!entry.codeLines || source.policy.setAside?.includes(nameEntry(entry))) return undefined;
    authors ??= new Map(submitters.map(({ name }) => [name, hashStoredLines(source, column, name)]));
    return findLikelyAuthor(entry.codeLines, authors);
  };
  return entries.flatMap((entry): UncountedEvidence | [] => {
    const { intake, readFor } = entry;
    const worksheet = Object.values(intake.platformFacts)[0]?.moodle ?? [];
    const identity = identifyAgain(entry, { source: intake.source, worksheet }, submitters);
    const matched = "submitter" in identity ? identity : undefined;
    const isCounted = readFor !== undefined && known.has(normalizeName(readFor));
    if (isCounted && (!matched || isSameName(matched.submitter.name, readFor)))
      return matched && mayLackMembers(matched.submitter) && isNamedAfterGroup(matched)
        ? describeCanvasGroup(entry, column)
        : [];
    if (isCounted && matched) return describeMiscredited(entry, matched.submitter);

    const owner = matched?.submitter ?? submitters.find((one) => readFor && answersTo(one, readFor));
    if (owner) {
      const isSettled = dropped.includes(owner) || wasRead(entry, entries, owner, matched);
      return isSettled ? [] : describeMatched(entry, owner);
    }
    if ("outcome" in identity && identity.outcome === "ignored" && readFor === undefined) return [];
    if (wasRenamed(entry, entries) || isReadElsewhere(entry, entries, known)) return [];
    const candidates = "reason" in identity ? (identity.possibleOwners ?? []) : [];
    const suspects = [
      ...findNamed(listNames(entry), submitters),
      ...findNewcomers(entry, entries, submitters),
    ];
    const reason = "reason" in identity && entry.clues ? identity.reason : entry.details.join(" ");
    const owners = [...candidates, ...suspects.map(({ name }) => name)];
    const author = owners.length === 0 ? findAuthor(entry) : undefined;
    if (author === undefined) return describeUnowned(entry, reason, owners);
    return describeUnowned(entry, `Its code resembles the work of ${author}. ${reason}`, [author]);
  });
}

function hashStoredLines({ store }: EvidenceSource, column: string, submitter: string): Set<number> {
  const versions = store.listIncludingRedated(column, submitter);
  return new Set(versions.flatMap((stored) => [...hashLines(store.readFiles(stored))]));
}

function listEntries({ store }: EvidenceSource, intake: StoredIntake, column: string): CollectedEntry[] {
  const uploaders = new Set(intake.uploads.map(({ submitter }) => submitter));
  const rows = intake.rows.filter(({ entry }) => entry !== "");
  const listed = new Set(rows.map(({ submitter = "" }) => normalizeName(submitter)));
  // Releases 2.0 and 2.1 kept only the latest table, so the names of earlier entries come from their submissions.
  const unlisted = intake.uploads.flatMap(({ submitter, receipts }): IntakeRow[] => {
    const [id] = receipts[column]?.submissionIds ?? [];
    if (id === undefined || listed.has(submitter)) return [];
    const stored = store.listIncludingRedated(column, submitter).find((one) => one.id === id);
    return [{ outcome: "taken", entry: stored?.origin.entries[0] ?? submitter, submitter, details: [] }];
  });
  // Releases up to 2.2.0 gave neither any clues. But only enrolled students are listed as missing, unless they have earlier work.
  const wasEnrolled = (name: string | undefined) =>
    name !== undefined &&
    (intake.rows.some(({ outcome, submitter }) => outcome === "missing" && submitter === name) ||
      store.listIncludingRedated(column, name).length > 0);
  return [...rows, ...unlisted].map((row) => {
    const { outcome, submitter, clues } = row;
    // A student who had dropped the class has a row, but no upload. So does a checkout that has only stubs.
    const isSkipped = outcome === "ignored" && !uploaders.has(normalizeName(submitter ?? ""));
    const hasOnlyStubs = isSkipped && !clues && wasEnrolled(submitter);
    return { ...row, intake, readFor: isSkipped && !hasOnlyStubs ? undefined : submitter };
  });
}

/** Unpacking a download doesn't make it another one. An old release's table doesn't say which download it is from. */
function isSameSource(a: StoredIntake, b: StoredIntake): boolean {
  const strip = ({ source }: StoredIntake) => source.replace(/\.zip$/i, "");
  return a.source === oldTableSource || strip(a) === strip(b);
}

/** Returns whether two entries with one name are the same work. Only some platforms give each attempt a name of its own. */
function isSameWork(a: CollectedEntry, b: CollectedEntry, platform?: EntryIdentity["platform"]): boolean {
  if (platform === "canvas" || platform === "gradescope" || platform === "git") return true;
  return a.fingerprint && b.fingerprint ? a.fingerprint === b.fingerprint : isSameSource(a.intake, b.intake);
}

/** Returns whether another intake has read an entry for its present owner, under the same name or a new one. */
function wasRead(
  entry: CollectedEntry,
  all: readonly CollectedEntry[],
  owner: Submitter,
  identity: EntryIdentity | undefined,
): boolean {
  return all
    .filter(({ readFor }) => readFor !== undefined && isSameName(readFor, owner.name))
    .some((other) =>
      other.entry === entry.entry
        ? isSameWork(entry, other, identity?.platform)
        : entry.fingerprint !== undefined && other.fingerprint === entry.fingerprint,
    );
}

/** A later download may have had what it takes to find the owner, such as Moodle's worksheet. */
function isReadElsewhere(
  entry: CollectedEntry,
  all: readonly CollectedEntry[],
  known: ReadonlySet<string>,
): boolean {
  return all.some(
    (other) =>
      other.entry === entry.entry &&
      known.has(normalizeName(other.readFor ?? "")) &&
      isSameWork(entry, other),
  );
}

/** Returns whether an entry's download was graded again, with the same work under another name in its place. */
function wasRenamed(entry: CollectedEntry, all: readonly CollectedEntry[]): boolean {
  const { intake, fingerprint } = entry;
  const hasEntry = ({ rows }: StoredIntake, name: string) => rows.some((row) => row.entry === name);
  const isInItsPlace = (other: CollectedEntry) => {
    const isNew = !intake.rows.some(
      (row) => row.entry === other.entry && (!fingerprint || row.fingerprint === fingerprint),
    );
    if (fingerprint !== undefined) return isNew && other.fingerprint === fingerprint;
    // Without a fingerprint, only the other entries show that this is the same download.
    const owned = intake.rows.filter((row) => row.entry !== "" && row.entry !== entry.entry && row.submitter);
    return isNew && owned.every((row) => hasEntry(other.intake, row.entry));
  };
  return all.some(
    (other) =>
      other.intake.number > intake.number &&
      other.submitter !== undefined &&
      isSameSource(intake, other.intake) &&
      !hasEntry(other.intake, entry.entry) &&
      isInItsPlace(other),
  );
}

const listWords = (text: string) =>
  text
    .normalize("NFD")
    .toLowerCase()
    .replace(/[\p{M}'’]/gu, "")
    .match(/\p{L}+|\p{N}+/gu) ?? [];

/** Gradescope's entries have only numbers, and its metadata has the names. */
function listNames({ entry, clues }: CollectedEntry): string {
  return [entry, ...(clues?.gradescope ?? []).flatMap(({ users }) => users.map(({ name }) => name))].join(
    " ",
  );
}

/** Returns the submitters whose login or full name is part of an entry's name, as in "ada (1).zip". */
export function findNamed(entry: string, submitters: readonly Submitter[]): Submitter[] {
  const words = new Set<string>(listWords(entry));
  const isNamed = (name: string) => {
    const parts = listWords(name);
    const joined = [parts.join(""), [...parts.slice(-1), ...parts.slice(0, -1)].join("")];
    return (
      parts.length > 0 && (parts.every((part) => words.has(part)) || joined.some((word) => words.has(word)))
    );
  };
  return submitters.filter(({ name, members }) =>
    [name, ...members.flatMap((student) => [student.login, student.name])].some(isNamed),
  );
}

/** Stored work whose owner has left the roster may belong to someone who has joined it since, under a new login. */
function findNewcomers(
  entry: CollectedEntry,
  all: readonly CollectedEntry[],
  submitters: readonly Submitter[],
): Submitter[] {
  if (entry.readFor === undefined) return [];
  const earlier = new Set(
    all.map(({ intake }) => intake).filter(({ number }) => number <= entry.intake.number),
  );
  const names = [...earlier]
    .flatMap(({ rows, uploads }) => [...rows, ...uploads])
    .map(({ submitter }) => submitter);
  const listed = new Set(names.map((name = "") => normalizeName(name)));
  return submitters.filter(({ name }) => !listed.has(normalizeName(name)));
}

/** Canvas downloads a group's work once, with one member's ID and the group's name (`representatives` in its assignments). */
function isNamedAfterGroup({ canvasName = "", submitter: { members } }: EntryIdentity): boolean {
  const written = listWords(canvasName).join("");
  // The roster may have a nickname, or lack a middle name.
  const isOwnName = (name: string) => {
    const found = listWords(name).filter((word) => written.includes(word));
    return (
      2 * found.join("").length > written.length ||
      found.some((word) => word.length > 3 && written.startsWith(word))
    );
  };
  return written !== "" && !members.some(({ login, name }) => isOwnName(name) || isOwnName(login));
}

/** A repository is the same one from week to week, whatever it has by then. */
const nameEntry = ({ entry, fingerprint, clues }: CollectedEntry) =>
  nameEvidence(entry, clues?.kind === "checkout" ? undefined : fingerprint);
const suggestRepeating = ({ intake }: CollectedEntry) =>
  `grade ${describeDownload(intake)} again, with the same options`;

function describeCanvasGroup({ entry, intake, readFor }: CollectedEntry, column: string): UncountedEvidence {
  return {
    name: nameEvidence("groups", intake.columns[0] ?? column),
    cause: `The entry ${entry} isn't named after ${readFor}, so it may be a group's, whose other members we don't know.`,
    step:
      `Grade ${describeDownload(intake)} again with --reassign, ` +
      `and --times with every page of the JSON from Canvas (see ${canvasRecipe}).`,
    owners: [],
    isUnowned: true,
  };
}

function describeMiscredited(entry: CollectedEntry, owner: Submitter): UncountedEvidence {
  const { intake, readFor = "" } = entry;
  return {
    name: nameEntry(entry),
    cause: `The entry ${entry.entry} counts for ${readFor}, but roster.csv now says that it is the work of ${owner.name}.`,
    step: `Take back intake ${intake.number} with \`npm run class undo\`, and then ${suggestRepeating(entry)}.`,
    owners: [readFor, owner.name],
    contradicts: () => true,
  };
}

function describeMatched(entry: CollectedEntry, owner: Submitter): UncountedEvidence {
  return {
    name: nameEntry(entry),
    cause: `The entry ${entry.entry} matches ${owner.name} now, but didn't when it was collected.`,
    step: `Grade ${describeDownload(entry.intake)} again, with the same options.`,
    owners: [owner.name],
  };
}

function describeUnowned(
  entry: CollectedEntry,
  reason: string,
  owners: readonly string[],
): UncountedEvidence {
  const { readFor } = entry;
  const shared = { name: nameEntry(entry), owners, isUnowned: true };
  if (readFor === undefined)
    return {
      ...shared,
      cause: `The entry ${entry.entry} counts for nobody.`,
      step: `${reason} Then ${suggestRepeating(entry)}.`,
    };
  return {
    ...shared,
    cause: `The entry ${entry.entry} is the work of ${readFor}, who is no longer in roster.csv.`,
    step:
      'If they left, put their line back, with the status "dropped". ' +
      `If they have a new name, give it to the entry too, and ${suggestRepeating(entry)}.`,
  };
}
