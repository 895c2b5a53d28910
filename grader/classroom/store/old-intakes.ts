/*
 * Reads the store of release 2.3 or earlier as downloads. Those releases kept only the work that they had selected, under its owner's
 * name, so each piece becomes an upload with its owner and its time pinned. Whatever they couldn't use becomes an unreadable upload.
 *
 * Releases 2.2 and 2.3 listed their intakes in intakes.json. Releases 2.0 and 2.1 kept only the latest state of each column: its
 * table in intake.json, its platform.json, and a receipt.json for each submitter.
 */

import { existsSync } from "node:fs";
import { join } from "node:path";
import * as v from "@badrap/valita";
import { decodeText } from "#support/decode-text.ts";
import { displayPath, listFolders } from "#support/files.ts";
import { UsageError } from "#support/usage-error.ts";
import { getChapterSlug } from "../settings/columns.ts";
import { normalizeName } from "../settings/roster.ts";
import {
  type DownloadTable,
  emptyTable,
  type StoredDownload,
  type StoredUpload,
  type SubmissionPlatform,
} from "./download.ts";
import { hashFiles, hashJson, mapFiles } from "./hash.ts";
import type { OldUpload, PinnedUpload } from "./old-uploads.ts";
import { readJson, readSourceFiles } from "./store-files.ts";
import { folderName, rowSchemas, texts, timeSchema } from "./store-format.ts";

const text = v.string().optional();
const traces = { entries: texts.optional(), submittedAt: timeSchema.optional(), uploadHash: text };
const rowsSchema = v.array(
  v.object({
    outcome: v.string(),
    entry: v.string(),
    submitter: text,
    details: texts,
    fingerprint: text,
    clues: v.object({ kind: v.string(), exportName: text, gradescope: v.unknown().optional() }).optional(),
  }),
);
const factsSchema = v.object({ ...rowSchemas, chapterCount: v.number() });
const rejectionsSchema = v.array(v.union(v.string(), v.object({ ...traces, reason: v.string() })));
const intakeSchema = v.object({
  time: timeSchema,
  takenBackAt: timeSchema.optional(),
  source: v.string(),
  columns: v.array(folderName),
  uploads: v.array(
    v.object({
      submitter: folderName,
      receipts: v.record(
        v.object({ due: text, submissionIds: v.array(folderName), rejections: rejectionsSchema }),
      ),
      uncollected: v.array(v.object({ ...traces, chapter: v.string() })).optional(),
    }),
  ),
  absent: v.array(v.object({ ...traces, person: v.string(), chapter: text })).optional(),
  rows: rowsSchema,
  platformFacts: v.record(factsSchema),
});
const submissionSchema = v.object({
  submittedAt: timeSchema.optional(),
  receivedAt: timeSchema.optional(),
  origin: v.object({
    platform: v.string(),
    entries: texts,
    installment: text,
    commit: text,
    uploadHash: text,
    isDraft: v.boolean().optional(),
    ignored: texts.optional(),
  }),
});

type OldIntake = v.Infer<typeof intakeSchema>;
type OldSubmission = v.Infer<typeof submissionSchema>;

/** Returns the downloads of an old store, which has none if it doesn't exist. */
export function readOldDownloads(store: string): StoredDownload[] {
  const path = join(store, "intakes.json");
  if (!existsSync(path) && existsSync(join(store, "exports.json")))
    throw new UsageError(`${displayPath(path)} is missing. Restore it from your backup.`);
  const intakes = readJson<OldIntake[]>(path, v.array(intakeSchema)) ?? reconstructIntakes(store);
  return intakes.map((intake, index): StoredDownload => {
    const { time, takenBackAt, source, columns, platformFacts, rows } = intake;
    const stated = Object.keys(platformFacts);
    const { chapterCount = columns.length, ...facts } = Object.values(platformFacts)[0] ?? {};
    const gradescope = rows.flatMap(({ clues }) => clues?.gradescope ?? []);
    return {
      id: hashJson(intake),
      number: index + 1,
      source,
      receivedAt: time,
      passedAt: time,
      takenBackAt,
      isMigrated: true,
      assignments: [stated, columns.filter((column) => !stated.includes(column))].filter(
        ({ length }) => length,
      ),
      columnCount: chapterCount,
      uploads: [...convertUploads(store, intake), ...convertStrays(intake)],
      skipped: [],
      table: { ...emptyTable, ...facts, gradescope } as unknown as DownloadTable,
      form: "folder",
    };
  });
}

function createUnreadable(
  reason: string,
  { entries = [], uploadHash, submittedAt }: v.Infer<ReturnType<typeof v.object<typeof traces>>>,
  pinned: Omit<PinnedUpload, "platform">,
): OldUpload {
  return {
    entries,
    kind: entries.some((entry) => /\.\w{1,10}$/.test(entry)) ? "file" : "folder",
    hash: uploadHash ?? reason,
    works: [],
    notes: [{ entry: 0, text: reason, isFailure: true }],
    pinned: { ...pinned, platform: "folder", submittedAt },
  };
}

function* convertUploads(
  store: string,
  { uploads, rows, absent = [], columns }: OldIntake,
): Generator<OldUpload> {
  for (const { submitter: owner, receipts, uncollected = [] } of uploads) {
    const own = rows.filter(({ submitter = "" }) => normalizeName(submitter) === owner);
    const rejected = own.filter(({ outcome }) => outcome === "rejected");
    const entries = rejected.map(({ entry }) => entry);
    // Before release 2.3, a rejection was only its reason, and wasn't recorded at all if the submitter had other work.
    const isRecorded = Object.values(receipts).some(({ rejections }) => rejections.length > 0);
    const unrecorded = isRecorded ? [] : rejected.map(({ details }) => details.join(" "));
    for (const [column, { due, submissionIds, rejections }] of Object.entries(receipts)) {
      const pinned = { owner, column, due, fingerprint: own[0]?.fingerprint };
      for (const id of submissionIds) yield convertSubmission(store, `submissions/${owner}/${id}`, pinned);
      for (const one of [...rejections, ...unrecorded])
        yield typeof one === "string"
          ? createUnreadable(one, { entries }, pinned)
          : createUnreadable(one.reason, one, pinned);
    }
    for (const work of uncollected)
      yield createUnreadable("An earlier release didn't keep its work on this chapter.", work, {
        owner,
        column: work.chapter,
      });
  }
  for (const work of absent)
    for (const column of columns.filter(
      (one) => (work.chapter ?? getChapterSlug(one)) === getChapterSlug(one),
    ))
      yield createUnreadable("It was listed, but the download lacked it.", work, {
        owner: work.person,
        column,
      });
}

function convertSubmission(
  store: string,
  folder: string,
  pinned: Omit<PinnedUpload, "platform"> & { readonly column: string },
): OldUpload {
  const chapter = getChapterSlug(pinned.column);
  const details = readJson<OldSubmission>(join(store, chapter, folder, "submission.json"), submissionSchema);
  const files = mapFiles(readSourceFiles(join(store, chapter, folder)), decodeText);
  const names = Object.keys(files);
  if (!details || names.length === 0)
    return createUnreadable("The gradebook has lost it. Restore the folder from your backup.", {}, pinned);
  const { platform, entries, commit, uploadHash, isDraft, ignored = [] } = details.origin;
  return {
    entries,
    kind:
      platform === "git"
        ? "checkout"
        : platform === "canvas" || /\.\w+$/.test(entries[0] ?? "")
          ? "file"
          : "folder",
    hash: uploadHash ?? folder,
    works: [{ chapter, folder, code: hashFiles(files), names, entries: [0], ...(commit && { commit }) }],
    notes: ignored.map((note) => ({ entry: 0, text: note, isIgnored: true })),
    pinned: {
      ...pinned,
      platform: platform as SubmissionPlatform,
      submittedAt: details.submittedAt,
      isDraft,
    },
  };
}

/** Returns the entries that weren't read for anyone, because they matched nobody or a student who had dropped the class. */
function convertStrays({ rows }: OldIntake): OldUpload[] {
  return rows
    .filter(({ outcome, submitter, clues }) =>
      submitter ? outcome === "ignored" && clues : outcome === "rejected",
    )
    .map(({ entry, fingerprint, clues }) => ({
      ...createUnreadable(
        "An earlier release didn't keep its files. Grade its download again.",
        { entries: [entry] },
        { owner: undefined, fingerprint },
      ),
      ...(clues && { kind: clues.kind as StoredUpload["kind"] }),
      prefix: /^(.+-)submissions$/.exec(clues?.exportName ?? "")?.[1],
    }));
}

/** Returns what the platform had stated about a column when release 2.0 or 2.1 last ran. */
export function readOldFacts(store: string, column: string): v.Infer<typeof factsSchema> | undefined {
  return readJson(join(store, column, "platform.json"), factsSchema);
}

/** Returns one intake for each time at which submissions arrived, and then one for each table, with the columns' latest state. */
function reconstructIntakes(store: string): OldIntake[] {
  const collected = listFolders(store).filter((column) => existsSync(join(store, column, "history.json")));
  const listSubmitters = (slug: string) => listFolders(join(store, slug, "submissions"));
  const submissions = listFolders(store).flatMap((chapter) =>
    listSubmitters(chapter).flatMap((submitter) =>
      listFolders(join(store, chapter, "submissions", submitter)).flatMap((id) => {
        const path = join(store, chapter, "submissions", submitter, id, "submission.json");
        const { receivedAt, origin } = readJson<OldSubmission>(path, submissionSchema) ?? {};
        const column = (origin?.installment ?? chapter.slice(0, 2)) + chapter.slice(2);
        const receipts = { [column]: { submissionIds: [id], rejections: [] } };
        return receivedAt ? { time: receivedAt, column, submitter, receipts } : [];
      }),
    ),
  );
  const times = [...new Set(submissions.map(({ time }) => time))].sort();
  const arrivals = times.map((time) => {
    const uploads = submissions.filter((one) => one.time === time);
    const columns = collected.filter((column) => uploads.some((one) => one.column === column));
    return {
      time,
      source: "new work, stored by an earlier release",
      columns,
      uploads,
      rows: [],
      platformFacts: {},
    };
  });
  const readTable = (column: string) =>
    readJson<OldIntake["rows"]>(join(store, column, "intake.json"), rowsSchema) ?? [];
  const states = Map.groupBy(collected, (column) => JSON.stringify(readTable(column)))
    .values()
    .map((columns) => ({
      time: times.at(-1) ?? new Date(0).toISOString(),
      source: "rejections and the platform's data, stored by an earlier release",
      columns,
      uploads: columns.flatMap((column) =>
        listSubmitters(column).map((submitter) => {
          const path = join(store, column, "submissions", submitter, "receipt.json");
          const { rejections = [] } =
            readJson<{ rejections: string[] }>(path, v.object({ rejections: texts })) ?? {};
          return { submitter, receipts: { [column]: { submissionIds: [], rejections } } };
        }),
      ),
      rows: readTable(columns[0] as string),
      platformFacts: Object.fromEntries(
        columns.flatMap((column) => {
          const facts = readOldFacts(store, column);
          return facts ? [[column, facts]] : [];
        }),
      ),
    }));
  return [...arrivals, ...states];
}
