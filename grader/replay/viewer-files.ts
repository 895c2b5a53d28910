import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { displayPath } from "../compiler/overlay.ts";
import { statePath } from "../course/paths.ts";
import { writeFileAtomic } from "../report/json.ts";
import type { TestVerdict } from "../runner/score.ts";
import type { FailedRun } from "./failed-runs.ts";
import type { FailureReport } from "./failure-report.ts";
import { renderTraceHtml } from "./viewer/trace-html.ts";

/** The verdict on a test as its shortest run tells it, with a picture of that run. */
export async function attachViewer(
  root: string,
  { part, test }: FailedRun,
  retold: FailureReport,
): Promise<TestVerdict> {
  const { picture, ...told } = retold;
  const { rubric } = part;
  const path = join(picturesOf(root), `${rubric.part}-${shortHash(test.name)}.html`);
  const page = await renderTraceHtml({ part: `${rubric.part} ${rubric.title}`, test: test.name, ...picture });
  writeFileAtomic(path, page);
  return { ...test, outcome: { ...test.outcome, ...told, viewer: displayPath(path) } };
}

/** Removes the pictures of parts that are graded again: one of a test that passes now would mislead. */
export function removeViewerFiles(root: string, parts: readonly string[]): void {
  const folder = picturesOf(root);
  if (!existsSync(folder)) return;
  for (const name of readdirSync(folder)) {
    if (parts.some((part) => name.startsWith(`${part}-`))) rmSync(join(folder, name), { force: true });
  }
}

function picturesOf(root: string): string {
  const folder = statePath(root, "traces");
  mkdirSync(folder, { recursive: true });
  return folder;
}

/** Four characters tell the tests of a part apart. */
function shortHash(text: string): string {
  return createHash("sha256").update(text).digest("hex").slice(0, 4);
}
