import type { RunExcerpt } from "#drawing/player/excerpt-player.tsx";
import { loadRubric } from "#engine/course/chapters.ts";
import { listHints } from "#engine/course/hints.ts";
import type { MarkdownFence } from "#engine/course/parse-markdown.ts";
import { folders, projectRoot, statePath } from "#engine/course/paths.ts";
import { type ExcerptLine, formatTraceText, takeExcerpt } from "#engine/replay/trace-text.ts";
import { formatNextStep } from "#engine/report/next-step.ts";
import { toHintedFailure } from "#engine/report/part-summary.ts";
import { formatChapter } from "#engine/report/terminal.ts";
import type { Grader } from "#engine/runner/grader.ts";
import {
  findChapterSlug,
  loadInProcess,
  loadScenarios,
  resolveWorkAttribute,
} from "#engine/runner/load-in-process.ts";
import type { PartVerdict } from "#engine/runner/score.ts";
import { createSession } from "#engine/session/process-workers.ts";
import {
  buildStepOverlay,
  quietQuotations,
  readStepPatches,
  readStepSnapshots,
} from "#engine/variants/step-patches.ts";
import { formatReplay, parseReplay, run } from "#lib/nemesis";
import {
  buildRecording,
  type FormatTraceOptions,
  formatTraceLines,
  Trace,
  type TraceLine,
  trimRecording,
} from "#lib/trace";
import { displayPath } from "#support/files.ts";
import { UsageError } from "#support/usage-error.ts";
import { wrap } from "#support/wrap.ts";
import { explainWithViewer } from "#viewer/viewer-files.ts";

/**
 * Runs a scenario and formats its trace. The block's attributes are:
 *
 * - `trace=`: a replay string, or a scenario name together with `seed=`.
 * - `work=`: the implementation to run.
 * - `last=`, `about=` and `past`: the `maxLines`, `about` and `pastOnly` options of `formatTraceLines`.
 * - `lines=3-9,12`: the event numbers to keep, which are those that `npm run replay` prints.
 * - `show=value,term`: the message fields to keep.
 * - `rest=7`: the event that the book's player rests on. By default, it is the last one shown.
 */
export async function renderTraceSnippet({ attributes }: MarkdownFence): Promise<string> {
  return formatTraceText((await runTraceSnippet(attributes, new Trace())).lines).join("\n");
}

/** Runs the scenario of a `trace=` block, and returns what a player needs to play the lines that the block shows. */
export async function recordTraceSnippet({ attributes }: MarkdownFence): Promise<RunExcerpt> {
  const trace = new Trace({ states: true });
  const { result, lines, rest } = await runTraceSnippet(attributes, trace);
  const numbers = new Set(lines.flatMap((line) => line?.number ?? []));
  const recording = buildRecording(trace, { ...result, replay: formatReplay(result) });
  return { recording: trimRecording(recording, numbers), lines, rest };
}

async function runTraceSnippet(attributes: MarkdownFence["attributes"], trace: Trace) {
  const reference = attributes.get("trace") ?? "";
  const seed = attributes.get("seed");
  const { scenario: name, ...replay } = parseReplay(seed === undefined ? reference : `${reference}:${seed}`);
  const slug = findChapterSlug(name.slice(0, 2));
  const scenarios = Object.values(await loadScenarios(slug));
  const scenario = scenarios.find((candidate) => candidate.name === name);
  if (!scenario) {
    throw new UsageError(
      `unknown scenario ${name}. Available scenarios: ${scenarios.map((candidate) => candidate.name).join(", ")}`,
    );
  }
  const implementation = await loadInProcess(resolveWorkAttribute(slug, attributes.get("work")));
  const { injectedFaults } = replay;
  const result = run(scenario, implementation, {
    seed: replay.seed,
    recorder: trace,
    ...(injectedFaults ? { injectedFaults } : {}),
  });
  const all = formatTraceLines(trace, parseFormatOptions(attributes));
  const lines = attributes.has("lines") ? selectLines(all, attributes.get("lines") ?? "") : all;
  const rest = Number(attributes.get("rest") ?? lines.at(-1)?.number);
  if (!lines.some((line) => line?.number === rest))
    throw new UsageError(`rest=${rest}: expected the number of a line that the trace shows`);
  return { result, lines, rest };
}

function parseFormatOptions(attributes: MarkdownFence["attributes"]): FormatTraceOptions {
  const maxLines = attributes.get("last");
  const about = attributes.get("about");
  const show = attributes.get("show");
  return {
    ...(maxLines === undefined ? {} : { maxLines: Number(maxLines) }),
    ...(about === undefined ? {} : { about: about.split(",") }),
    ...(show === undefined ? {} : { show: show.split(",") }),
    ...(attributes.has("past") ? { pastOnly: true } : {}),
  };
}

/** Selects the lines whose event numbers are in comma-separated ranges such as "3-9,12". */
function selectLines(lines: readonly TraceLine[], text: string): ExcerptLine[] {
  const ranges = text.split(",").map((piece) => {
    const [first = "", last = first] = piece.split("-");
    const from = Number(first);
    const to = Number(last);
    if (!(from >= 1 && to >= from))
      throw new UsageError(`lines=${text}: expected ranges such as lines=3-9 or lines=3-9,12`);
    const missing = [from, to].find((end) => !lines.some(({ number }) => number === end));
    if (missing !== undefined)
      throw new UsageError(`lines=${text}: the trace has no line ${missing}. Remove lines= to see its lines`);
    return { from, to };
  });
  return takeExcerpt(lines, ({ number }) => ranges.some(({ from, to }) => from <= number && number <= to));
}

/**
 * Returns the failure that the grader reports once a step is written, for `verdict=10.2 after=3`. It is read from the
 * step's patch, which `npm run check` keeps in agreement with the grader.
 */
export function renderStepSnippet({ attributes }: MarkdownFence): string {
  const part = attributes.get("verdict") ?? "";
  const step = attributes.get("after");
  const patches = readStepPatches(projectRoot, findChapterSlug(part.slice(0, 2)), part);
  const quotation = patches.find(({ name }) => name === `step-${step}`)?.message;
  if (quotation === undefined) throw new UsageError(`after=${step}: ${part} has no patch for such a step`);
  if (Object.values<string>(quietQuotations).includes(quotation))
    throw new UsageError(`after=${step}: there is no failure to quote. ${quotation}`);
  return wrap(quotation, 0).join("\n");
}

/**
 * Grades the implementation named by `work=`, or our code after `step=`, and returns the output that `npm run grade` would print for it.
 * With `brief`, it ends after the explanation of the first failure. With `excerpt`, it has only that failure's message and trace.
 */
export async function renderVerdictSnippet(
  { attributes }: MarkdownFence,
  getGrader: () => Promise<Grader>,
): Promise<string> {
  const slug = findChapterSlug(attributes.get("verdict") ?? "");
  const part = attributes.get("part");
  const step = attributes.get("step");
  const written =
    part && step && readStepSnapshots(projectRoot, await loadRubric(projectRoot, slug), part)[Number(step)];
  const overlay = written
    ? buildStepOverlay(projectRoot, slug, "quoted-step", written.files)
    : resolveWorkAttribute(slug, attributes.get("work"));
  const grader = await getGrader();
  const parts = part === undefined ? {} : { parts: [part] };
  const options = { chapter: slug, overlay, ...parts };
  const final = await createSession(grader, options).finalize(await grader.grade(options));
  const verdict = await explainWithViewer(grader, final, overlay);
  const hintsLeft = (graded: PartVerdict) => listHints(graded.rubric, toHintedFailure(graded), []).length;
  const context = { folder: `exercises/${slug}`, isOwnSubmission: true, hintsLeft };
  const lines = [...formatChapter(verdict, context), "", formatNextStep([verdict], () => context)];
  // Rewrite paths to exercises/, where a learner who made the same mistake would see them.
  const variantFolder = new RegExp(
    `(solutions/${slug}|(grader/suites/${slug}/right|\\.workbook/variants/${slug})/[a-z0-9-]+)/`,
    "g",
  );
  const text = lines
    // In a test, the state folder is outside the checkout.
    .map((line) => line.replaceAll(displayPath(statePath(projectRoot)), folders.state))
    .map((line) => line.replace(variantFolder, `exercises/${slug}/`).trimEnd())
    .join("\n")
    .replace(/^\n+/, "");
  if (attributes.has("excerpt")) return extractFailure(text);
  return attributes.has("brief") ? text.replace(/\n+ +test {3}.*/s, "") : text;
}

/** Returns the first trace of a printed verdict, with the message in the paragraph before it. */
function extractFailure(verdict: string): string {
  const paragraphs = verdict.replace(/^ {4}/gm, "").split("\n\n");
  const trace = paragraphs.findIndex((text) => /^ *\d+ +[\d,.]+ ms /m.test(text));
  if (trace < 1) throw new UsageError("excerpt: this verdict has no trace. Use brief instead");
  return paragraphs.slice(trace - 1, trace + 1).join("\n\n");
}
