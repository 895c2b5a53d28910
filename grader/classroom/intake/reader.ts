/* Starts the confined reader, and validates its response. A compromised reader can misreport only its own input. */
import * as v from "@badrap/valita";
import { bundleSandboxProgram } from "#engine/build/programs.ts";
import { listLayerSlugs } from "#engine/course/layers.ts";
import { runConfined } from "#engine/runner/sandbox/confined.ts";
import { sum } from "#engine/runner/score.ts";
import type { ExportListing, ReaderRequest, ReaderResult, ReaderWork } from "./reader-protocol.ts";
import {
  busyAdvice,
  maxSourceBytes,
  maxSourceFiles,
  packAdvice,
  SubmissionError,
  sourceFileName,
  ungradedFileName,
} from "./select-files.ts";

const text = v.string();
const matching = (pattern: RegExp) => text.assert((value) => pattern.test(value));
const hash = matching(/^[0-9a-f]{32,64}$/);
const index = v.number().assert((value) => Number.isInteger(value) && value >= 0);
const time = v.number().assert((value) => value >= 0 && value <= Date.UTC(9999, 0));
const flag = v.boolean().optional();

const entrySchema = v.object({
  name: matching(/^[^/]*$/),
  kind: v.union(v.literal("file"), v.literal("folder"), v.literal("checkout"), v.literal("special")),
  span: v.object({ first: index, last: index }).optional(),
});
const userSchema = v.object({ name: text, email: text, sid: text });
const listingSchema = v.object({
  prefix: matching(/^(assignment_\d+_export\/)?$/),
  entries: v.array(entrySchema),
  gradescope: v.array(v.object({ entry: text, time: text, users: v.array(userSchema) })),
}) as v.Type<ExportListing>;

const workSchema = v.object({
  chapter: text,
  files: v.record(index).assert((files) => Object.keys(files).length <= 4 * maxSourceFiles),
  entries: v.array(index),
  problem: text.optional(),
  alternative: text.optional(),
  commit: hash.optional(),
  timeMs: time.optional(),
});
const resultSchema = v.object({
  works: v.array(workSchema),
  blobs: v.array(text),
  notes: v.array(
    v.object({ entry: index, text, chapter: text.optional(), isFailure: flag, isIgnored: flag }),
  ),
  hash,
  newestMs: time.optional(),
}) as v.Type<ReaderResult>;

/** These bound the work that one upload can cause outside the sandbox, across all of its versions. */
const maxTotalBytes = 300e6;
const maxAlternatives = 2000;

const failures = {
  time: "Reading it took too long.",
  memory: "Reading it took too much memory.",
  output: "It holds too much source code.",
  crash: "Reading it crashed the reader.",
};
const invalidResponse = `The reader's response was invalid. ${packAdvice}`;

type Mounts = { readonly [mountPoint: string]: string };

async function runReader<Response>(request: ReaderRequest, mounts: Mounts, schema: v.Type<Response>) {
  const result = await runConfined({
    program: await bundleSandboxProgram("intake"),
    input: JSON.stringify(request),
    mounts,
    tools: request.type === "checkout" ? ["git"] : [],
    // A listing covers the files of the whole class.
    limits: request.type === "list" ? { cpuSeconds: 600, wallSeconds: 1800 } : {},
  });
  if (result.failure)
    throw new SubmissionError(
      `${failures[result.failure]} ${result.failure === "time" ? busyAdvice : packAdvice}`,
    );
  let response: unknown;
  try {
    response = JSON.parse(result.output);
  } catch {
    throw new SubmissionError(invalidResponse);
  }
  const parsed = schema.try(response);
  if (parsed.ok) return parsed.value;
  const { error } = Object(response);
  throw new SubmissionError(typeof error === "string" ? error : invalidResponse);
}

/** Lists the entries of the folder or zip archive at `path`. Throws a `SubmissionError` if it can't be read. */
export async function listExport(path: string): Promise<ExportListing> {
  return await runReader({ type: "list" }, { "/export": path }, listingSchema);
}

/** Reads one submission, which is all that `mounts` should expose. Throws a `SubmissionError` if that fails. */
export async function readConfined(
  request: Exclude<ReaderRequest, { type: "list" }>,
  mounts: Mounts,
): Promise<ReaderResult> {
  const result = await runReader(request, mounts, resultSchema);
  if (isPlausible(request, result)) return result;
  throw new SubmissionError(invalidResponse);
}

/** Returns true if a well-formed result also obeys the limits, and claims only what the request allows. */
export function isPlausible(
  request: Exclude<ReaderRequest, { type: "list" }>,
  { works, blobs, notes }: ReaderResult,
): boolean {
  const isCheckout = request.type === "checkout";
  const isEntry = (entry: number) => entry < (isCheckout ? 1 : request.entries.length);
  const isTimeAllowed = ({ timeMs, files, alternative }: ReaderWork) => {
    if (!isCheckout) return timeMs === undefined;
    // Neither of these counts unless the instructor says so.
    if (alternative || Object.keys(files).length === 0) return true;
    return request.pushes.length > 0
      ? request.pushes.some((push) => push.timeMs === timeMs)
      : timeMs !== undefined;
  };
  const sizes = works.map(({ files }) =>
    sum(Object.values(files).map((i) => 0.75 * (blobs[i]?.length ?? Infinity))),
  );
  const selected = works.filter(({ alternative }) => !alternative).map(({ chapter }) => chapter);
  const alternatives = Map.groupBy(
    works.filter(({ alternative }) => alternative),
    ({ chapter }) => chapter,
  );
  return (
    notes.every(({ entry }) => isEntry(entry)) &&
    (isCheckout || new Set(selected).size === selected.length) &&
    alternatives.values().every(({ length }) => length <= maxAlternatives) &&
    sum(sizes) <= maxTotalBytes &&
    works.every(
      (work, index) =>
        Object.hasOwn(request.catalog.stubs, work.chapter) &&
        work.entries.every(isEntry) &&
        isTimeAllowed(work) &&
        Object.keys(work.files).every((name) => isSubmittedName(work.chapter, name)) &&
        (sizes[index] as number) <= (1 + listLayerSlugs(work.chapter).length) * maxSourceBytes,
    )
  );
}

/** A name becomes a path in the store, so the only folder that it may have is one of the chapter's layers. */
function isSubmittedName(chapter: string, path: string): boolean {
  const layer = listLayerSlugs(chapter).find((slug) => path.startsWith(`${slug}/`));
  const name = layer === undefined ? path : path.slice(layer.length + 1);
  return sourceFileName.test(name) && !ungradedFileName.test(name);
}
