import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { unzipSync } from "fflate";
import { describe, expect, test } from "vitest";
import { readBackups } from "#engine/course/backups/backup-store.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { listCheckedScores } from "#engine/progress/learner-progress.ts";
import { getPartState } from "#engine/progress/part-state.ts";
import { readProgress, updateProgress } from "#engine/progress/progress-file.ts";
import { writeFileAtomic } from "#support/files.ts";
import { createTestFolder } from "#support/test-folder.ts";
import { unpackArchive } from "./commands/unpack.ts";

const folder = "exercises/01-first-node";

function createWorkbook(): string {
  const root = createTestFolder();
  for (const path of [folder, "grader/suites/01-first-node/stubs.json"])
    cpSync(join(projectRoot, path), join(root, path), { recursive: true });
  return root;
}

describe.each(["2.0", "2.2.1", "2.3.0", "2.4.0"])("what release %s wrote", (release) => {
  const sample = unzipSync(
    readFileSync(join(projectRoot, `grader/engine/progress/samples/release-${release}.zip`)),
  );

  function expectPass(root: string): void {
    const [score] = listCheckedScores(root);
    expect([score?.part, score?.points, getPartState(score)]).toEqual(["01.1", 9, "passed"]);
    expect(readFileSync(join(root, folder, "server.ts"))).toEqual(
      Buffer.from(sample[`workbook/${folder}/server.ts`] ?? []),
    );
    expect(readProgress(root).general.notice).toBeUndefined();
  }

  test("a workbook opens whole, and stays so once it is written", async () => {
    const root = createWorkbook();
    for (const [path, bytes] of Object.entries(sample))
      if (path.startsWith("workbook/")) writeFileAtomic(join(root, path.slice("workbook/".length)), bytes);
    const before = readProgress(root);
    await updateProgress(root);
    expectPass(root);
    expect(readProgress(root)).toEqual(before);
    expect(before.hints["01.2"]).toHaveLength(1);
    expect(readBackups(root, `${folder}/client.ts`)[0]?.text).toContain("// Before the reset.");
    expect(readBackups(root, `${folder}/server.ts`)).toMatchObject([{ reason: "passed 01.1" }]);
  });

  test.each(["pack.zip", "export.zip"])("%s unpacks whole", async (name) => {
    const root = createWorkbook();
    writeFileSync(join(root, name), sample[name] ?? "");
    expect((await unpackArchive(root, join(root, name))).join()).not.toContain("Left out");
    expectPass(root);
    if (name === "pack.zip") expect(readFileSync(join(root, folder, "notes.md"), "utf8")).toBe("Déjà vu.\n");
    else expect(Object.keys(readProgress(root).predictions)).toHaveLength(1);
  });
});
