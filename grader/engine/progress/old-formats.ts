/* Converts the progress of release 2.0, which had one format for its files, one for a browser and one for an archive. */
import {
  formatRegradeNotice,
  listPartsToRegrade,
  omitRenumbered,
  partNumbering,
  renumberPart,
  renumberSkips,
} from "../course/releases/renumbering.ts";
import { parseJsonOrNull, parseProgress } from "./record.ts";

type Fields = { [key: string]: unknown };
const toFields = (value: unknown): Fields => (typeof value === "object" ? { ...value } : {});
const listEntries = (value: unknown) => Object.entries(toFields(value));

/** Converts the progress in an archive. The notes name the parts of release 1.3 whose scores had to be dropped. */
export function convertOldProgress(
  archived: unknown,
): ReturnType<typeof parseProgress> & { notes: string[] } {
  const old = toFields(archived);
  const tables: { [name: string]: Fields } = {
    quiz: toFields(old.quiz),
    general: { ...toFields(old.path), skips: old.skips ?? [] },
  };
  const add = (table: string, key: string, entry: unknown) => {
    tables[table] ??= Object.create(null) as Fields;
    tables[table][key] = entry;
  };
  const extend = (table: string, key: string, fields: Fields) =>
    add(table, key, { ...toFields(tables[table]?.[key]), ...fields });
  for (const [, score] of listEntries(old.scores)) {
    const { part, status, points, passedSteps, hasOldSteps, movedTo, revealed, code, lead, grading } =
      toFields(score);
    if (typeof part !== "string") continue;
    // Only full marks and an untouched part's zero are the same under both rules for points.
    const mark = status === "passed" || status === "not-started" ? { points } : { needsRegrade: true };
    if (status)
      add("results", part, {
        status,
        ...mark,
        ...(!hasOldSteps && { passedSteps }),
        code,
        lead,
        timeMs: grading,
      });
    if (revealed) add("hints", part, revealed);
    add("places", part, { passedSteps, movedTo });
  }
  for (const [slug, entry] of listEntries(old.reading)) {
    const { read, of } = toFields(entry);
    for (const [, section] of listEntries(read))
      if (typeof section === "string") add("reading", `${slug}/${section}`, of);
  }
  for (const [key, text] of listEntries(old.browser)) {
    const [, kind, id = "", isBackup] = /^([\w-]+)\/(.*?)(\/before-reset)?$/.exec(key) ?? [];
    const value = parseJsonOrNull(text as string);
    if (kind === "hints") add("hints", id, value);
    if (kind === "puzzle") extend("puzzles", id, toFields(value));
    if (kind === "puzzle-attack") extend("puzzles", id, { attack: text });
    if (kind === "puzzle-code") extend("repairs", id, isBackup ? { beforeReset: text } : { text });
    if (kind === "predictions")
      for (const [question, answer] of listEntries(value)) add("predictions", `${id}/${question}`, answer);
  }
  const { progress, isDamaged } = parseProgress(tables);
  if (old.partNumbering === partNumbering) return { progress, isDamaged, notes: [] };

  const { results, places, hints, general } = progress;
  const dropped = listPartsToRegrade(
    Object.keys(results).filter((part) => results[part]?.status !== "not-started"),
  );
  progress.results = omitRenumbered(results);
  progress.places = omitRenumbered(places);
  progress.hints = omitRenumbered(hints);
  general.skips = renumberSkips(general.skips ?? []);
  general.latest = renumberPart(general.latest);
  return { progress, isDamaged, notes: dropped.length > 0 ? [formatRegradeNotice(dropped)] : [] };
}

/** Converts the files in .workbook, given a function that reads one if it exists. */
export function convertOldFiles(readFile: (name: string) => string | undefined) {
  const read = (name: string) => parseJsonOrNull(readFile(name));
  return convertOldProgress({
    scores: listEntries(read("hints.json")).map(([part, saved]) => ({ ...toFields(saved), part })),
    skips: read("skipped-steps.json"),
    path: read("path.json"),
    quiz: read("quiz-progress.json"),
    reading: read("reading-progress.json"),
    partNumbering: readFile(`part-numbering-${partNumbering}`) === undefined ? 1 : partNumbering,
  });
}

/** Converts the entries of localStorage, given the course's parts with their full marks. */
export function convertOldStorage(
  browser: { readonly [key: string]: string | undefined },
  parts: readonly { readonly part: string; readonly points: number }[],
) {
  const read = (key: string) => parseJsonOrNull(browser[key]);
  const [earned, bases, steps] = ["page", "code", "steps"].map((name) => toFields(read(`points/${name}`)));
  const scores = parts.flatMap(({ part, points: maxPoints }) => {
    const points = Number(earned?.[part] ?? 0);
    const passedSteps = steps?.[part];
    const {
      isStarted = points > 0,
      isPassed = true,
      code,
      passedSteps: confirmed = passedSteps,
    } = toFields(bases?.[part]);
    const status = isPassed && points >= maxPoints ? "passed" : "failed";
    return isStarted
      ? { part, status, points, code, passedSteps, hasOldSteps: confirmed !== passedSteps }
      : [];
  });
  const rest = {
    skips: read("points/skips"),
    path: read("points/path"),
    quiz: read("quiz-progress"),
    reading: read("reading"),
  };
  return convertOldProgress({ scores, ...rest, browser, partNumbering });
}
