import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { findTarget } from "#engine/compiler/targets.ts";
import { listChapters, loadRubric } from "#engine/course/chapters.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { shortCourseParts } from "#engine/course/short-course.ts";
import { sum } from "#engine/runner/score.ts";
import { createTestFolder } from "#support/test-folder.ts";
import { loadExamChapters } from "../exams/build-exam.ts";
import { listPools } from "../exams/question-pool.ts";
import { assertPointsPossible } from "../gradebook/check-settings.ts";
import { renderReadme } from "../handout/readme.ts";
import { selectWork } from "../handout/select-work.ts";
import { describeAssignments } from "../marking/mark-class.ts";
import { readClassFolder } from "../work/class-folder.ts";
import { initClassFolder } from "./class-files.ts";
import { getChapterSlug } from "./columns.ts";
import { planDeadlines } from "./plan-deadlines.ts";

test("a new class gets the syllabus's deadlines in local time, across a change to daylight saving time", async () => {
  const folder = createTestFolder();
  vi.stubEnv("TZ", "America/St_Johns");
  onTestFinished(() => {
    vi.unstubAllEnvs();
  });
  const deadlines = await planDeadlines(projectRoot, "10", "2027-01-11");
  writeFileSync(join(folder, "roster.csv"), "login,name\nada,Ada Lovelace\n");
  initClassFolder(folder, projectRoot, deadlines);
  expect(readClassFolder(folder, projectRoot).policy.chapters).toMatchObject({
    "01": { due: "2027-01-17T23:59:00-03:30" },
    "08": { parts: ["08.1", "08.2"] },
    "12a": { due: "2027-02-14T23:59:00-03:30", parts: ["12.1", "12.2"] },
    "12b": { due: "2027-02-21T23:59:00-03:30", parts: ["12.3", "12.4", "12.5"] },
    "19b": { due: "2027-03-21T23:59:00-02:30" },
  });
  expect(() => initClassFolder(folder, projectRoot, deadlines)).toThrow("no deadlines were filled in");
});

test("a class's handout has the chapters that it only reads, and a class without readings keeps its own", async () => {
  const folder = createTestFolder();
  initClassFolder(folder, projectRoot, await planDeadlines(projectRoot, "10", "2027-01-11"), "UTC");
  const select = (chapters?: string) => selectWork(projectRoot, { class: folder, chapters });
  expect((await select()).chapters).toEqual(expect.arrayContaining(listChapters(projectRoot).slice(0, 20)));
  expect(await select("07,11")).toMatchObject({
    assignment: [
      ["07.1", "07.2"],
      ["11.1", "11.2"],
    ],
  });

  const writePolicy = (more: object) =>
    writeFileSync(
      join(folder, "class.json"),
      JSON.stringify({ chapters: { "08": { parts: ["08.1"] } }, ...more }),
    );
  writePolicy({});
  expect(await select()).toMatchObject({ chapters: ["08-clocks"], assignment: [["08.1"]], readings: [] });
  writePolicy({ readings: ["07"] });
  expect(await select()).toMatchObject({
    chapters: ["07-cap", "08-clocks"],
    assignment: [["08.1"]],
    readings: ["07"],
  });
  writePolicy({ readings: ["7"] });
  await expect(select()).rejects.toThrow('readings has an unknown chapter "7"');
});

test.each([10, 14])(
  "a class of %i weeks has the syllabus's weights and points, and its handout's totals",
  async (weeks) => {
    const path = createTestFolder();
    initClassFolder(path, projectRoot, await planDeadlines(projectRoot, `${weeks}`, "2027-01-11"), "UTC");
    const folder = readClassFolder(path, projectRoot, { allowsEmptyRoster: true });
    const { programming, written, interview, midterm, final } = folder.policy.components ?? {};
    const syllabus = readFileSync(join(projectRoot, "docs/syllabus.md"), "utf8");
    expect(syllabus).toContain(`| Programming | ${programming?.weight}% |`);
    expect(syllabus).toContain(`| Written problems | ${written?.weight}% |`);
    expect(syllabus).toContain(`| Interviews | ${interview?.weight}% |`);
    expect(syllabus).toContain(`| Midterm | ${midterm?.weight}% | ${midterm?.points} points`);
    expect(syllabus).toContain(`| Final | ${final?.weight}% | ${final?.points} points`);
    expect(written).toMatchObject({ count: weeks, dropLowest: 1 });

    const { assignment, deadlines = [] } = await selectWork(projectRoot, { class: path });
    const assigned = assignment?.flat();
    expect(deadlines).toHaveLength(weeks);
    const exported = await describeAssignments(folder, new Date());
    expect(exported).toHaveLength(weeks);
    for (const { columns: covered, maxPoints } of exported)
      expect(syllabus).toContain(`(${covered.at(-1)?.maxPoints} points) | ${maxPoints} |`);
    expect(deadlines.flatMap(({ parts }) => parts)).toEqual(assigned);
    for (const slug of folder.chapters) {
      const parts = (await loadRubric(projectRoot, slug)).parts.filter(({ part }) =>
        assigned?.includes(part),
      );
      const columns = exported
        .flatMap(({ columns }) => columns)
        .filter((column) => getChapterSlug(column.slug) === slug);
      expect(sum(columns.map(({ maxPoints }) => maxPoints)), slug).toBe(
        sum(parts.map(({ points }) => points)),
      );
    }
  },
);

test("a handout's README lists every part that counts, and when it is due", async () => {
  const path = createTestFolder();
  initClassFolder(path, projectRoot, await planDeadlines(projectRoot, "10", "2027-01-11"), "UTC");
  const work = await selectWork(projectRoot, { class: path });
  const readme = await renderReadme(projectRoot, { ...work, suites: "sealed" });
  const listed = readme
    .match(/^- In chapter .*/gm)
    ?.join()
    .match(/\d\d\.\d+/g);
  expect(listed).toEqual(work.assignment?.flat());
  expect(listed).toContain("14.7");
  expect(readme).toContain("| Feb 14, 2027, 23:59 UTC+00:00 | 11.1–11.2, 12.1–12.2 | `npm run pack 11 12` |");
  expect(readme).toContain("| Feb 21, 2027, 23:59 UTC+00:00 | 12.3–12.5 | `npm run pack 12` |");
});

test("a new fourteen-week class does 04.7 instead of the parts that repeat others, and an older one keeps its own", async () => {
  const work = await planDeadlines(projectRoot, "14", "2027-01-11");
  const check = async (chapters: typeof work.chapters, expected: string[][], points: number[]) => {
    const path = createTestFolder();
    initClassFolder(path, projectRoot, { ...work, chapters }, "UTC");
    const folder = readClassFolder(path, projectRoot, { allowsEmptyRoster: true });
    await assertPointsPossible(folder);
    expect((await selectWork(projectRoot, { class: path, chapters: "04,07" })).assignment).toEqual(expected);
    const targets = ["04", "07"].map((number) => findTarget(projectRoot, number));
    const examined = await loadExamChapters(projectRoot, targets, folder.policy);
    expect(examined.map(({ parts }) => parts.map(({ part }) => part))).toEqual(expected);
    const columns = (await describeAssignments(folder, new Date())).flatMap(
      (assignment) => assignment.columns,
    );
    for (const [i, { slug }] of targets.entries())
      expect(columns.find((column) => column.slug === slug)?.maxPoints).toBe(points[i]);
  };
  const quorums = ["04.1", "04.2", "04.3", "04.4"];
  const cap = ["07.1", "07.2", "07.3", "07.4", "07.5", "07.6"];
  await check(
    work.chapters,
    [
      [...quorums, "04.7"],
      ["07.1", "07.2", "07.5"],
    ],
    [115, 32],
  );
  await check({ "04": { parts: quorums }, "07": { parts: cap } }, [quorums, cap], [100, 100]);
  await check({ "04": {}, "07": {} }, [quorums, cap], [100, 100]);
});

test("the module is the short course, with six deadlines, and an exam on nothing else", async () => {
  const path = createTestFolder();
  initClassFolder(path, projectRoot, await planDeadlines(projectRoot, "6", "2027-01-11"), "UTC");
  const work = await selectWork(projectRoot, { class: path });
  expect(work).toMatchObject({ assignment: shortCourseParts, shortCourse: true });
  expect(work.deadlines).toHaveLength(6);
  const { policy } = readClassFolder(path, projectRoot, { allowsEmptyRoster: true });
  const examined = await loadExamChapters(projectRoot, [findTarget(projectRoot, "04")], policy);
  const pools = examined.flatMap(listPools).map(({ name }) => name);
  expect(pools).toContain("04.2/phases");
  // Both of these ask about read repair.
  expect(pools).not.toContain("04.2/coordinator");
  expect(pools).not.toContain("04.3/inversion");
});

test("the fourteen-week course requires a design challenge", async () => {
  const { chapters } = await planDeadlines(projectRoot, "14", "2027-01-11");
  expect(chapters["19b"]).toMatchObject({ requiredStretch: "19.7" });
});

test.each([
  ["12", "2027-01-11", '--weeks: expected 6, 10 or 14, got "12"'],
  [undefined, "2027-01-11", "--weeks: expected"],
  ["10", undefined, "--start: expected"],
  ["10", "2027-02-30", "--start: expected"],
  ["10", "1/11/2027", "--start: expected"],
])("--weeks=%s --start=%s is rejected", async (weeks, start, message) => {
  await expect(planDeadlines(projectRoot, weeks, start)).rejects.toThrow(message);
});
