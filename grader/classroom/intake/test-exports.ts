import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, test } from "vitest";
import { projectRoot } from "#engine/course/paths.ts";
import { checkSandboxSupport } from "#engine/runner/sandbox/launch.ts";
import type { TestFiles } from "#support/test-folder.ts";
import type { GradingPolicy } from "../settings/policy.ts";
import type { Student } from "../settings/roster.ts";
import { addDownload } from "../store/download-log.ts";
import { GradebookStore } from "../store/store.ts";
import { collectClassWork } from "../work/class-work.ts";
import { type FiledDownload, fileDownloads } from "../work/filed-downloads.ts";
import { listDownloadRows } from "../work/intake-table.ts";
import { collectFacts } from "../work/platform-rows.ts";
import { type IntakeOptions, readSubmissions } from "./read-submissions.ts";

/** Declares tests that need a sandbox. Without one they are skipped, except in CI, where they fail. */
export function describeConfined(name: string, declare: () => void): void {
  const reason = checkSandboxSupport();
  if (reason === undefined || process.env.CI) describe(name, declare);
  else test.skip(`${name} (${reason})`, () => {});
}

/** Moves files into a folder. */
export const nest = (folder: string, files: TestFiles): TestFiles =>
  Object.fromEntries(Object.entries(files).map(([path, content]) => [`${folder}/${path}`, content]));

/** How to read some exports. The last of `chapters` is the one that they were handed in for, unless all have one deadline. */
export type TestIntakeOptions = Partial<IntakeOptions> & {
  readonly policy?: Partial<GradingPolicy>;
  readonly isOnTime?: boolean;
};

/** What {@link readExports} found. */
export type TestIntake = Awaited<ReturnType<typeof readExports>>;

/** Reads exports for some students, each of whom may be given by just a login, and derives their work as `class grade` would. */
export async function readExports(
  exports: string[],
  students: readonly (string | Student)[],
  options: TestIntakeOptions = {},
) {
  const { root = projectRoot, chapters = ["01-first-node", "05-partitioning"], isOnTime } = options;
  const enrolled = students.map((student) =>
    typeof student === "string" ? { login: student, name: student } : student,
  );
  const roster = { students: enrolled, dropped: [{ login: "left", name: "Left" }] };
  const policy: GradingPolicy = {
    chapters: Object.fromEntries(chapters.map((slug) => [slug.slice(0, 2), {}])),
    ...options.policy,
  };
  const { packs, ...read } = await readSubmissions({ root, exports, chapters, roster, ...options });
  using scratch = mkdtempDisposableSync(join(tmpdir(), "workbook-intake-"));
  const store = new GradebookStore(scratch.path);
  for (const pack of packs) store.writePack(pack);
  const assignments = [
    ...Map.groupBy(chapters, (slug) => policy.chapters[slug.slice(0, 2)]?.due).values(),
  ].reverse();
  const log = addDownload(
    { downloads: [] },
    { ...read, assignments, columnCount: 1, isOnTime },
    "export",
    new Date(2e12),
  );
  const downloads = fileDownloads(log);
  const folder = {
    path: scratch.path,
    root,
    policy,
    roster,
    log,
    downloads,
    platformFacts: collectFacts(downloads),
    secret: "",
    chapters,
  };
  const collected = [...collectClassWork(folder).values()].flatMap((column) => [...column.values()]);
  return {
    uploads: read.uploads,
    rows: listDownloadRows(folder, downloads[0] as FiledDownload),
    submissions: collected.flatMap(({ work: { submitter, column, submissions } }) =>
      submissions.flatMap(({ version, ...submission }) =>
        version
          ? {
              ...submission,
              submitter: submitter.name,
              chapter: column,
              files: store.readFiles(version) ?? {},
              bytes: store.readBytes(version),
            }
          : [],
      ),
    ),
    /** Returns the causes of the doubts about a submitter's work. */
    describeDoubts: (name: string) =>
      collected
        .flatMap(({ work, doubts }) => (work.submitter.name === name ? doubts.map(({ cause }) => cause) : []))
        .join("\n"),
  };
}

/** Returns the text of a submitter's rows in the intake table. */
export function describeRows({ rows }: TestIntake, submitter: string | undefined): string {
  const own = rows.filter((row) => row.submitter === submitter);
  return own.map(({ outcome, entry, details }) => `${outcome} ${entry}: ${details.join(" ")}`).join("\n");
}
