import { expect, test } from "vitest";
import { createTestFolder, writeFiles } from "#support/test-folder.ts";
import { type CourseTexts, createRelease, createStub, inChapter, solve } from "#update/test-course.ts";
import { assertProtocolsAreRecorded, collectStubs, findChangedStubs } from "./changed-stubs.ts";
import { checkGeneratedFiles } from "./check-generated.ts";

const slug = "90-sums";
const stubs = {
  "a.ts": createStub("a", "Advice."),
  "b.ts": createStub("b", "Advice."),
  "protocol.ts": "export const size = 1;\n",
};

function createCourse(edits: CourseTexts, others: CourseTexts = {}): string {
  const root = createTestFolder();
  writeFiles(root, {
    ...createRelease(stubs),
    [`chapters/${slug}.md`]: "# 90 Sums\n",
    ...inChapter(edits),
    ...others,
  });
  return root;
}

const check = async (root: string) =>
  (await checkGeneratedFiles(root, [slug], "Then build again.")).join("\n");

test("line endings and the instructor's own tests are no fixes", async () => {
  expect(
    await check(
      createCourse({ "a.ts": stubs["a.ts"].replaceAll("\n", "\r\n"), "a.test.ts": "// A test.\n" }),
    ),
  ).toBe("");
});

test.each([
  ["a.ts", `${stubs["a.ts"]}// A clarification.\n`],
  ["a.ts", `${stubs["a.ts"]}export const supplied = 1;\n`],
  ["new.ts", createStub("more", "Advice.")],
  ["protocol.ts", "export const size = 2;\n"],
])("an unrecorded fix to %s stops the build", async (file, text) => {
  await expect(check(createCourse({ [file]: text }))).rejects.toThrow(
    new RegExp(`${file}\n.*\n  npm run generate stubs 90\n`),
  );
});

test("answers are named and never recorded, while the fixes next to them are", async () => {
  const answers = { "a.ts": solve(stubs["a.ts"]), "helper.ts": "export const mine = 1;\n" };
  expect(await check(createCourse(answers))).toMatch(
    /your own answers.*\n {2}exercises\/90-sums: a\.ts, helper\.ts\n/,
  );
  const fixes = { "b.ts": createStub("b", "Better advice."), "protocol.ts": "export const size = 2;\n" };
  const root = createCourse({ ...answers, ...fixes });
  await expect(check(root)).rejects.toThrow(/to:\n.*b\.ts\n.*protocol\.ts\nIf/);
  expect(collectStubs(root, slug, findChangedStubs(root, slug).answers)).toEqual({ ...stubs, ...fixes });
});

test("a class isn't graded against a protocol that handouts lack", () => {
  assertProtocolsAreRecorded(createCourse({ "a.ts": solve(stubs["a.ts"]) }), [slug]);
  const root = createCourse({ "protocol.ts": "export const size = 2;\n" });
  expect(() => assertProtocolsAreRecorded(root, [slug])).toThrow(
    "npm run generate stubs exercises/90-sums/protocol.ts",
  );
});

test("an outdated quotation and an outdated quiz are reported with their commands", async () => {
  const quote = (code: string) => `\`\`\`ts quote=exercises/${slug}/protocol.ts#size\n${code}\n\`\`\`\n`;
  const root = createCourse(
    {},
    {
      [`chapters/${slug}.md`]: `${quote("export const size = 1;")}\n${quote("export const size = 0;")}`,
      [`grader/suites/${slug}/questions/index.ts`]:
        'export const templates = [{ name: "90.1/kept" }, { name: "90.1/new" }];\n',
      [`grader/suites/${slug}/questions/questions.json`]:
        '[{ "id": "90.1/kept:1" }, { "id": "90.1/gone:1" }]',
    },
  );
  expect((await check(root)).split("\n")).toEqual([
    expect.stringMatching(/^chapters\/90-sums\.md:5 .*npm run generate snippets 90/),
    expect.stringMatching(/\(90\.1\/new, 90\.1\/gone\).*npm run generate questions 90/),
  ]);
});
