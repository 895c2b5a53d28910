/* Converts the progress of release 2.0, which had one format for its files, one for a browser and one for an archive. */
import { parseJsonOrNull, parseProgress } from "./record.ts";

type Fields = { [key: string]: unknown };
const toFields = (value: unknown): Fields => (typeof value === "object" ? { ...value } : {});
const listEntries = (value: unknown) => Object.entries(toFields(value));

/** Returns a function that parses a file or a key, and the names of those that turned out not to hold a JSON object. */
function createReader(readText: (name: string) => string | undefined) {
  const unreadable: string[] = [];
  const read = (name: string) => {
    const text = readText(name);
    const value = parseJsonOrNull(text);
    if (text !== undefined && (value === null || typeof value !== "object")) unreadable.push(name);
    return value;
  };
  return { read, unreadable };
}

/** Converts the progress in an archive. */
export function convertOldProgress(archived: unknown): ReturnType<typeof parseProgress> {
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
  const browser = toFields(old.browser);
  const { read, unreadable } = createReader((key) => browser[key] as string);
  for (const [key, text] of Object.entries(browser)) {
    const [, kind, id = "", isBackup] = /^([\w-]+)\/(.*?)(\/before-reset)?$/.exec(key) ?? [];
    if (kind === "hints") add("hints", id, read(key));
    if (kind === "puzzle") extend("puzzles", id, toFields(read(key)));
    if (kind === "puzzle-attack") extend("puzzles", id, { attack: text });
    if (kind === "puzzle-code") extend("repairs", id, isBackup ? { beforeReset: text } : { text });
    if (kind === "predictions")
      for (const [question, answer] of listEntries(read(key)))
        add("predictions", `${id}/${question}`, answer);
  }
  const { progress, isDamaged } = parseProgress(tables);
  return { progress, isDamaged: isDamaged || unreadable.length > 0 };
}

/** Converts the files in .workbook, given a function that reads one if it exists. */
export function convertOldFiles(readFile: (name: string) => string | undefined) {
  const { read, unreadable } = createReader(readFile);
  const converted = convertOldProgress({
    scores: listEntries(read("hints.json")).map(([part, saved]) => ({ ...toFields(saved), part })),
    skips: read("skipped-steps.json"),
    path: read("path.json"),
    quiz: read("quiz-progress.json"),
    reading: read("reading-progress.json"),
  });
  return { ...converted, isDamaged: converted.isDamaged || unreadable.length > 0, unreadable };
}

/** Converts the entries of localStorage, given the course's parts with their full marks. */
export function convertOldStorage(
  browser: { readonly [key: string]: string | undefined },
  parts: readonly { readonly part: string; readonly points: number }[],
) {
  const { read, unreadable } = createReader((key) => browser[key]);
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
  const converted = convertOldProgress({ scores, ...rest, browser });
  return { ...converted, isDamaged: converted.isDamaged || unreadable.length > 0 };
}
