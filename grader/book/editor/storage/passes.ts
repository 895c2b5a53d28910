/* Ties the backups of passes to the results that they earned. */
import { checkCode } from "#book/client/code-check.ts";
import { waitForScores } from "#book/client/progress.ts";
import { readProgress } from "#book/client/progress-store.ts";
import type { PassBackup } from "#engine/course/backups/backup-store.ts";
import { type CheckedScore, findPartResults, getPartState, toScore } from "#engine/progress/part-state.ts";
import { readOwnCode } from "../grading/graded-code.ts";
import type { WorkspaceFiles } from "./workspace-files.ts";

/** Backs up each part that has its tick but no such backup, as after an import. */
export async function saveCurrentPasses(workspace: WorkspaceFiles): Promise<void> {
  const { slug } = workspace;
  const texts = readOwnCode(workspace);
  const saved = await workspace.listPasses();
  for (const score of await waitForScores()) {
    const { part, code } = score;
    if (!slug.startsWith(part.slice(0, 2)) || getPartState(score) !== "passed" || !code) continue;
    if (saved.some((pass) => pass.part === part && pass.fingerprint === code.fingerprint)) continue;
    const reply = await checkCode({ slug, texts, parts: [{ part, ...code }] });
    if (reply[part]?.code?.fingerprint === code.fingerprint)
      await workspace.savePass(texts, reply[part].neededFiles ?? [], { part, fingerprint: code.fingerprint });
  }
}

/** Returns the tick that a part would have after its pass is restored, if any. */
export async function findRestoredTick(
  workspace: WorkspaceFiles,
  { part, files }: PassBackup,
): Promise<CheckedScore | undefined> {
  const results = findPartResults(readProgress(), part);
  if (!results) return undefined;
  const restored = Object.entries(files).map(([file, { text, exactText = text }]) => [file, exactText]);
  const texts = { ...readOwnCode(workspace), ...Object.fromEntries(restored) };
  const check = (await checkCode({ slug: workspace.slug, texts, parts: [results] }))[part];
  const score = check && toScore(results, check);
  return getPartState(score) === "passed" ? score : undefined;
}
