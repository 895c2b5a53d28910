/* Applies the facts under which assignments were exported (see ../store/export-record.ts) to today's roster and policy. */

import { type GradingPolicy, listNames } from "../settings/policy.ts";
import { isSameName, type Roster, type Student } from "../settings/roster.ts";
import type { ExportRecord, RecordedStudent } from "../store/export-record.ts";
import { resolveTime, toLocalTime } from "../tables/class-time.ts";
import type { FiledDownload } from "./filed-downloads.ts";

/** A student is recognized by the first of these that hasn't been corrected since. */
const identifyingFields = ["login", "id", "email", "github", "name"] as const;

/**
 * Returns the roster with each student's recorded places, and with those whose rows were deleted among the dropped. It also returns
 * the record with today's logins.
 */
export function keepPlaces(listed: Roster, record: ExportRecord): { roster: Roster; record: ExportRecord } {
  const present = [...listed.students, ...listed.dropped];
  const matches = new Map<Student, RecordedStudent>();
  const deleted = new Set(record.students);
  const isAlike = (a: Student, b: Student, field: (typeof identifyingFields)[number]) =>
    Boolean(a[field]) && isSameName(a[field] ?? "", b[field] ?? "");
  for (const field of identifyingFields)
    for (const recorded of deleted) {
      const student = present.find((one) => !matches.has(one) && isAlike(one, recorded.student, field));
      if (student && deleted.delete(recorded)) matches.set(student, recorded);
    }
  const addPlaces = (student: Student) => ({ ...student, places: matches.get(student)?.student.places });
  const departed = [...deleted].map(({ student }): Student => {
    // Whatever the roster now gives to someone else was theirs by mistake.
    const taken = identifyingFields.filter((field) => present.some((one) => isAlike(one, student, field)));
    const own = Object.entries(student).filter(
      ([key]) => key === "name" || !taken.some((one) => one === key),
    );
    return { ...(Object.fromEntries(own) as unknown as Student), isDeleted: true };
  });
  const renamed = [...matches].map(([{ login }, one]) => ({ ...one, student: { ...one.student, login } }));
  return {
    roster: {
      students: listed.students.map(addPlaces),
      dropped: [...listed.dropped.map(addPlaces), ...departed],
    },
    record: { ...record, students: [...renamed, ...deleted] },
  };
}

/** Returns the policy with each column's deadlines in the zone that it was exported in. `parse` reads class.json in another zone. */
export function keepTimeZones(
  policy: GradingPolicy,
  { columns }: ExportRecord,
  parse: (timeZone: string | undefined) => GradingPolicy,
): GradingPolicy {
  const byZone = Map.groupBy(
    Object.keys(policy.chapters),
    (key) => columns[key]?.timeZone ?? policy.timeZone,
  );
  if (byZone.keys().every((timeZone) => timeZone === policy.timeZone)) return policy;
  const chapters = { ...policy.chapters };
  const extensions = [...byZone].flatMap(([timeZone, keys]) => {
    const other = parse(timeZone);
    for (const key of keys) chapters[key] = { ...other.chapters[key], timeZone };
    return (other.extensions ?? []).map((rule) => ({
      ...rule,
      chapter: listNames(rule.chapter ?? keys).filter((key) => keys.includes(key)),
      isForAllChapters: rule.chapter === undefined,
    }));
  });
  return { ...policy, chapters, extensions };
}

/** Returns a download as it would have been read if the class had had this time zone. Times with an offset stay as they are. */
export function readInZone(download: FiledDownload, timeZone: string | undefined): FiledDownload {
  const { table, takenMs, takenZone } = download;
  const isSame = (zone: string | undefined) => !zone || !timeZone || zone === timeZone;
  if (isSame(table.timeZone) && isSame(takenZone)) return download;
  const reread = (timeMs: number, zone: string | undefined) =>
    isSame(zone)
      ? timeMs
      : Date.parse(resolveTime(toLocalTime(timeMs, { timeZone: zone }).slice(0, 19), timeZone));
  const records = table.records.map((row) =>
    row.hasOffset ? row : { ...row, timeMs: reread(row.timeMs, table.timeZone) },
  );
  const moodle = table.moodle.map(({ timeMs, extension, ...row }) => ({
    ...row,
    timeMs: timeMs && reread(timeMs, table.timeZone),
    extension: extension && toLocalTime(reread(Date.parse(extension), table.timeZone), { timeZone }),
  }));
  return {
    ...download,
    takenMs: takenMs && reread(takenMs, takenZone),
    table: { ...table, records, moodle },
  };
}
