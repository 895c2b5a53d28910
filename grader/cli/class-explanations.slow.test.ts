/* Checks that a student in a class gets the explanation that they would get at home, and that replaying is confined. */

import { cpSync, existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, inject, test } from "vitest";
import { addTestDownload } from "#classroom/gradebook/test-class.ts";
import { explainSubmission } from "#classroom/grading/explain-submission.ts";
import { initClassFolder } from "#classroom/settings/class-files.ts";
import type { FailureExplanation } from "#classroom/store/results.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { replay } from "#engine/replay/replay.ts";
import { checkSandboxSupport } from "#engine/runner/sandbox/launch.ts";
import { isClusterFailure, type PartVerdict, type TestVerdict } from "#engine/runner/score.ts";
import { deriveSeedKey } from "#engine/runner/seed-key.ts";
import { parseTestName, parseTestReplay } from "#engine/runner/test-replay.ts";
import { buildVariantOverlay } from "#engine/variants/variants.ts";
import { runProcessSync } from "#support/subprocess.ts";
import { createTestFolder } from "#support/test-folder.ts";
import { openGrader } from "./trust.ts";

const unsupportedReason = checkSandboxSupport();
if (unsupportedReason && process.env.CI === "true") throw new Error(unsupportedReason);
if (unsupportedReason) console.log(`Skipped the tests of class explanations: ${unsupportedReason}`);

const chapter = "01-first-node";
const seedKey = deriveSeedKey("a class secret", chapter);
const scratch = createTestFolder();
const folder = join(scratch, chapter);
const canary = join(scratch, "canary");

/** Writes a server that forgets its sessions in a crash, logs hostile text, and may try to create a file. */
function writeSubmission(triesToEscape: boolean): void {
  for (const source of buildVariantOverlay(projectRoot, chapter, "table-in-memory").toReversed())
    cpSync(source, folder, { recursive: true });
  const path = join(folder, "idempotent-server.ts");
  const log = String.raw`ctx.log("\u001b[2J\u202e</script><img src=x onerror=alert(1)>");`;
  const escapeCode = `process.getBuiltinModule("fs").writeFileSync(${JSON.stringify(canary)}, "")`;
  // An unused variable makes its function a suspect in every kind of run.
  const text = readFileSync(path, "utf8").replace("ctx.disk.sync();", `$& const unused = 0; ${log}`);
  const attempt = `try { (() => 0).constructor(${JSON.stringify(escapeCode)})(); } catch {}`;
  writeFileSync(path, `${text}\n${triesToEscape ? attempt : ""}\n`);
}

async function gradeAndExplain(isSandboxed: boolean): Promise<FailureExplanation[]> {
  const grader = await openGrader(projectRoot, isSandboxed);
  try {
    const options = { chapter, overlay: [folder], seedKey };
    const [part] = (await grader.grade({ ...options, parts: ["01.4"], runs: 20 })).parts as [PartVerdict];
    // A part gets one trace, so each kind of run is explained as if no other kind had failed.
    const getKind = (test: TestVerdict) =>
      isClusterFailure(test) ? 2 : Number(test.outcome.replay !== undefined);
    const hide = (test: TestVerdict) => ({ ...test, status: "pending" as const });
    const parts = [0, 1, 2].map((kind) => ({
      ...part,
      tests: part.tests.map((test) =>
        test.status === "failed" && getKind(test) !== kind ? hide(test) : test,
      ),
    }));
    return await explainSubmission(grader, { ...options, parts });
  } finally {
    await grader.close();
  }
}

function runCli(...args: string[]): { status: number | null; stdout: string } {
  const { status, stdout } = runProcessSync(process.execPath, [join(projectRoot, "grader/cli.mjs"), ...args]);
  return { status, stdout };
}

describe.skipIf(unsupportedReason !== undefined)("a failing submission under a seed key", () => {
  let explanations: FailureExplanation[];
  const findRun = (isWanted: (replay: string) => boolean) =>
    explanations.find(({ replay, trace }) => trace.length > 0 && isWanted(replay)) as FailureExplanation;

  beforeAll(async () => {
    writeSubmission(true);
    explanations = await gradeAndExplain(true);
    expect(existsSync(canary)).toBe(false);
  });

  test("has a trace, suspects and a viewer page for a scripted test, a generated run and a cluster run", () => {
    const runs = [
      findRun((text) => parseTestReplay(text) !== undefined && text.endsWith(":0")),
      findRun((text) => parseTestReplay(text)?.run !== undefined),
      findRun((text) => text.startsWith("01/")),
    ];
    for (const { trace, suspects, viewerHtml } of runs) {
      expect(trace.join("\n")).toContain("✗ crashes");
      expect(suspects?.[0]?.file).toBe("idempotent-server.ts");
      expect(viewerHtml).toMatch(/^<!doctype html>/);
    }
  });

  test("reveals neither the key nor the instructor's paths, and defuses hostile text", () => {
    const text = JSON.stringify(explanations);
    expect(text).toContain("onerror=alert(1)");
    for (const forbidden of [seedKey, scratch, "u001b", "\u202e"]) expect(text).not.toContain(forbidden);
    for (const { viewerHtml = "" } of explanations) expect(viewerHtml).not.toContain("<img src=x");
  });

  test("gets the same explanations without a sandbox", async () => {
    // Without a sandbox, the attempt succeeds, and the file is rejected for it.
    writeSubmission(false);
    const summarize = ({ viewerHtml, ...text }: FailureExplanation) => [text, viewerHtml !== undefined];
    expect((await gradeAndExplain(false)).map(summarize)).toEqual(explanations.map(summarize));
  });

  test.runIf(inject("tier") === "full")(
    "can reproduce every failure from its replay string alone",
    async () => {
      writeSubmission(false);
      const flatten = (text: string) => text.replace(/\s+/g, " ");
      for (const { replay: target, message } of explanations) {
        expect(parseTestName(target)).toBeUndefined();
        const request = { root: projectRoot, slug: chapter, overlay: [folder], seed: 0, runs: 20 };
        const { hasFailed, lines } = await replay({ ...request, target });
        expect(hasFailed, target).toBe(true);
        // A run that has no trace yet is shrunk by the replay, which may change the values in its message.
        const isShrunk =
          target.endsWith(":0") || explanations.some((run) => run.replay === target && run.trace.length > 0);
        if (isShrunk) expect(flatten(lines.join(" ")), target).toContain(flatten(message));
      }
    },
  );

  test("can't reach the host when it is replayed with --against, unless it is trusted", () => {
    rmSync(canary, { force: true });
    const args = [
      "replay",
      findRun((text) => parseTestReplay(text)?.run !== undefined).replay,
      `--against=${scratch}`,
    ];
    writeSubmission(false);
    const trusted = runCli(...args, "--trust");
    writeSubmission(true);
    const sandboxed = runCli(...args);
    expect(existsSync(canary)).toBe(false);
    expect(sandboxed.status).toBe(1);
    runCli(...args, "--trust");
    expect(existsSync(canary)).toBe(true);
    expect(sandboxed.stdout).not.toContain("\u001b[2J");
    expect(sandboxed.stdout.match(/^ +\d+ +\d+ ms .{20}/gm)).toEqual(
      trusted.stdout.match(/^ +\d+ +\d+ ms .{20}/gm),
    );
  });

  test("is replayed from the gradebook's store in a sandbox", () => {
    rmSync(canary, { force: true });
    const classFolder = join(scratch, "class");
    initClassFolder(classFolder, projectRoot);
    writeFileSync(join(classFolder, "roster.csv"), "login,name\nada,Ada Lovelace\n");
    const files = { "idempotent-server.ts": readFileSync(join(folder, "idempotent-server.ts"), "utf8") };
    addTestDownload(classFolder, [chapter], new Date(0), { owner: "ada", files });
    const { replay, message } = findRun((text) => text.endsWith(":0"));
    const { status, stdout } = runCli("replay", replay, `--class=${classFolder}`, "--student=Ada");
    expect(stdout.replace(/\s+/g, " ")).toContain(message);
    expect(status).toBe(1);
    expect(existsSync(canary)).toBe(false);
  });
});
