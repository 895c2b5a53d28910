import { expect, test } from "vitest";
import { writeFileAtomic } from "#support/files.ts";
import { createTestFolder } from "#support/test-folder.ts";
import { readChapterText, readSubmissionExamples } from "./chapter-text.ts";
import { chapterPath } from "./paths.ts";

function createCourse(pages: { [name: string]: string }): string {
  const root = createTestFolder();
  for (const [name, text] of Object.entries(pages)) writeFileAtomic(chapterPath(root, `${name}.md`), text);
  return root;
}

test("joining the pages drops only the lines that lead from one to the other", () => {
  const root = createCourse({
    "90-sums": "# 90\n\nSee [this](further-90-sums.md#more).\n\n[Continue.](further-90-sums.md)\n",
    "further-90-sums":
      "# Further\r\n\r\nThis page continues chapter 90.\r\n\r\nA preamble.\r\n\r\n## More\r\n",
  });
  expect(readChapterText(root, "90-sums")).toBe(
    "# 90\n\nSee [this](90-sums.md#more).\n\nA preamble.\n\n## More\n",
  );
});

test("an example is found on either page, at its own line", () => {
  const page = "# 90\n\n```ts example\n1;\n```\n";
  const examples = readSubmissionExamples(
    createCourse({ "90-sums": page, "further-90-sums": page }),
    "90-sums",
  );
  expect(examples.map(({ location }) => location)).toEqual([
    "chapters/90-sums.md:3",
    "chapters/further-90-sums.md:3",
  ]);
});
