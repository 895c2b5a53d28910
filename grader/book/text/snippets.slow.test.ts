import { expect, test } from "vitest";
import { regenerateSnippets } from "./snippets.ts";

test("every snippet is up to date (to fix, run `npm run generate snippets`)", async () => {
  const files = await regenerateSnippets();
  expect(files.flatMap(({ differences, errors }) => [...errors, ...differences])).toEqual([]);
});
