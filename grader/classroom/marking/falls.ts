/*
 * Stage 5 of marking (see marks.ts): no exported mark falls unless the instructor asked for it. This compares each mark with the last one
 * that was exported, so it needn't know what can lower one. An edit asks by changing `hashSettings`, and a command by withdrawing the
 * exported mark from the record (see ../gradebook/record-exports.ts).
 */

import { pluralize } from "#lib/text";
import { getColumnKey } from "../settings/columns.ts";
import {
  everyone,
  type GradingPolicy,
  listColumnRules,
  listExtensions,
  listNames,
} from "../settings/policy.ts";
import { answersTo, isSameName, type Student } from "../settings/roster.ts";
import type { StandingMark } from "../store/export-record.ts";
import { hashJson } from "../store/hash.ts";
import { nameDoubt } from "../work/column-work.ts";
import type { CountedAssignment, CountedColumn } from "./counted-work.ts";
import type { MarkHold } from "./mark-types.ts";

/**
 * Hashes the entries of class.json that apply to a mark, and name its student, their team or one of its chapters. An entry for a
 * section counts whichever that is, so that renaming a section asks for nothing.
 */
function hashSettings(policy: GradingPolicy, { login }: Student, { columns }: CountedAssignment): string {
  const { accept = [], setAside = [], owners = {} } = policy;
  const getLabel = (name: string) => name.split("#")[0];
  const ofColumns = columns.map(({ mark: { column, submitter, isExcused } }) => {
    const key = getColumnKey(column);
    const { due, points, weight, parts, extraCredit, requiredStretch } = policy.chapters[key] ?? {};
    const isNamed = (name: string) => answersTo(submitter, name);
    const isOwn = (name: string) => [everyone, login, submitter.name].some((own) => isSameName(own, name));
    const extensions = listExtensions(policy, submitter, column).filter(
      (rule) => !rule.isFromPlatform && listNames(rule.for).some(isNamed),
    );
    const rules = listColumnRules(policy, column).filter(
      (rule) => rule.section !== undefined || listNames(rule.for).some(isOwn),
    );
    const labels = [login, submitter.name].map((name) => getLabel(nameDoubt(name)));
    return [
      [due, points, weight, parts, extraCredit, requiredStretch],
      [
        isExcused,
        [...extensions, ...rules].map(({ for: _names, section: _section, ...rule }) => ({
          ...rule,
          chapter: key,
          isForAllChapters: undefined,
        })),
      ],
      [accept, setAside].map((names) => names.filter((name) => labels.includes(getLabel(name)))),
      Object.entries(owners).filter(([, owner]) => isNamed(owner)),
    ];
  });
  return hashJson(ofColumns);
}

function describeGround({ mark: { column, submission, due, excessSubmissions } }: CountedColumn): string {
  const excess = excessSubmissions ? `, and "maxAttempts" leaves out ${excessSubmissions}` : "";
  if (!submission) return `no work on chapter ${getColumnKey(column)}${excess}`;
  const { source, rawPoints, daysLate, penaltyPercent } = submission;
  const lateness = daysLate > 0 ? `${pluralize(daysLate, "day")} late, less ${penaltyPercent}%` : "on time";
  return `${rawPoints} in chapter ${getColumnKey(column)} for ${source}, ${lateness}${due ? `, with the deadline ${due}` : ""}${excess}`;
}

/** Returns what to remember about a mark once it is exported, apart from its points. */
export function describeStanding(
  policy: GradingPolicy,
  student: Student,
  counted: CountedAssignment,
): Omit<StandingMark, "points" | "since"> {
  return {
    settings: hashSettings(policy, student, counted),
    grounds: counted.columns.map(describeGround),
    freeDays: { used: counted.freeDays?.used ?? 0, budget: policy.late?.graceDays ?? 0 },
  };
}

/** Returns the hold on a mark that is lower than it was exported, unless that was asked for. */
export function findFall(
  policy: GradingPolicy,
  student: Student,
  counted: CountedAssignment,
  was: StandingMark | undefined,
): MarkHold | undefined {
  const { mark, columns, freeDays } = counted;
  if (!was || mark.isHeld || mark.isExcused || (mark.points ?? mark.earned) >= was.points) return undefined;
  if (mark.override || columns.every((column) => column.mark.override)) return undefined;
  const now = describeStanding(policy, student, counted);
  // Once a mark is held, an edit for some other purpose doesn't settle it.
  if (!was.isHeld && (was.settings ?? now.settings) !== now.settings) return undefined;
  const { used = 0, budget = 0 } = was.freeDays ?? {};
  const withSameDays = freeDays?.pointsByDays.slice(0, used + 1).at(-1) ?? 0;
  if (withSameDays >= was.points && (policy.late?.graceDays ?? 0) >= budget) return undefined;
  const name = nameDoubt(student.login, "fall", mark.assignment, was.since, mark.pointsBeforeOverrides);
  if (policy.accept?.includes(name)) return undefined;

  const list = (own: readonly string[] = [], other: readonly string[] = []) =>
    own.filter((ground) => !other.includes(ground)).join("; ");
  const before = list(was.grounds, now.grounds);
  const override = {
    for: student.login,
    assignment: mark.assignment,
    points: was.points,
    reason: "As first marked.",
  };
  return {
    name,
    isFall: true,
    cause:
      `It was exported as ${was.points}, and would now be ${mark.points ?? "pending"}, which nobody has asked for. ` +
      `${before && `It had ${before}. `}It now has ${list(now.grounds, was.grounds) || "other weights or overrides"}.`,
    acceptIf: "it should fall",
    otherwise: `Otherwise, undo the change, or add ${JSON.stringify(override)} to "overrides".`,
  };
}
