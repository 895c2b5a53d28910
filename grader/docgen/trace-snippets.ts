import { parseReplay, run } from "#lib/nemesis";
import { type FormatTraceOptions, formatTraceLines, Trace, type TraceLine } from "#lib/trace";
import { UsageError } from "../course/chapters.ts";
import { explainFailures } from "../replay/explain-failures.ts";
import { formatTraceText } from "../replay/trace-text.ts";
import { formatChapter, formatNextStep } from "../report/terminal.ts";
import type { Grader } from "../runner/grader.ts";
import {
  findChapterSlug,
  loadInProcess,
  loadScenarios,
  resolveWorkAttribute,
} from "../runner/load-in-process.ts";
import type { MarkdownFence } from "./markdown.ts";

/**
 * The text of one run, made now. `trace=05/move seed=41`, or a replay string alone; `work=` says whose, `most=`, `about=` and
 * `past` say how much of it, `lines=3-9` which of its numbered lines, and `show=value,term` which fields.
 */
export async function renderTraceSnippet({ attributes: words }: MarkdownFence): Promise<string> {
  const named = words.get("trace") ?? "";
  const seed = words.get("seed");
  const { scenario: name, ...replay } = parseReplay(seed === undefined ? named : `${named}:${seed}`);
  const slug = findChapterSlug(name.slice(0, 2));
  const scenarios = Object.values(await loadScenarios(slug));
  const scenario = scenarios.find((candidate) => candidate.name === name);
  if (!scenario) {
    throw new UsageError(
      `there is no scenario ${name}: there are ${scenarios.map((it) => it.name).join(", ")}`,
    );
  }
  const work = await loadInProcess(resolveWorkAttribute(slug, words.get("work")));
  const trace = new Trace();
  const { injectedFaults: deviations } = replay;
  run(scenario, work, {
    seed: replay.seed,
    recorder: trace,
    ...(deviations ? { injectedFaults: deviations } : {}),
  });
  const told = formatTraceLines(trace, tellOptions(words));
  return formatTraceText(words.has("lines") ? linesFrom(told, words.get("lines") ?? "") : told).join("\n");
}

function tellOptions(words: MarkdownFence["attributes"]): FormatTraceOptions {
  const [most, about, show] = [words.get("most"), words.get("about"), words.get("show")];
  return {
    ...(most === undefined ? {} : { maxLines: Number(most) }),
    ...(about === undefined ? {} : { about: about.split(",") }),
    ...(show === undefined ? {} : { show: show.split(",") }),
    ...(words.has("past") ? { pastOnly: true } : {}),
  };
}

/** The lines with the numbers from 3 to 9, for "3-9". */
function linesFrom(told: readonly TraceLine[], range: string): TraceLine[] {
  const wanted = range.split(",").flatMap((piece) => {
    const [first = "", last = first] = piece.split("-");
    const [from, to] = [Number(first), Number(last)];
    if (!(from >= 1 && to >= from)) throw new UsageError(`lines=${range}: write lines=3-9 or lines=3-9,12`);
    return Array.from({ length: to - from + 1 }, (_, i) => from + i);
  });
  const numbered = new Map(told.map((line) => [line.number, line]));
  return wanted.map((number) => {
    const line = numbered.get(number);
    if (line === undefined) throw new UsageError(`lines=${range}: the run is told in ${told.length} lines`);
    return line;
  });
}

/** What a learner with this work is told about one part, as `npm run grade 05.2` prints it. */
export async function renderVerdictSnippet(
  { attributes: words }: MarkdownFence,
  open: () => Promise<Grader>,
): Promise<string> {
  const slug = findChapterSlug(words.get("verdict") ?? "");
  const part = words.get("part");
  const layers = resolveWorkAttribute(slug, words.get("work"));
  const grader = await open();
  const parts = part === undefined ? {} : { parts: [part] };
  const verdict = await explainFailures(
    grader,
    await grader.grade({ chapter: slug, overlay: layers, ...parts }),
    layers,
  );
  const around = { folder: `exercises/${slug}`, isOwnSubmission: true, hintsLeft: () => 3 };
  const lines = [...formatChapter(verdict, around), "", formatNextStep([verdict], () => around)];
  // A learner who made this mistake would have made it in exercises/.
  const folders = new RegExp(
    `(solutions/${slug}|(grader/suites/${slug}/right|\\.workbook/variants/${slug})/[a-z0-9-]+)/`,
    "g",
  );
  return lines
    .map((line) => line.replace(folders, `exercises/${slug}/`).trimEnd())
    .join("\n")
    .replace(/^\n+/, "");
}
