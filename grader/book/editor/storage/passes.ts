import { checkCode } from "#book/client/code-check.ts";
import { waitForScores } from "#book/client/progress.ts";
import { getPartState } from "#engine/progress/part-state.ts";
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
