/*
 * The columns of the gradebook. Each entry of `chapters` in class.json is one, and has one deadline. A chapter that spans
 * several weeks has an entry for each, such as "12a" and "12b", which we call installments. They share the chapter's
 * submissions and results, and are otherwise marked like separate chapters. A column is named by a slug with its key,
 * such as "11-paxos" or "12a-raft".
 */
import { getTeam, type Roster } from "./roster.ts";

/** The part of class.json that names the columns. */
interface ColumnSource {
  readonly chapters: { readonly [key: string]: unknown };
}

/** Returns a column's key in class.json, such as "11" or "12a". */
export const getColumnKey = (column: string) => column.split("-")[0] as string;

/** Returns whether a column, or a key, is an installment of a chapter. */
export const isInstallment = (column: string) => /^\d\d[a-z](-|$)/.test(column);

/** Returns the slug of a column's chapter, such as "12-raft" for "12a-raft". */
export const getChapterSlug = (column: string) => column.replace(/(?<=^\d\d)[a-z]/, "");

/** Lists the keys of a chapter's entries in order. `chapter` is anything that starts with its number, such as a part. */
export function listColumnKeys({ chapters }: ColumnSource, chapter: string): string[] {
  return Object.keys(chapters)
    .filter((key) => key.startsWith(chapter.slice(0, 2)))
    .sort();
}

/** Lists the columns of the chapters with these slugs. */
export function listChapterColumns(policy: ColumnSource, slugs: readonly string[]): string[] {
  return slugs.flatMap((slug) => listColumnKeys(policy, slug).map((key) => key + slug.slice(2)));
}

/** Returns a text that is the same for two columns exactly if they have the same teams. */
export function describeTeams({ students }: Roster, column: string): string {
  return JSON.stringify(students.map((student) => getTeam(student, column)));
}

/** The settings that decide which columns belong together. */
export interface AssignmentSource {
  readonly policy: { readonly chapters: { readonly [key: string]: { readonly due?: string } } };
  readonly roster: Roster;
}

/**
 * Returns the keys of each assignment's columns, such as ["11", "12a"]. They go by the class's own deadline, whatever anyone's
 * extensions. A column without a deadline stands alone, and columns with different teams can't share an upload.
 */
export function listAssignmentKeys({ policy, roster }: AssignmentSource): string[][] {
  const groups = Map.groupBy(Object.keys(policy.chapters).sort(), (key) => {
    const due = policy.chapters[key]?.due;
    return due === undefined ? key : `${Date.parse(due)} ${describeTeams(roster, key)}`;
  });
  return [...groups.values()];
}
