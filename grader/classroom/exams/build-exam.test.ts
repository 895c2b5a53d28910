import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { QuestionTemplate } from "#engine/course/question.ts";
import { partNumbering } from "#engine/course/releases/part-numbering.ts";
import { draftQuestion } from "#quiz/generate.ts";
import type { ShortAnswerTemplate } from "#quiz/short-answer.ts";
import { writeFileAtomic } from "#support/files.ts";
import { createTestFolder } from "#support/test-folder.ts";
import { buildExam, type Exam, type ExamRequest } from "./build-exam.ts";
import { describeCoverage } from "./coverage.ts";
import { countRepeats, readExamHistory, writeExam } from "./exam-folder.ts";
import { parseOwnQuestions } from "./own-questions.ts";
import { renderAnswerSheet, renderKey, renderPaper } from "./pages.tsx";
import { type ExamChapter, isMultipleChoice, isShortAnswer, sumPoints } from "./question-pool.ts";

const seeds: number[] = [];
const solution = {};
const alternative = {};
const wrongAnswer = {};

/**
 * Creates a template with `size` cases. One case in ten depends on timing, another on the implementation, a third is
 * so easy that the wrong answer gets it right, and a fourth has too few choices.
 */
function createTemplate(name: string, size: number): QuestionTemplate<object> {
  return {
    name,
    make(impl, { seed, random, future }) {
      seeds.push(seed);
      const number = random.int(size) + 1;
      const isOff =
        (number % 10 === 0 && future === 2) ||
        (number % 10 === 9 && impl === alternative) ||
        (number % 10 !== 8 && impl === wrongAnswer);
      return {
        setting: `n1 runs <${name.slice(5)}>.`,
        run: [],
        question: `What follows ${number}?`,
        answer: `entry ${number + (isOff ? 2_000 : 1_000)}`,
        distractors: ["nothing", "a gap", "a hole"].slice(number % 10 === 7 ? 2 : 0),
        next: [],
        explanation: "Entries are consecutive.",
      };
    },
  };
}

/** Creates a chapter whose parts take these numbers of minutes. One more part has a template, but isn't assigned. */
function createChapter(slug: string, size: number, minutes = [60, 60]): ExamChapter {
  const getPart = (i: number) => `${slug.slice(0, 2)}.${i + 1}`;
  const templates = [...minutes, 0].map((_, i) =>
    createTemplate(`${getPart(i)}/${"re".repeat(i)}${slug.slice(3)}`, size),
  );
  const bank = templates.flatMap(({ name }) => [1, 2, 3, 4].map((seed) => ({ id: `${name}:${seed}` })));
  const implementations = {
    loadSolution: async () => solution,
    loadFor: async () => ({ reference: solution, right: [alternative], wrong: [wrongAnswer] }),
  };
  const parts = minutes.map((each, i) => ({ part: getPart(i), minutes: each }));
  return { slug, templates, shortAnswers: [], parts, bank, implementations };
}

function createShortAnswer(name: string, points: number): ShortAnswerTemplate {
  const marks = Array<string>(points).fill("A witness.");
  return {
    name,
    points,
    make: ({ shared, random }) => ({
      setting: `Flaw ${shared.int(1_000)} in term ${random.int(1_000)}.`,
      tasks: [{ ask: "Break it.", answer: ["It crashes."], marks }],
      mistakes: "A longer timeout.",
    }),
  };
}

/** Creates a chapter with one part, which also has short answers that are worth these numbers of points. */
function createWrittenChapter(slug: string, minutes: number, points: readonly number[]): ExamChapter {
  const shortAnswers = points.map((each, i) => createShortAnswer(`${slug.slice(0, 2)}.1/argue-${i}`, each));
  return { ...createChapter(slug, 200, [minutes]), shortAnswers };
}

const large = createChapter("90-log", 200);
const small = createChapter("91-vote", 8);
const request: ExamRequest = {
  secret: "5f1d0c9a7be24e3688a1c47d90b3e6f2",
  name: "midterm",
  chapters: [large, createChapter("92-read", 200)],
  points: 16,
  versionCount: 2,
  history: { fingerprints: [], templates: [] },
};
const listChoices = ({ versions }: Exam) => versions.map((questions) => questions.filter(isMultipleChoice));
const listCases = (exam: Exam) =>
  listChoices(exam).flatMap((paper) => paper.map(({ setting, question }) => `${setting} ${question}`));

test("the secret and the name determine the exam", async () => {
  const exam = await buildExam(request);
  expect(await buildExam(request)).toEqual(exam);
  for (const change of [{ name: "final" }, { secret: `0${request.secret}` }])
    expect(listCases(await buildExam({ ...request, ...change }))).not.toEqual(listCases(exam));
});

test("versions have the same structure, spread evenly over equal parts, with balanced answers", async () => {
  const versions = listChoices(await buildExam(request));
  const [a, b] = versions.map((questions) =>
    questions.map(({ setting, choices }) => [setting, choices.length]),
  );
  expect(b?.toSorted()).toEqual(a?.toSorted());
  for (const questions of versions) {
    expect(questions.map(({ part }) => part).sort()).toEqual(
      ["90.1", "90.2", "92.1", "92.2"].flatMap((part) => Array(4).fill(part)),
    );
    for (const { question, choices, answer } of questions)
      expect(choices[answer]).toBe(`entry ${Number(/\d+/.exec(question)) + 1_000}`);
    const counts = [0, 1, 2, 3].map((i) => questions.filter(({ answer }) => answer === i).length);
    expect(counts).toEqual([4, 4, 4, 4]);
  }
});

test.each([2, 3, 6])(
  "neighbors among %i versions share neither a letter nor a chapter at any number",
  async (versionCount) => {
    const chapters = [90, 91, 92, 93, 94, 95].map((number) =>
      createChapter(`${number}-log${number}`, 200, [60]),
    );
    const versions = listChoices(await buildExam({ ...request, chapters, points: 6, versionCount }));
    for (const [version, questions] of versions.entries())
      for (const [i, { answer, part, choices }] of questions.entries()) {
        const earlier = versions.slice(0, version).map((other) => other[i]);
        expect(earlier.map((other) => other?.part)).not.toContain(part);
        expect(earlier.slice(1 - choices.length).map((other) => other?.answer)).not.toContain(answer);
      }
  },
);

test("outcomes come before hours, the key names them, and one without a question is reported", async () => {
  const chapters = [
    createChapter("07-cap", 200, [10]),
    { ...createChapter("08-clocks", 200), templates: [] },
    createChapter("12-raft", 200, [600, 600]),
  ];
  const describe = (exam: Exam) => describeCoverage(exam, chapters, request.history).join("\n");
  const exam = await buildExam({ ...request, chapters, points: 2 });
  expect(describe(exam)).toContain("Outcomes examined: CAP (1), Raft (1).");
  expect(describe(exam)).toMatch(/can't be examined.*: Clocks\./);
  expect(renderKey(exam, "CS 1")).toContain("Outcome: CAP.");
  expect(describe(await buildExam({ ...request, chapters, points: 1 }))).toMatch(/not examined.*: CAP\./);
});

test("points follow the hours, even for a chapter whose questions an earlier exam has used up", async () => {
  const chapters = [
    createWrittenChapter("90-log", 540, [3, 3, 3]),
    createWrittenChapter("92-read", 180, [3, 3]),
  ];
  const used = [...(chapters[0]?.templates ?? []), ...(chapters[0]?.shortAnswers ?? [])].map(
    ({ name }) => name,
  );
  for (const templates of [[], used]) {
    const history = { fingerprints: [], templates };
    const lines = describeCoverage(
      await buildExam({ ...request, chapters, points: 12, history }),
      chapters,
      history,
    );
    expect(lines.slice(1, 3)).toEqual(["  90-log     75%     75%  90.1", "  92-read    25%     25%  92.1"]);
    expect(lines.join().includes("an earlier exam's questions")).toBe(templates === used);
  }
});

test("a third of the points go to short answers even if every chapter is light, or else the command says so", async () => {
  const chapters = [90, 91, 92, 93, 94, 95].map((number) =>
    createWrittenChapter(`${number}-log${number}`, 60, [2]),
  );
  const [paper = []] = (await buildExam({ ...request, chapters, points: 6 })).versions;
  expect(paper.map((question) => sumPoints([question]))).toEqual([1, 1, 1, 1, 2]);
  expect(describeCoverage(await buildExam(request), request.chapters, request.history)).toContain(
    "Short answers are worth 0 points, which is less than a third.",
  );
});

test("the versions of a short answer share their flaw but not their numbers, and only the key has the answer", async () => {
  const written = { ...request, chapters: [createWrittenChapter("90-log", 60, [3, 3])], points: 4 };
  const exam = await buildExam(written);
  const [a = [], b = []] = exam.versions.map(
    (paper) => paper.find(isShortAnswer)?.setting.match(/\d+/g) ?? [],
  );
  expect(a[0]).toBe(b[0]);
  expect(a[1]).not.toBe(b[1]);
  expect(renderPaper(exam, 0, "CS 1")).toContain("[3 points]");
  expect(renderAnswerSheet(exam, "CS 1").match(/<tr>/g)).toHaveLength(1);
  for (const giveaway of ["It crashes.", "A witness.", "A longer timeout."]) {
    expect(renderKey(exam, "CS 1")).toContain(giveaway);
    expect(renderPaper(exam, 0, "CS 1")).not.toContain(giveaway);
  }

  const [redrawn = []] = (await buildExam({ ...written, redrawn: [2] })).versions;
  expect(sumPoints(redrawn)).toBe(4);
  expect(redrawn[1]?.template).not.toBe(exam.versions[0]?.[1]?.template);
  const own = parseOwn(`## 90.1 replaces 2\n${ownQuestion}`);
  await expect(buildExam({ ...written, own })).rejects.toThrow("Question 2 is a short answer");
});

test("a redraw goes by the printed numbers, and never returns to a template", async () => {
  const written = { ...request, chapters: [createWrittenChapter("90-log", 60, [3, 3, 3, 3])], points: 7 };
  const listTemplates = async (changes: Partial<ExamRequest>) =>
    ((await buildExam({ ...written, ...changes })).versions[0] ?? []).map(({ template }) => template);
  const own = parseOwn(`## 90.1\n${ownQuestion}`);
  const original = await listTemplates({ own });
  const once = await listTemplates({ own, redrawn: [3] });
  const twice = await listTemplates({ own, redrawn: [3, 3] });
  for (const templates of [once, twice]) expect(templates.toSpliced(2, 1)).toEqual(original.toSpliced(2, 1));
  expect(new Set([original[2], once[2], twice[2]]).size).toBe(3);
  await expect(listTemplates({ own, redrawn: [3, 3, 3] })).rejects.toThrow("no other 3-point short answer");
  await expect(listTemplates({ own, redrawn: [2] })).rejects.toThrow("Question 2 is one that you added");
});

test("short answers add up to the points whenever some of them can", async () => {
  const chapters = [{ ...createWrittenChapter("90-log", 60, [4, 3, 3, 2, 2]), templates: [] }];
  for (const name of "abcdefgh")
    for (const points of [4, 8, 11, 12]) {
      const [paper = []] = (await buildExam({ ...request, name, chapters, points })).versions;
      expect(sumPoints(paper)).toBe(points);
    }
});

test("an outcome's lead template comes first only until an earlier exam has used it", async () => {
  const shortAnswers = ["12.2/completeness", "12.1/election"].map((name) => createShortAnswer(name, 3));
  const chapters = [{ ...createChapter("12-raft", 200), templates: [], shortAnswers }];
  const ask = async (templates: string[]) =>
    (await buildExam({ ...request, chapters, points: 3, history: { fingerprints: [], templates } }))
      .versions[0]?.[0]?.template;
  expect(await ask([])).toBe("12.2/completeness");
  expect(await ask(["12.2/completeness"])).toBe("12.1/election");
});

test("no question is public, repeated, ambiguous, too easy or short of choices, even if a chapter runs out", async () => {
  const exam = await buildExam({ ...request, chapters: [large, small], points: 30, versionCount: 1 });
  const cases = listCases(exam);
  expect(new Set(cases).size).toBe(30);
  const published = [large, small]
    .flatMap(({ templates }) =>
      templates.flatMap((template) => [1, 2, 3, 4].map((seed) => draftQuestion(template, seed, solution))),
    )
    .map((draft) => `${draft?.setting} ${draft?.question}`);
  expect(cases.filter((text) => published.includes(text) || /[0789]\?/.test(text))).toEqual([]);
  await expect(buildExam({ ...request, chapters: [small] })).rejects.toThrow(/ran out at \d points/);
});

const ownQuestion = "A log:\n```\n## 1 2\n```\nWhat is\nnext?\n\n- [ ] 2\n- [x] 3\n> It counts.\n";
const parseOwn = (text: string) => parseOwnQuestions(text, "mine.md", ["90.1", "92.2"]);

test("an instructor's changes leave the other questions alone", async () => {
  const listVersionB = async (changes: Partial<ExamRequest>) =>
    listCases(await buildExam({ ...request, ...changes })).slice(-16);
  // Version B starts halfway, so A's questions 2 and 3 are its 10 and 11.
  const original = await listVersionB({});
  const once = await listVersionB({ redrawn: [3] });
  expect(new Set([...original, once[10]]).size).toBe(17);
  expect(once.toSpliced(10, 1)).toEqual(original.toSpliced(10, 1));

  const own = parseOwn(`# Mine\n## 90.1 replaces 2\n${ownQuestion}\n## 92.2\n${ownQuestion}`);
  const exam = await buildExam({ ...request, own });
  expect(listCases(exam).slice(-17)).toEqual([
    ...original.with(9, "A log: What is next?"),
    "A log: What is next?",
  ]);
  for (const { choices, answer, run } of listChoices(exam).flatMap((questions) => questions.slice(-1)))
    expect([choices[answer], run]).toEqual(["3", ["## 1 2"]]);
  await expect(buildExam({ ...request, redrawn: [17] })).rejects.toThrow("There is no question 17");
});

test.each([
  ["## 90.1", "## Raft", 'mine.md:1: expected a heading such as "## 12.4"'],
  ["[ ]", "[x]", 'exactly one choice that is marked "- [x]", got 2'],
  ["- [ ] 2", "- [ ] 3", "2 to 6 different choices"],
  ["> It counts.", "", "the key needs a reason"],
  ["## 90.1", "## 90.7", "mine.md:1: there is no part 90.7"],
  ["## 90.1", `### 90.1\n${ownQuestion}## 90.1`, "mine.md:9: this choice has no heading"],
  ["> It counts.", "> It counts.\n\nSo it is 3.", "then the choices, and then the reason"],
  ["A log:", "> A log:", "then the choices, and then the reason"],
  ["> It counts.", "> It counts:\n```\n1 2 3\n```", "mine.md:12: a question may have only one fenced block"],
])("an instructor's question with %j changed to %j is rejected", (before, after, message) => {
  expect(() => parseOwn(`## 90.1\n${ownQuestion}`.replace(before, after))).toThrow(message);
});

test("the files reveal no seed, a printed exam keeps its key, and a later exam can avoid its questions", async () => {
  const folder = createTestFolder();
  const write = (exam: Exam, mayReplace = false) =>
    writeExam(folder, exam, { classTitle: "CS 1", mayReplace });
  const read = (file: string) => readFileSync(join(folder, "midterm", file), "utf8");
  const midterm = await buildExam(request);
  write(midterm);
  const everything = readdirSync(join(folder, "midterm")).map(read).join();
  const secrets = [request.secret, ...new Set(seeds.filter((seed) => seed > 4).map(String))];
  expect(secrets.filter((secret) => everything.includes(secret))).toEqual([]);
  expect(read("version-B.html")).toContain("runs &lt;log>");
  expect(read("answer-sheet.html").match(/<tr>/g)).toHaveLength(16);
  for (const giveaway of ['class="correct"', "Entries are consecutive"]) {
    expect(read("key.html")).toContain(giveaway);
    expect(read("version-B.html")).not.toContain(giveaway);
  }

  expect(countRepeats(folder, await buildExam({ ...request, name: "final" })).get("midterm")).toBeGreaterThan(
    0,
  );
  const final = await buildExam({
    ...request,
    name: "final",
    history: readExamHistory(folder, ["midterm"]),
  });
  expect(listCases(final).filter((text) => listCases(midterm).includes(text))).toEqual([]);
  expect(() => readExamHistory(folder, ["quiz"])).toThrow('There is no exam "quiz"');
  writeFileAtomic(join(folder, "old", "exam.json"), '{ "code": "ABCDEF", "fingerprints": [], "parts": [] }');
  expect(() => readExamHistory(folder, ["old"])).toThrow("has the part numbers of release 1.3");
  expect(describeCoverage(final, request.chapters, readExamHistory(folder, ["midterm"])).join()).toContain(
    "an earlier exam's questions with new values: A1, A2",
  );

  write(midterm);
  const shorter = await buildExam({ ...request, versionCount: 1 });
  expect(() => write(shorter)).toThrow("has a different exam");
  write(shorter, true);
  expect(readdirSync(join(folder, "midterm")).sort()).toEqual([
    "answer-sheet.html",
    "exam.json",
    "key.html",
    "version-A.html",
  ]);
});

test("an exam of release 2.0 can be avoided, but not replaced", async () => {
  const folder = createTestFolder();
  const history = { fingerprints: ["0123456789abcdef"], templates: ["90.1/log"] };
  writeFileAtomic(
    join(folder, "midterm/exam.json"),
    JSON.stringify({ partNumbering, code: "ABCDEF", ...history }),
  );
  writeFileAtomic(join(folder, "midterm/key.html"), "The old key");
  const exam = await buildExam(request);
  for (const mayReplace of [false, true])
    expect(() => writeExam(folder, exam, { classTitle: "CS 1", mayReplace })).toThrow(
      "ABCDEF, from another release",
    );
  expect(readFileSync(join(folder, "midterm/key.html"), "utf8")).toBe("The old key");
  expect(readExamHistory(folder, ["midterm"])).toEqual(history);
});

test.each([
  [4, "this paper"],
  [5, "the answer sheet"],
])("%i multiple-choice questions are answered on %s", async (points, place) => {
  const exam = await buildExam({ ...request, points });
  const paths = writeExam(createTestFolder(), exam, { classTitle: "CS 1", mayReplace: false });
  expect(paths.some((path) => path.endsWith("answer-sheet.html"))).toBe(points === 5);
  expect(renderPaper(exam, 0, "CS 1")).toContain(`Fill in its circle on ${place}.`);
});

test("an instructor's text is printed literally", () => {
  const mark = (field: string) => `${field} Map<K, V> & "x"`;
  const question = {
    part: "90.1",
    fingerprint: "",
    answer: 0,
    setting: mark("setting"),
    run: [mark("run")],
    question: mark("question"),
    choices: [mark("choice")],
    explanation: mark("explanation"),
    next: [mark("next")],
  };
  const exam: Exam = { name: mark("name"), versions: [[question]] };
  const key = renderKey(exam, mark("class"));
  for (const field of ["name", "class", "setting", "run", "question", "choice", "explanation", "next"])
    expect(key).toContain(`${field} Map&lt;K, V> &amp; &quot;x&quot;`);
  for (const page of [key, renderPaper(exam, 0, mark("class")), renderAnswerSheet(exam, mark("class"))])
    expect(page).not.toContain("Map<");
});
