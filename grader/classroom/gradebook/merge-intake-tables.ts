/*
 * A column is collected in several downloads, and a later one may have only one student's work. So no report relies on the
 * latest table alone. The roster changes too, so entries that had no owner are matched to it again each time.
 */

import { identifyAgain } from "../intake/identify.ts";
import type { IntakeRow } from "../intake/types.ts";
import type { StoredIntake } from "./intake-record.ts";
import { oldTableSource } from "./old-intakes.ts";
import { listSubmitters, normalizeName, type Roster, type Submitter } from "./roster.ts";

/** A row of a column's table. */
export interface ColumnIntakeRow extends IntakeRow {
  /** For an entry that hasn't been read, the names of the submitters whom it now matches. With two or more, it is ambiguous. */
  readonly possibleOwners?: readonly string[];
}

const isUnowned = ({ outcome, submitter }: IntakeRow) => outcome === "rejected" && submitter === undefined;

/**
 * Returns one table for all of a column's intakes, which are given oldest first. It has each submitter's rows from the latest
 * intake with an entry of theirs, every entry that is still without an owner, and the other rows of the latest intake.
 */
export function mergeIntakeTables(
  intakes: readonly StoredIntake[],
  roster: Roster,
  column: string,
): ColumnIntakeRow[] {
  const latest = intakes.at(-1);
  const latestBySubmitter = new Map<string, StoredIntake>();
  for (const intake of intakes)
    for (const { entry, submitter } of intake.rows)
      if (entry !== "" && submitter !== undefined) latestBySubmitter.set(normalizeName(submitter), intake);
  return intakes.flatMap((intake, i) =>
    intake.rows.flatMap((row) => {
      const { outcome, submitter, clues } = row;
      const unread =
        (clues || isUnowned(row)) && reviewEntry(row, intake, intakes.slice(i + 1), roster, column);
      if (unread) return unread;
      if (isUnowned(row)) return [];
      const own =
        submitter !== undefined && outcome !== "mismatch" && latestBySubmitter.get(normalizeName(submitter));
      return intake === (own || latest) ? row : [];
    }),
  );
}

/** Returns the row for an entry that was read for nobody, or undefined if it no longer needs attention. */
function reviewEntry(
  row: IntakeRow,
  intake: StoredIntake,
  laterIntakes: readonly StoredIntake[],
  roster: Roster,
  column: string,
): ColumnIntakeRow | undefined {
  const { source, number } = intake;
  const isNamed = source !== oldTableSource;
  const download = `${isNamed ? source : "its download"} (intake ${number})`;
  const hasEntry = (other: StoredIntake, name: string) => other.rows.some(({ entry }) => entry === name);
  const repeats = laterIntakes.filter((later) => hasEntry(later, row.entry));
  const wasRenamedOrRemoved = laterIntakes.some(
    (later) =>
      (later.source === source || !isNamed) &&
      intake.rows.every(({ entry, submitter }) => !entry || !submitter || hasEntry(later, entry)),
  );
  const dropped: Submitter[] = roster.dropped.map((student) => ({
    name: student.login,
    isTeam: false,
    members: [student],
  }));
  const identity = identifyAgain(row, source, [...listSubmitters(roster, column), ...dropped]);
  if (!("submitter" in identity)) {
    if (!isUnowned(row) || repeats.length > 0 || wasRenamedOrRemoved) return undefined;
    const details = laterIntakes.length > 0 ? [...row.details, `It is in ${download}.`] : row.details;
    return { ...row, details, possibleOwners: identity.possibleOwners ?? [] };
  }
  const { platform, submitter } = identity;
  // These names stay the same when a student resubmits, so in another download, they may be other work.
  const mayBeOtherWork = row.clues !== undefined && (platform === "folder" || platform === "moodle");
  const wasRead = repeats.some((later) => later.source === source || !mayBeOtherWork);
  // Canvas names each attempt differently, so an entry that its next download lacks may be the only punctual one.
  if (wasRead || (wasRenamedOrRemoved && platform !== "canvas") || dropped.includes(submitter))
    return undefined;
  const details = [
    `It matches ${submitter.name} now, but didn't when it was collected.`,
    `Grade ${download} again, under the same name and with the same options.`,
    // The latest worksheet decides the extensions, and the latest upload whether a rejection stands.
    ...(laterIntakes.length > 0 ? ["Then grade the later downloads again, oldest first."] : []),
  ];
  return {
    outcome: "rejected",
    entry: row.entry,
    submitter: undefined,
    details,
    possibleOwners: [submitter.name],
  };
}
