import { expect, inject, test } from "vitest";
import { listChapters } from "#engine/course/chapters.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { updateStills } from "./generate.ts";

const chapters = listChapters(projectRoot);

test.each(inject("tier") === "full" ? chapters : chapters.slice(0, 1))(
  "the stills of %s are up to date",
  { timeout: 300_000 },
  async (slug) => {
    expect(await updateStills(projectRoot, slug, true), "npm run generate stills").toEqual([]);
  },
);
