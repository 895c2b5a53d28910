import { expect, test } from "vitest";
import { readPristineStubs } from "#engine/course/chapters.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { labs } from "./registry.ts";

test.each(labs)("the lab of $slug names only files that the exercise has", ({ slug, files }) => {
  expect(Object.keys(readPristineStubs(projectRoot, slug))).toEqual(expect.arrayContaining([...files]));
});
