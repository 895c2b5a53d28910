import { resolve, sep } from "node:path";
import { describeAssignments } from "#classroom/marking/mark-class.ts";
import { classFiles, initClassFolder } from "#classroom/settings/class-files.ts";
import { planDeadlines } from "#classroom/settings/plan-deadlines.ts";
import { GradebookStore } from "#classroom/store/store.ts";
import { readClassFolder } from "#classroom/work/class-folder.ts";
import { formatCommand } from "#engine/course/format-command.ts";
import { chaptersRoot } from "#engine/course/paths.ts";
import { displayPath } from "#support/files.ts";
import { UsageError } from "#support/usage-error.ts";
import { parseArguments } from "../args.ts";

const nextSteps: { readonly [file: string]: string } = {
  [classFiles.policy]: 'Keep the chapters that you teach, and give each a time: "due": "2027-02-01T23:59".',
  [classFiles.roster]: "Add a line for each student, or replace it with an export from Canvas or Moodle.",
  [classFiles.secret]:
    "Keep it from students, and back it up. Every graded run is derived from it, so never use it for another term.",
};

const plannedPolicyStep =
  "It has the deadlines and components of docs/syllabus.md. Move deadlines around any holidays.";

const options = {
  weeks: {
    placeholder: "6 | 10 | 14",
    description: "take the chapters, deadlines and components from docs/syllabus.md",
  },
  start: { placeholder: "DATE", description: "with --weeks: the first day of week 1, such as 2027-01-11" },
  "time-zone": {
    placeholder: "Europe/Berlin",
    description: "the class's time zone (default: this computer's)",
  },
} as const;

/** Creates a class folder, or the files that one lacks. */
export async function command(args: string[]): Promise<number> {
  const { positionals, values } = parseArguments("class init", args, options, 1);
  const [folder] = positionals;
  if (folder === undefined)
    throw new UsageError("Specify a folder outside the repository: npm run class init ../class");
  if (`${resolve(folder)}${sep}`.startsWith(`${resolve(chaptersRoot)}${sep}`))
    throw new UsageError(
      `${folder} is inside the course's repository, where the secret ` +
        "and your students' work could get committed. Choose a folder outside it, such as ../class.",
    );
  const hasPlan = values.weeks !== undefined || values.start !== undefined;
  const deadlines = hasPlan ? await planDeadlines(chaptersRoot, values.weeks, values.start) : undefined;
  // This refuses a folder from a later release.
  new GradebookStore(folder);
  const created = initClassFolder(folder, chaptersRoot, deadlines, values["time-zone"]);
  const path = displayPath(resolve(folder)) || ".";
  if (created.length === 0)
    throw new UsageError(`${path} is already a class folder, so nothing was changed.`);
  const steps = hasPlan ? { ...nextSteps, [classFiles.policy]: plannedPolicyStep } : nextSteps;
  for (const file of created) console.log(`Created ${path}/${file}\n  ${steps[file]}`);
  if (!created.includes(classFiles.secret))
    console.log(
      `Kept ${path}/${classFiles.secret}\n  If it comes from another term, delete it and run this command again.`,
    );
  if (created.includes(classFiles.policy)) await describeClass(folder, values["time-zone"] === undefined);
  const chapters = deadlines?.chapters ?? {};
  const firstWeek = Object.keys(chapters).filter((key) => chapters[key]?.due === chapters["01"]?.due);
  const grade = formatCommand("class grade", [
    "EXPORT",
    `--class=${path}`,
    `--chapters=${firstWeek.join(",") || "01"}`,
  ]);
  console.log(`\nAfter the first deadline, download the submissions and run:\n  ${grade}`);
  return 0;
}

/** Prints the time zone, and the columns that the platform needs. */
async function describeClass(path: string, isGuessed: boolean): Promise<void> {
  const folder = readClassFolder(path, chaptersRoot, { allowsEmptyRoster: true });
  const origin = isGuessed
    ? `, which is this computer's. If your class has another, change "timeZone" in ${classFiles.policy}`
    : "";
  console.log(`\nDeadlines are in the time zone ${folder.policy.timeZone}${origin}.`);
  const assignments = (await describeAssignments(folder, new Date())).filter(({ due }) => due !== undefined);
  if (assignments.length === 0)
    return console.log(
      'On your platform, create one assignment for each deadline. Name it like its chapter, as in "05 Partitioning and sharding", ' +
        'or as in "Chapters 01, 02 and 03". Its maximum is the sum of their points.',
    );
  console.log(
    "On your platform, create these assignments, with these exact names:\n\n  Due               Points  Name",
  );
  for (const { due = "", maxPoints, title } of assignments)
    console.log(`  ${due.slice(0, 16).replace("T", " ")}  ${String(maxPoints).padStart(6)}  ${title}`);
}
