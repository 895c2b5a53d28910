import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { listChapters, listCoreChapters, loadRubric } from "#engine/course/chapters.ts";
import { listCommands } from "#engine/course/commands.ts";
import { listHintTexts } from "#engine/course/hints.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { formatNextStep } from "#engine/report/next-step.ts";
import { formatChapter } from "#engine/report/terminal.ts";
import { Grader } from "#engine/runner/grader.ts";
import { findPrimaryFailure } from "#engine/runner/score.ts";
import { buildVariantOverlay, listVariants } from "#engine/variants/variants.ts";
import { runProcess } from "#support/subprocess.ts";
import { wrap } from "#support/wrap.ts";
import { explainWithViewer } from "#viewer/viewer-files.ts";

let grader: Grader;
beforeAll(async () => {
  grader = await Grader.open({ root: projectRoot });
});
afterAll(() => grader.close());

/** Only a command or a path may be wider, since wrapping those would keep them from being pasted or clicked. */
const findWideLines = (lines: readonly string[], width = 80) =>
  lines.filter(
    (line) => line.length > width && !/npm run |^ *(where|viewer)? *\S+\.(ts|html|md)\S*$/.test(line),
  );
const removeLayout = (text: string) => text.replace(/[\s└]/g, "");

async function printVerdict(slug: string, name: string, part: string) {
  const overlay = buildVariantOverlay(projectRoot, slug, name);
  const graded = await grader.grade({ chapter: slug, overlay, parts: [part], runs: 30 });
  const verdict = await explainWithViewer(grader, graded, overlay, { runs: 30 });
  const context = { folder: `exercises/${slug}`, isOwnSubmission: true, hintsLeft: () => 4 };
  const text = [...formatChapter(verdict, context), formatNextStep([verdict], () => context)].join("\n");
  return { text, failure: findPrimaryFailure(verdict.parts[0]!)?.outcome };
}

test.each(await listCoreChapters(projectRoot))(
  "a verdict of %s fits 80 columns and loses nothing",
  async (slug) => {
    const wrong = listVariants(projectRoot, slug).filter(({ kind }) => kind === "wrong");
    const { name = "", expect: expected } = wrong[wrong.length >> 1] ?? {};
    const { text, failure } = await printVerdict(slug, name, expected?.part ?? "");
    expect(findWideLines(text.split("\n"))).toEqual([]);
    for (const line of [failure?.message ?? "no test failed", ...(failure?.trace ?? [])])
      expect(removeLayout(text)).toContain(removeLayout(line));
  },
);

test("the trace of a duplicate Add shows the amount of every Add", async () => {
  const { text } = await printVerdict("01-first-node", "stale-request-executed", "01.4");
  const adds = text.replace(/\s+/g, " ").match(/→ s1 Add [^→]*/g) ?? [];
  expect(adds.length).toBeGreaterThan(1);
  expect(adds.filter((row) => !row.includes("amount = "))).toEqual([]);
});

test("every hint fits 80 columns", async () => {
  for (const slug of listChapters(projectRoot)) {
    for (const part of (await loadRubric(projectRoot, slug)).parts) {
      const texts = listHintTexts(part);
      expect(findWideLines(texts.flatMap((text) => wrap(text, 4)))).toEqual([]);
    }
  }
});

const runCli = async (columns: number, ...args: string[]) => {
  const env = { ...process.env, COLUMNS: String(columns), FORCE_COLOR: "0" };
  const { stdout } = await runProcess(process.execPath, [join(projectRoot, "grader/cli.mjs"), ...args], {
    env,
  });
  return stdout.split("\n");
};

test.each<[number, string[]]>([
  [80, ["--help"]],
  [80, ["class", "help"]],
  ...listCommands(({ audience, bundled }) => audience === "learner" && bundled === true).map(
    (name): [number, string[]] => [80, [name, "--help"]],
  ),
  [60, ["grade", "--help"]],
  [60, ["grade", "01", "--against", "exercises"]],
])("at %i columns, %j fits", async (columns, args) => {
  const lines = await runCli(columns, ...args);
  expect(lines.length).toBeGreaterThan(2);
  expect(findWideLines(lines, columns)).toEqual([]);
});
