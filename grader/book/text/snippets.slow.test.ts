import { expect, test } from "vitest";
import { getPageName } from "#engine/course/chapter-text.ts";
import { listChapters } from "#engine/course/chapters.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { listDocuments, regenerateSnippets } from "./snippets.ts";

const chapters = listChapters(projectRoot);
// The guides may quote any chapter. Their title names none, so a change to any chapter selects them.
const documents = Map.groupBy(listDocuments(), (path) =>
  chapters.includes(getPageName(path)) ? getPageName(path) : "the guides",
);

test.each([...documents])(
  "every snippet of %s is up to date (to fix, run `npm run generate snippets`)",
  async (_, paths) => {
    const files = await regenerateSnippets(paths);
    expect(files.flatMap(({ differences, errors }) => [...errors, ...differences])).toEqual([]);
  },
);
