/* Reads the replies of Canvas's Submissions API: https://canvas.instructure.com/doc/api/submissions.html. */

import { UsageError } from "#support/usage-error.ts";
import type { CanvasSubmission } from "../store/download.ts";
import { parseTime } from "../tables/read-time.ts";

interface ApiSubmission {
  readonly user_id: number;
  readonly submitted_at: string | null;
  readonly attachments?: readonly { readonly id: number }[];
  readonly cached_due_date?: string | null;
  readonly excused?: boolean | null;
  readonly group?: { readonly id: number | null };
  readonly points_deducted?: number | null;
  readonly late?: boolean;
  readonly missing?: boolean;
  readonly late_policy_status?: string | null;
  readonly seconds_late?: number | null;
}

/** The place that explains how to get this file, for use in messages. */
export const canvasRecipe = '"With Canvas" in docs/instructors.md';

/**
 * Parses the pages of a reply, which are arrays in a row.
 *
 * @throws UsageError if the text is anything else.
 */
export function parseCanvasSubmissions(text: string, path: string): CanvasSubmission[] {
  try {
    const pages = JSON.parse(`[${text.replace(/\]\s*(?=\[\s*(\{\s*"|\]\s*(\[|$)))/g, "],")}]`);
    const all: ApiSubmission[] = pages.flat(2);
    const groups = nameGroups(all);
    return all.map((submission) => readSubmission(submission, groups.get(submission)));
  } catch (error) {
    throw new UsageError(
      `${path} isn't a list of submissions from Canvas's API (${(error as Error).message}). See ${canvasRecipe}.`,
    );
  }
}

function readSubmission(submission: ApiSubmission, group: string | undefined): CanvasSubmission {
  const { user_id, submitted_at, attachments, cached_due_date, excused, points_deducted } = submission;
  const timeMs = parseTime(String(submitted_at));
  if ((timeMs === undefined && submitted_at !== null) || user_id === undefined)
    throw new Error("each needs user_id and submitted_at");
  if (cached_due_date && parseTime(cached_due_date) === undefined) throw new Error("a due date isn't a time");
  // Without a submission, `seconds_late` runs until the request. A teacher's status replaces it (Tardiness in submission.rb).
  const lateMs = 1000 * Number(submission.seconds_late ?? Number.NaN);
  const status = submission.late_policy_status ?? "";
  const isWaived = status === "none" || status === "extended";
  // Work that Canvas calls missing is at least past the minute of its deadline.
  const minOverdueMs = submission.missing
    ? 60_000
    : submission.missing === false && lateMs === 0
      ? 0
      : undefined;
  const overdueMs = status === "" && lateMs > 0 ? lateMs : minOverdueMs;
  return {
    isLate: typeof submission.late === "boolean" ? submission.late : undefined,
    teachersLateMs: isWaived ? 0 : status === "late" && lateMs >= 0 ? lateMs : undefined,
    overdueMs: timeMs === undefined ? overdueMs : undefined,
    userId: String(user_id),
    fileIds: attachments?.map(({ id }) => String(id)),
    timeMs,
    due: cached_due_date || undefined,
    isExcused: excused === true,
    ...(group && { group }),
    ...(points_deducted ? { hasDeduction: true } : {}),
  };
}

/**
 * A reply has the groups only if they were asked for, but their members also share their files. Naming a group after its first
 * member gives the same name either way, and after a resubmission.
 */
function nameGroups(all: readonly ApiSubmission[]): Map<ApiSubmission, string> {
  const groups = new Map<string, ApiSubmission[]>();
  for (const submission of all) {
    const fileId = submission.attachments?.[0]?.id;
    const key = submission.group?.id ? `group ${submission.group.id}` : fileId && `file ${fileId}`;
    if (key) groups.set(key, [...(groups.get(key) ?? []), submission]);
  }
  return new Map(
    [...groups.values()].flatMap((members) => {
      const [first, ...others] = [...new Set(members.map(({ user_id }) => String(user_id)))].sort();
      return others.length === 0 ? [] : members.map((member) => [member, `group of user ${first}`] as const);
    }),
  );
}
