import { UsageError } from "#support/usage-error.ts";
import { readTable } from "../tables/read-table.ts";
import { type GradingPolicy, listScoreColumns } from "./policy.ts";
import { isSameName, type Roster } from "./roster.ts";

/** The scores that were given by hand, by the roster's login and then by column. An empty cell has no entry. */
export type EnteredScores = ReadonlyMap<string, ReadonlyMap<string, number>>;

/**
 * Parses scores.csv. Scores that can't be matched to a student and a column are an error, so that no score is lost.
 *
 * @param path The path to show in error messages.
 * @throws UsageError that names the line of the first problem.
 */
export function parseScores(
  text: string,
  path: string,
  policy: GradingPolicy,
  roster: Roster,
): EnteredScores {
  const invalid = (line: number, problem: string) => new UsageError(`${path}:${line} ${problem}.`);
  const columns = listScoreColumns(policy);
  const names = columns.map(({ name }) => name);
  const format = {
    required: ["login"],
    optional: names,
    synonyms: { username: "login" },
    needsEveryCell: true,
  };
  const advice = `According to class.json, the columns are ${["login", ...names].join(", ")}.`;
  const table = readTable(text, path, [format], advice);
  const absent = columns.filter(({ name }) => !table.columns.includes(name));
  const misnamed = table.skipped.find(
    ({ values }) =>
      values.length > 0 &&
      absent.some(({ maxPoints }) => values.every((cell) => parseScore(cell) <= maxPoints)),
  );
  if (misnamed)
    throw new UsageError(
      `${path} has scores in an unknown column "${misnamed.name}". Rename or remove it. ${advice}`,
    );
  const scores = new Map<string, Map<string, number>>();
  for (const { line, cells } of table.rows) {
    const { login = "" } = cells;
    const student = [...roster.students, ...roster.dropped].find((other) => isSameName(other.login, login));
    if (!student && /^(total|sum|average|mean|median)$/i.test(login)) continue;
    if (!student)
      throw invalid(line, `has the login "${login}", which isn't in roster.csv. Correct one of the files`);
    if (scores.has(student.login)) throw invalid(line, `is the second line for ${login}. Merge the two`);
    const own = new Map<string, number>();
    for (const { name, maxPoints } of columns) {
      const cell = cells[name];
      if (!cell) continue;
      const points = parseScore(cell);
      if (!(points <= maxPoints))
        throw invalid(
          line,
          `has "${cell}" for ${name}. Write a number from 0 to ${maxPoints}, leave it empty for now, ` +
            'or list the student under "excused" in class.json',
        );
      own.set(name, points);
    }
    scores.set(student.login, own);
  }
  return scores;
}

/** Returns NaN unless the cell is a number with a decimal point or comma. */
function parseScore(cell: string): number {
  return /^\d*[.,]?\d+$/.test(cell) ? Number(cell.replace(",", ".")) : Number.NaN;
}
