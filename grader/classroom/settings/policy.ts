import { addDays, getDeadlineEndMs, toLocalTime } from "../tables/class-time.ts";
import { getColumnKey, listColumnKeys } from "./columns.ts";
import { answersTo, isInSection, isSameName, type Student, type Submitter } from "./roster.ts";

/** The fields of class.json that say what students do, and how much it counts. */
export type AssignedWork = Pick<GradingPolicy, "chapters" | "shortCourse" | "components">;

/** The contents of class.json, whose fields are documented in class.schema.json. Times are ISO 8601 with an offset. */
export interface GradingPolicy {
  readonly partNumbering?: number;
  readonly title?: string;
  readonly timeZone?: string;
  /** The entries by a key such as "11" or "12a" (see columns.ts). */
  readonly chapters: { readonly [key: string]: ColumnPolicy };
  readonly readings?: readonly string[];
  readonly shortCourse?: boolean;
  readonly late?: {
    readonly percentPerDay: number;
    readonly maxPercent?: number;
    readonly maxDays?: number;
    readonly graceDays?: number;
  };
  readonly maxAttempts?: number;
  readonly components?: { readonly [name: string]: ComponentPolicy };
  readonly excused?: readonly Excusal[];
  readonly drafts?: "grade" | "ignore";
  readonly runs?: number;
  readonly extensions?: readonly ExtensionRule[];
  readonly overrides?: readonly (MarkOverride | MarkAdjustment)[];
  /** The names of the doubts that are dismissed, and of those whose reading applies (see ../work/column-work.ts). */
  readonly setAside?: readonly string[];
  readonly accept?: readonly string[];
  /** The login or team of each entry without an owner, by the name of its doubt. */
  readonly owners?: { readonly [name: string]: string };
  readonly canvas?: { readonly deductsForLateness?: false; readonly hasGroups?: false };
}

/** An entry of `chapters`. */
export interface ColumnPolicy {
  readonly due?: string;
  /** What full marks count in the assignment's mark and in the course total. The default is the column's points. */
  readonly weight?: number;
  readonly points?: number;
  /** The IDs of the assigned parts. The default is all but the stretch parts. */
  readonly parts?: readonly string[];
  /** The gradebook value of all optional parts together. By default, they don't count. */
  readonly extraCredit?: number;
  /** The ID of a stretch part that this class treats as required. */
  readonly requiredStretch?: string;
  readonly solutions?: string;
  /** The time zone that it was marked in, if the class now has another. This isn't a field of class.json. */
  readonly timeZone?: string | undefined;
}

/** Returns the time zone of a column's deadlines and days. */
export function getTimeZone({ chapters, timeZone }: GradingPolicy, column: string): string | undefined {
  return chapters[getColumnKey(column)]?.timeZone ?? timeZone;
}

/** An entry of `components`. */
export interface ComponentPolicy {
  readonly weight: number;
  readonly points?: number;
  readonly count?: number;
  readonly dropLowest?: number;
  readonly supervised?: boolean;
}

/** An entry of `excused`. Its reason may be confidential, so it must not appear in feedback. */
export interface Excusal {
  readonly for: string | readonly string[];
  /** Keys of `chapters`, such as "05", and columns of scores.csv. */
  readonly from: string | readonly string[];
  readonly reason?: string;
}

/** The name of the component that consists of the chapters. */
export const programming = "programming";

/** Returns the columns of scores.csv, in the order of their components. */
export function listScoreColumns({ components = {} }: GradingPolicy) {
  return Object.entries(components).flatMap(([component, { points = 0, count }]) => {
    if (component === programming) return [];
    const names = count ? Array.from({ length: count }, (_, i) => `${component}-${i + 1}`) : [component];
    return names.map((name) => ({ name, component, maxPoints: points }));
  });
}

/** Returns whether a student is excused from a column of the gradebook, which is given by its key, or from one of scores.csv. */
export function isExcusedFrom({ excused = [] }: GradingPolicy, { login }: Student, work: string): boolean {
  return excused.some(
    (entry) =>
      listNames(entry.from).includes(work) && listNames(entry.for).some((name) => isSameName(name, login)),
  );
}

/** The value of `for` that names the whole class. No login or team can have this name. */
export const everyone = "*";

/** The fields by which an extension or an override names students. */
export interface Recipients {
  /** Logins, teams or {@link everyone}. */
  readonly for?: string | readonly string[];
  readonly section?: string;
}

/**
 * An entry of `extensions`. It has either `due` or `days`. In class.json it also has `for`, `section` or both. A rule
 * from a platform may have neither, in which case it only keeps the column open.
 */
export interface ExtensionRule extends Recipients {
  /** Keys of `chapters`, such as "05". The default is every column that has a deadline. */
  readonly chapter?: string | readonly string[];
  readonly due?: string;
  readonly days?: number;
  readonly reason?: string;
  /** This is set if a platform states it, instead of class.json. */
  readonly isFromPlatform?: boolean;
  /** This is set if class.json has no `chapter` for it, and one was filled in. */
  readonly isForAllChapters?: boolean;
}

/** The later deadline that a rule gives for one column. */
export interface DeadlineExtension {
  readonly due: string;
  /** A note for the instructor. It may be confidential, so it must not appear in feedback. */
  readonly reason?: string | undefined;
}

/** A mark that the instructor set by hand. */
export interface MarkOverride extends Recipients {
  /** A key of `chapters`, such as "05". An override has either this or `assignment`. */
  readonly chapter?: string;
  /** The name of an assignment, such as "11+12a". The points are then on the scale of its mark. */
  readonly assignment?: string;
  readonly points: number;
  /** The maximum that the points are out of. If the mark's own is another, they keep their share of it. */
  readonly outOf?: number;
  readonly reason: string;
  readonly aboveMaximum?: boolean;
}

/** A relative override, which adds `adjust` points to whatever the mark would otherwise be. */
export interface MarkAdjustment extends Omit<MarkOverride, "points"> {
  readonly adjust: number;
}

/** The overrides that apply to one mark. */
export interface MarkOverrides {
  /** The one that sets the mark. */
  readonly override: MarkOverride | undefined;
  /** The relative ones, in the order in which they apply. They have no effect while there is no mark. */
  readonly adjustments: readonly MarkAdjustment[];
}

/** The overrides of a mark that nobody has changed. */
export const noOverrides: MarkOverrides = { override: undefined, adjustments: [] };

/** Formats a relative override as in "+2: You found a bug in a test." */
export function formatAdjustment({ adjust, reason, aboveMaximum }: MarkAdjustment): string {
  return `${adjust > 0 ? "+" : ""}${adjust}${aboveMaximum ? ", even above the maximum" : ""}: ${reason}`;
}

/** Returns whether a part counts toward its column's points. The others are optional, like stretch parts. */
export function isAssigned(
  { parts, requiredStretch }: Pick<ColumnPolicy, "parts" | "requiredStretch">,
  { part, stretch }: { readonly part: string; readonly stretch?: boolean },
): boolean {
  return part === requiredStretch || (parts?.includes(part) ?? !stretch);
}

/** Returns whether a part counts in any installment of its chapter. A chapter that isn't listed has the defaults. */
export function isAssignedInClass(policy: AssignedWork, part: Parameters<typeof isAssigned>[1]): boolean {
  const entries = listColumnKeys(policy, part.part).map((key) => policy.chapters[key] ?? {});
  return (entries.length > 0 ? entries : [{}]).some((entry) => isAssigned(entry, part));
}

/** Returns the names in a field that may hold one name or several. */
export const listNames = (field: string | readonly string[] = []): string[] => [field].flat();

/** Returns the latest deadline that the rules give for a column, unless the class's own is at least as late. */
function findLongest(
  policy: GradingPolicy,
  rules: readonly ExtensionRule[],
  column: string,
): DeadlineExtension | undefined {
  const key = getColumnKey(column);
  const classDue = policy.chapters[key]?.due;
  if (classDue === undefined) return undefined;
  const clock = { timeZone: getTimeZone(policy, key), due: classDue };
  const postpone = (days: number) => toLocalTime(addDays(Date.parse(classDue), days, clock), clock);
  return rules
    .filter((rule) => listNames(rule.chapter ?? key).includes(key))
    .map(({ due, days = 0, reason }) => ({ due: due ?? postpone(days), reason }))
    .filter(({ due }) => getDeadlineEndMs(due) > getDeadlineEndMs(classDue))
    .sort((a, b) => getDeadlineEndMs(b.due) - getDeadlineEndMs(a.due))[0];
}

/** Lists the rules that extend a column for a submitter or any of its members. `column` is a slug or a key. */
export function listExtensions(policy: GradingPolicy, submitter: Submitter, column: string): ExtensionRule[] {
  const key = getColumnKey(column);
  return (policy.extensions ?? []).filter(
    ({ for: names, section, chapter = key }) =>
      listNames(chapter).includes(key) &&
      (listNames(names).some((name) => name === everyone || answersTo(submitter, name)) ||
        (section !== undefined && submitter.members.some((student) => isInSection(student, section, key)))),
  );
}

/** Returns the extensions and overrides in class.json that name a column or its assignment, whomever they are for. */
export function listColumnRules(
  { extensions = [], overrides = [] }: GradingPolicy,
  column: string,
): (ExtensionRule | MarkOverride)[] {
  return [
    ...extensions.filter(
      (rule) =>
        !rule.isFromPlatform &&
        !rule.isForAllChapters &&
        listNames(rule.chapter).includes(getColumnKey(column)),
    ),
    ...overrides.filter(({ chapter, assignment }) =>
      (chapter ?? assignment)?.split("+").includes(getColumnKey(column)),
    ),
  ];
}

/** Returns the longest of a submitter's extensions for a column. */
export function findExtension(
  policy: GradingPolicy,
  submitter: Submitter,
  column: string,
): DeadlineExtension | undefined {
  return findLongest(policy, listExtensions(policy, submitter, column), column);
}

/** Returns a submitter's deadline for a column, including extensions, or undefined if the column has none. */
export function getDeadline(policy: GradingPolicy, submitter: Submitter, column: string): string | undefined {
  return findExtension(policy, submitter, column)?.due ?? policy.chapters[getColumnKey(column)]?.due;
}

/**
 * Returns the override that sets a mark, if any, and the relative ones that apply after it. They apply from the general
 * to the particular: those for everyone, for the student's sections, for their team, and for the student.
 *
 * @param student This is undefined for the mark that a team's members share.
 */
export function findOverrides(
  { overrides = [] }: GradingPolicy,
  submitter: Submitter,
  student: Student | undefined,
  { chapter, assignment }: Pick<MarkOverride, "chapter" | "assignment">,
): MarkOverrides {
  const key = chapter ?? assignment?.split("+")[0];
  const getRank = ({ for: names, section }: Recipients) => {
    const isNamed = (name: string) => listNames(names).some((other) => isSameName(other, name));
    const members = student ? [student] : submitter.members;
    return [
      isNamed(everyone),
      section !== undefined && members.every((member) => isInSection(member, section, key)),
      isNamed(submitter.name),
      student !== undefined && isNamed(student.login),
    ].lastIndexOf(true);
  };
  const entries = overrides
    .filter((entry) => entry.chapter === chapter && entry.assignment === assignment && getRank(entry) >= 0)
    .sort((a, b) => getRank(a) - getRank(b));
  const override = entries.findLast((entry) => "points" in entry);
  const later = override ? entries.slice(entries.indexOf(override)) : entries;
  return { override, adjustments: later.filter((entry) => "adjust" in entry) };
}

/** The cost of a submission's lateness. */
export interface LatePenalty {
  /** The number of days that are paid from the term's budget. */
  readonly graceDays: number;
  /** The percentage of its points that the submission loses for the other days. */
  readonly penaltyPercent: number;
}

/**
 * Pays for as many days as possible with the free days on offer. Work that earns nothing either way spends none of them. Without a
 * `late` field, there is no penalty.
 *
 * @param daysLate The days since the student's own deadline, with any extension. `maxDays` limits all of them, even the free ones.
 */
export function getLatePenalty({ late }: GradingPolicy, daysLate: number, offeredDays: number): LatePenalty {
  const spentDays = Math.min(daysLate, offeredDays);
  const penaltyPercent = Math.min(
    (daysLate - spentDays) * (late?.percentPerDay ?? 0),
    late?.maxPercent ?? 100,
  );
  const isTooLate = penaltyPercent >= 100 || daysLate > (late?.maxDays ?? Infinity);
  return isTooLate ? { graceDays: 0, penaltyPercent: 100 } : { graceDays: spentDays, penaltyPercent };
}

/**
 * Returns the last time at which anyone's submission can earn points, in milliseconds since the epoch: the end of the
 * longest extension, plus the late days of a student with a full budget. It is Infinity if late work always counts.
 * The installments of a chapter close together, since they have one solution.
 */
export function getClosingTimeMs(policy: GradingPolicy, chapter: string): number {
  const closingTimesMs = listColumnKeys(policy, chapter).map((key) =>
    addLateWindow(
      policy,
      findLongest(policy, policy.extensions ?? [], key)?.due ?? policy.chapters[key]?.due,
      key,
    ),
  );
  return Math.max(...closingTimesMs);
}

/** Returns the last time at which work for a deadline can earn points, for a student with a full budget. */
export function addLateWindow(policy: GradingPolicy, due: string | undefined, column: string): number {
  const { late } = policy;
  if (due === undefined || late === undefined) return Infinity;
  const { percentPerDay, maxPercent = 100, maxDays = Infinity, graceDays = 0 } = late;
  const days = maxPercent < 100 ? maxDays : Math.min(maxDays, graceDays + Math.ceil(100 / percentPerDay) - 1);
  // A tiny penalty would end after the last date that JavaScript can represent.
  return days > 1e6
    ? Infinity
    : addDays(getDeadlineEndMs(due), days, { timeZone: getTimeZone(policy, column), due });
}

/** Returns true once the column's `solutions` time has passed, and no submission can earn points any more. */
export function isSolutionReleased(policy: GradingPolicy, column: string, now: Date): boolean {
  const { solutions } = policy.chapters[getColumnKey(column)] ?? {};
  if (solutions === undefined) return false;
  return Date.parse(solutions) <= now.getTime() && getClosingTimeMs(policy, column) < now.getTime();
}
