import { expect, test } from "vitest";
import { listLayerSlugs } from "../../course/layers.ts";
import { commonAnomalies } from "../../course/rules.ts";
import { formatLayerAdvice, formatSubstitutions } from "../../runner/layer-findings.ts";
import type { PartVerdict } from "../../runner/score.ts";
import { blameLayers, type LayerRerun } from "./blame-layers.ts";

const slug = "19-your-database";
const layers = listLayerSlugs(slug).map((chapter) => ({ chapter, isSubstitute: false, unfinishedParts: [] }));

function createVerdict(hasFailed: boolean, outcome: object = { kind: "AssertionFailure" }): PartVerdict {
  const tests = [{ name: "a test", status: hasFailed ? "failed" : "passed", outcome }];
  return { rubric: { part: "19.1" }, tests, layers } as unknown as PartVerdict;
}

type FailureModel = (rerun: LayerRerun) => boolean;

async function diagnose(failedParts: string[], fails: FailureModel, verdict = createVerdict(true)) {
  const part = await blameLayers(slug, verdict, {
    gradeLayerPart: async (_, name) => (failedParts.includes(name) ? "failed" : "passed"),
    rerun: async (request) => createVerdict(fails(request)),
  });
  const blamed = part.layers?.flatMap(({ chapter, isAtFault }) => (isAtFault ? chapter.slice(0, 2) : []));
  return { blamed, text: [...formatLayerAdvice(part), ...formatSubstitutions(part)].join() };
}

const onOwnRaft: FailureModel = ({ replacedLayer }) => replacedLayer !== "12-raft";

test.each<[string, string[], FailureModel, string[], string]>([
  ["a broken Raft", ["12.3", "12.4"], onOwnRaft, ["12"], "npm run grade 12.3"],
  ["a broken Raft under broken glue", ["12.3"], () => true, [], "isn't the only bug"],
  ["two broken layers", ["12.3", "14.2"], () => true, ["12", "14"], "grade 14.2"],
  ["broken glue and a failing stretch part", ["12.7"], () => true, [], ""],
  ["a failure that only the own Raft has", [], onOwnRaft, [], "Either"],
  ["a bug that the substitute hides once", [], (run) => onOwnRaft(run) || run.round > 0, [], ""],
  ["a rare bug", [], () => false, [], ""],
])("%s", async (_, failedParts, fails, blamed, phrase) => {
  expect(await diagnose(failedParts, fails)).toEqual({
    blamed,
    text: phrase && expect.stringContaining(phrase),
  });
});

test.each([
  ["database.ts", []],
  ["12-raft/log.ts", ["12"]],
])("a load error in %s blames %j", async (file, blamed) => {
  const verdict = createVerdict(true, {
    kind: "ModuleLoadError",
    anomaly: commonAnomalies.loadError.of(file),
  });
  expect((await diagnose(["12.1", "14.1"], () => true, verdict)).blamed).toEqual(blamed);
});
