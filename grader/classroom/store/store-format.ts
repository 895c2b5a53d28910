/*
 * The version of the store's format, and what each of its files must look like. The schemas check what marks and exports are
 * computed from, and let other fields pass.
 *
 * Releases 2.0 to 2.2.1 wrote version 1, which has no format.json, and 2.3 wrote version 2. old-intakes.ts reads both.
 * Release 2.4 wrote version 3, which lacks only the record of exports.
 */

import * as v from "@badrap/valita";

/** The version that this release writes. */
export const formatVersion = 4;
/** The schema of format.json. */
export const formatSchema = v.object({ version: v.number() });

/** The schema of a list of strings. */
export const texts = v.array(v.string());
/** The schema of a time, which is all that released.json has. */
export const timeSchema = v.string().assert((text) => !Number.isNaN(Date.parse(text)), "expected a time");
/** The schema of a name that becomes part of a path. */
export const folderName = v
  .string()
  .assert((text) => /^(?!\.\.?$)[^/\\]+$/.test(text), "expected the name of a folder");

/** The schemas of the platforms' rows. */
export const rowSchemas = {
  moodle: v.array(
    v.object({
      id: v.string(),
      name: v.string(),
      email: v.string(),
      login: v.string(),
      group: v.string(),
      timeMs: v.number().optional(),
      extension: timeSchema.optional(),
      maxGrade: v.number().optional(),
    }),
  ),
  canvas: v.array(v.object({ userId: v.string(), fileIds: texts.optional(), timeMs: v.number().optional() })),
};

const work = v.object({
  chapter: folderName,
  folder: v
    .string()
    .assert((text) => /^(work|submissions)(\/(?!\.\.?(\/|$))[^/\\]+)+$/.test(text), "expected a folder"),
  code: v.string(),
  names: texts,
  timeMs: v.number().optional(),
});

/** The schema of downloads.json. */
export const downloadsSchema = v.object({
  downloads: v.array(
    v.object({
      id: v.string(),
      number: v.number(),
      source: v.string(),
      receivedAt: timeSchema,
      passedAt: timeSchema,
      takenBackAt: timeSchema.optional(),
      assignments: v.array(v.array(folderName)),
      uploads: v.array(
        v.object({
          entries: texts,
          hash: v.string(),
          sources: folderName.optional(),
          works: v.array(work),
          notes: v.array(v.object({ text: v.string() })),
        }),
      ),
      table: v.object({
        ...rowSchemas,
        records: v.array(v.object({ login: v.string(), timeMs: v.number() })),
      }),
    }),
  ),
  migration: v.object({ settled: texts, missed: v.record(timeSchema) }).optional(),
  exported: v
    .object({
      columns: v.record(v.object({ rubric: v.array(v.object({ points: v.number() })).optional() })),
      students: v.array(
        v.object({
          student: v.object({ login: folderName, name: v.string() }),
          marks: v.record(v.object({ points: v.number() })),
        }),
      ),
    })
    .optional(),
});

const report = v
  .object({
    part: v.string(),
    points: v.number(),
    maxPoints: v.number(),
    status: v.string(),
    tests: v.array(v.object({ name: v.string(), status: v.string(), message: v.string() })),
  })
  .assert(({ points, maxPoints }) => points >= 0 && points <= maxPoints, "expected points up to the maximum");

/** The schema of result.json. */
export const resultSchema = v
  .object({
    filesHash: v.string(),
    parts: v.array(v.object({ report, practice: report.optional(), inputs: v.object({}) })),
    problem: v.string().optional(),
  })
  .assert(({ parts, problem }) => parts.length > 0 || problem !== undefined, "expected parts or a problem");

/** The schema of a column's history.json. */
export const historySchema = v.array(
  v.object({
    login: v.string(),
    revisions: v.array(
      v.object({ time: timeSchema, status: v.string(), points: v.number().optional(), reasons: texts }),
    ),
    basis: v.object({ submitter: v.string(), submissions: v.record(v.object({ parts: v.object({}) })) }),
  }),
);

const exportedMark = v
  .object({ points: v.union(v.number(), v.literal("excused")), maxPoints: v.number() })
  .optional();
const exportedCell = { file: v.string(), login: v.string() };
const changes = v.array(
  v.object({ ...exportedCell, time: timeSchema, before: exportedMark, after: exportedMark, reasons: texts }),
);

/** The schema of exports.json. */
export const exportsSchema = v.object({
  cells: v.array(v.object({ ...exportedCell, mark: exportedMark })),
  changes,
  unpublished: changes.optional(),
});
