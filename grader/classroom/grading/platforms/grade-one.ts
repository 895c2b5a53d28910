/*
 * Grades the one submission in a Gradescope or PrairieLearn container. It builds a temporary class that has only the
 * submission's owners, runs `grade:class` on it, and writes the results where the platform expects them.
 *
 *     node --import tsx grade-one.ts gradescope /autograder
 *     node --import tsx grade-one.ts prairielearn /grade
 */
import { spawnSync } from "node:child_process";
import { cpSync, existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { chaptersRoot, projectRoot } from "../../../course/paths.ts";
import { readTextFile } from "../../../course/text-file.ts";
import { classFiles, readClassFolder } from "../../gradebook/class-folder.ts";
import { findExtension, type GradingPolicy, getDeadline } from "../../gradebook/policy.ts";
import { findSubmitter, isSameName, type Student } from "../../gradebook/roster.ts";
import { formatTime } from "../../reports/marks.ts";

/** A submission, and the class that consists of its owners. */
interface PlatformSubmission {
  readonly folder: string;
  readonly secretFile: string;
  readonly policy: GradingPolicy;
  readonly logins: readonly string[];
  readonly team: string | undefined;
  readonly time: string | undefined;
  /** Sentences for the student about where the platform disagrees with class.json. */
  readonly mismatches: readonly string[];
}

/** The fields that we use of https://gradescope-autograders.readthedocs.io/en/latest/submission_metadata/. */
interface GradescopeMetadata {
  readonly created_at: string;
  readonly assignment?: GradescopeDates;
  /** A user's own dates include the extensions that were granted on Gradescope. */
  readonly users: readonly {
    readonly id: number;
    readonly email: string;
    readonly assignment?: GradescopeDates;
  }[];
}

interface GradescopeDates {
  readonly due_date?: string | null;
}

const readJson = (path: string) => JSON.parse(readTextFile(path));

/**
 * Gradescope says who submitted and when. The roster only supplies the logins that seeds, extensions and overrides
 * depend on, so a student who enrolled after the autograder was built is graded too.
 */
function readGradescope(base: string): PlatformSubmission {
  const metadata: GradescopeMetadata = readJson(join(base, "submission_metadata.json"));
  const { created_at: time, users } = metadata;
  if (typeof time !== "string") throw new Error("submission_metadata.json has no created_at.");
  const { path, policy, roster } = readClassFolder(join(base, "source", "class"), chaptersRoot);
  const numbers = readTextFile(join(path, "chapters.txt")).trim().split(",");
  const hasEmail = (email: string) => (student: Student) => isSameName(student.email ?? student.login, email);
  const logins = users.map(
    ({ id, email }) => roster.students.find(hasEmail(email))?.login ?? `gradescope-${id}`,
  );
  const [submitter, ...others] = new Set(
    logins.map((login) => findSubmitter(roster, login, numbers[0] ?? "")?.name ?? login),
  );
  const rosterTeam = others.length === 0 && submitter !== logins[0] ? submitter : undefined;
  const team =
    rosterTeam ?? (logins.length > 1 ? `group-${Math.min(...users.map(({ id }) => id))}` : undefined);
  const isFor = (names: readonly string[]) => (entry: { for: string; chapter: string }) =>
    numbers.includes(entry.chapter) && names.some((name) => isSameName(name, entry.for));
  const teamNames = team === undefined ? [] : [team];
  const members = roster.students.filter(({ login }) => logins.includes(login));
  const owner = { name: team ?? "", isTeam: team !== undefined, members };
  // The temporary class has neither the sections nor the other students that an extension may name.
  const extensions = numbers.flatMap((chapter) => {
    const { due } = findExtension(policy, owner, chapter) ?? {};
    return due === undefined ? [] : [{ for: logins, chapter, due }];
  });
  return {
    folder: join(base, "submission"),
    secretFile: join(path, classFiles.secret),
    policy: {
      ...policy,
      chapters: Object.fromEntries(numbers.map((number) => [number, policy.chapters[number] ?? {}])),
      extensions,
      // A group shares one score, so an override for one member can't apply.
      overrides: (policy.overrides ?? []).filter(
        isFor(logins.length > 1 ? teamNames : [...logins, ...teamNames]),
      ),
    },
    // A submission that an instructor makes to test the autograder may have no users.
    logins: logins.length > 0 ? logins : ["instructor"],
    team,
    time,
    mismatches: numbers.flatMap((number) => compareDueDates(metadata, getDeadline(policy, owner, number))),
  };
}

/** Only the student reads an autograder's results, so it is they who have to report a missing extension. */
function compareDueDates({ assignment, users }: GradescopeMetadata, due: string | undefined): string[] {
  const [stated] = [assignment, ...users.map((user) => user.assignment)]
    .flatMap((dates) => dates?.due_date ?? [])
    .sort((a, b) => Date.parse(b) - Date.parse(a));
  if (stated === undefined || due === undefined || Date.parse(stated) - Date.parse(due) < 60_000) return [];
  return [
    `Gradescope's due date is ${formatTime(stated, due)}, but the autograder applies ${formatTime(due)}. Please tell your instructor.`,
  ];
}

/**
 * PrairieLearn applies deadlines itself, and gives the container the question's data instead of the student's name. See
 * docs/externalGrading.md in its repository. The seed of the question's variant gives each student different inputs.
 */
function readPrairieLearn(base: string): PlatformSubmission {
  const { variant_seed: seed = 0 } = readJson(join(base, "data", "data.json"));
  const { chapters, runs }: GradingPolicy = readJson(join(base, "tests", classFiles.policy));
  const undated = Object.entries(chapters).map(([number, { points, extraCredit, requiredStretch }]) => [
    number,
    { points, extraCredit, requiredStretch },
  ]);
  return {
    folder: join(base, "student"),
    secretFile: join(base, "tests", classFiles.secret),
    policy: { chapters: Object.fromEntries(undated), ...(runs && { runs }) },
    logins: [`variant-${seed}`],
    team: undefined,
    time: undefined,
    mismatches: [],
  };
}

/** Returns the results in the platform's format. Throws an error with the grader's output if there are none. */
function grade(
  platform: string,
  { folder, secretFile, policy, logins, team, time, mismatches }: PlatformSubmission,
  scratch: string,
): string {
  const [login = ""] = logins;
  const write = (path: string, text: string) => writeFileSync(join(scratch, path), text);
  cpSync(secretFile, join(scratch, "class", classFiles.secret));
  write(`class/${classFiles.policy}`, JSON.stringify(policy));
  write(
    `class/${classFiles.roster}`,
    ["login,name,team", ...logins.map((name) => `${name},${name},${team ?? ""}`)].join("\n"),
  );
  write("times.csv", `login,time\n${time === undefined ? "" : `${login},${time}`}`);
  // Without its .git folder, the upload can't pass for a checkout that is dated by its own commits.
  const filter = (path: string) => !/\/(\.git|node_modules)$/.test(path);
  cpSync(folder, join(scratch, "export", login), { recursive: true, verbatimSymlinks: true, filter });
  const flags = ["--class=class", "--times=times.csv", `--chapters=${Object.keys(policy.chapters)}`];
  const args = [join(projectRoot, "grader/cli.mjs"), "grade:class", "./export", ...flags];
  const { stdout, stderr } = spawnSync(process.execPath, args, { cwd: scratch, encoding: "utf8" });
  console.log(stdout + stderr);
  const results = join(scratch, "class", classFiles.reports, "autograders", login, `${platform}.json`);
  if (!existsSync(results)) throw new Error((stdout + stderr).trim());
  const result = readJson(results);
  if (mismatches.length > 0) result.output = [...new Set(mismatches), result.output].join("\n\n");
  return JSON.stringify(result);
}

const [platform, base] = process.argv.slice(2);
if (base === undefined || (platform !== "gradescope" && platform !== "prairielearn")) {
  console.error("Usage: grade-one.ts gradescope|prairielearn FOLDER");
  process.exit(2);
}
const scratch = mkdtempSync(join(tmpdir(), "workbook-"));
let results: string;
try {
  results = grade(
    platform,
    platform === "gradescope" ? readGradescope(base) : readPrairieLearn(base),
    scratch,
  );
} catch (error) {
  const output = `Your submission was not graded. Please tell your instructor.\n\n${(error as Error).message}`;
  results = JSON.stringify(
    platform === "gradescope"
      ? { output, output_format: "text", stdout_visibility: "hidden", tests: [] }
      : { gradable: false, format_errors: [output] },
  );
} finally {
  rmSync(scratch, { recursive: true, force: true });
}
mkdirSync(join(base, "results"), { recursive: true });
writeFileSync(join(base, "results", "results.json"), results);
