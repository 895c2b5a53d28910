import { basename } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { createVitest, type Vitest } from "vitest/node";
import { readChapterText } from "#engine/course/chapter-text.ts";
import { findTestFile, listChapters, listCoreChapters, loadRubric } from "#engine/course/chapters.ts";
import { listHintTexts } from "#engine/course/hints.ts";
import { parseMarkdown } from "#engine/course/parse-markdown.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { buildChecklist, listSteps, minorTestsHeading, wholePartHeading } from "#engine/course/rubric.ts";

let vitest: Vitest;

/** Collects the suites' tests against the solutions, without running them. */
beforeAll(async () => {
  vitest = await createVitest(
    "test",
    {
      config: false,
      root: projectRoot,
      watch: false,
      reporters: [],
      include: ["grader/suites/[0-9][0-9]-*/[0-9]*-*.test.ts"],
      isolate: false,
      maxWorkers: 1,
    },
    {
      resolve: { conditions: ["solutions"] },
      ssr: { resolve: { conditions: ["solutions"] } },
      logLevel: "silent",
    },
  );
});
afterAll(() => vitest.close());

test.each(listChapters(projectRoot))(
  "the titles read from the source of %s are the tests that Vitest finds, in order",
  async (slug) => {
    // By default Vitest only parses the files, and so doesn't expand a `test.each`.
    const { testModules: modules } = await vitest.collect([`grader/suites/${slug}/`], { staticParse: false });
    const listed = new Map<string, readonly string[]>();
    const found = new Map<string, readonly string[]>();
    for (const { part, tests, headings = [] } of (await loadRubric(projectRoot, slug)).parts) {
      const file = findTestFile(projectRoot, slug, part) ?? part;
      const module = modules.find(({ moduleId }) => moduleId === file);
      expect(module?.errors() ?? [], `${basename(file)} does not load`).toEqual([]);
      listed.set(
        part,
        tests.map((title, i) => (headings[i] ? `${headings[i]} > ${title}` : title)),
      );
      found.set(
        part,
        [...(module?.children.allTests() ?? [])].map((each) => each.fullName),
      );
    }
    expect(Object.fromEntries(found)).toEqual(Object.fromEntries(listed));
  },
);

test.each(listChapters(projectRoot))("the hints of %s refer only to sections that exist", async (slug) => {
  const { headings } = parseMarkdown(readChapterText(projectRoot, slug));
  // A hint may refer to the section "04.1 Sizes" as just "Sizes".
  const sections = headings.flatMap(({ text }) => [text, text.replace(/^\d\d\.\d /, "")]);
  for (const rubric of (await loadRubric(projectRoot, slug)).parts) {
    const texts = listHintTexts(rubric);
    const named = texts.flatMap((hint) => [...hint.matchAll(/“([^”]+)”/g)].map(([, name]) => name));
    for (const name of named) expect(sections, `a hint of ${rubric.part}`).toContain(name);
  }
});

test.each(await listCoreChapters(projectRoot))(
  "every test of %s is an item of its part's checklist",
  async (slug) => {
    for (const rubric of (await loadRubric(projectRoot, slug)).parts) {
      const sections = buildChecklist(rubric);
      expect(sections.flatMap(({ tests }) => tests).sort()).toEqual(rubric.tests.toSorted());
      const topics = sections.filter(
        ({ heading }) => ![wholePartHeading, minorTestsHeading].includes(heading),
      );
      expect(topics.length, `the headings of ${rubric.part}`).toBeLessThanOrEqual(
        listSteps(rubric).length > 0 ? 14 : 4,
      );
      // A verdict leads with the first failure, which should be one that does harm.
      const firstMinor = rubric.headings?.indexOf(minorTestsHeading) ?? -1;
      expect(
        firstMinor < 0 ||
          rubric.headings?.slice(firstMinor).every((heading) => heading === minorTestsHeading),
        `"${minorTestsHeading}" must be the last heading of ${rubric.part}`,
      ).toBe(true);
      for (const { heading, tests } of sections)
        expect(heading, `"${tests[0]}" must be in a describe block with a short title`).toMatch(
          /^(Step \d+: .{1,36}|.{1,28})$/,
        );
      for (const title of rubric.tests)
        expect(title, `a title of ${rubric.part} states a rule`).toMatch(/^(?!.*its contract)(\S+ ){3}/);
    }
  },
);
