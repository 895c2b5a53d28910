import { expect, test } from "vitest";
import { findImportsProblem } from "./layers.ts";
import { importsByChapter } from "./read-imports.ts";

test.each(Object.entries(importsByChapter))("the imports.json of %s is well formed", (_, value) => {
  expect(findImportsProblem(value)).toBeUndefined();
});

const layer = { slug: "12-raft", name: "log", parts: ["12.1"] };

test.each([
  ["Unexpected end of JSON input", "must be a JSON object (Unexpected end"],
  [[layer], "must be a JSON object"],
  [{ layer }, 'but has "layer"'],
  [{ layers: layer }, 'must list its "layers"'],
  [{ layers: [{ ...layer, parts: "12.1" }] }, 'must list its "layers"'],
  [{ layers: [{ ...layer, exports: ["Raft"] }] }, 'must list its "layers"'],
  [{ forbiddenLibraries: ["check"] }, "to a reason"],
  [{ testedExports: { "12.1": "Raft" } }, "to a list of names"],
])("explains what is wrong with %j", (value, problem) => {
  expect(findImportsProblem(value)).toContain(problem);
});
