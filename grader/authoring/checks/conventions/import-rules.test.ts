import { expect, test } from "vitest";
import { checkImport } from "./import-rules.ts";
import { parseSource } from "./source-files.ts";
import { lintSource } from "./source-rules.ts";

test.each([
  ["lib/sim/a.ts", "vitest", "lib may import only #lib"],
  ["lib/sim/a.ts", "node:fs", "lib may import only #lib"],
  ["lib/sim/a.ts", "../random/stream.ts", "lib may import only #lib"],
  ["lib/sim/a.ts", "#lib/sim", "use a relative import"],
  ["lib/sim/a.ts", "#lib/nemesis", "lib/sim may import only random, exercise"],
  ["lib/random/a.ts", "#lib/sim", "lib/random may import no other module"],
  ["grader/cli/a.ts", "node:child_process", "use #support/subprocess.ts"],
  ["grader/cli/a.test.ts", "child_process", "use #support/subprocess.ts"],
  ["grader/classroom/work/a.ts", "../marking/b.ts", "classroom/work must not import classroom/marking"],
  ["grader/classroom/new/a.ts", "../store/b.ts", "classroom/new is not a known folder"],
  ["lib/sim/a.ts", "./b", "file extension"],
  ["exercises/05-a/b.ts", "#protocol/04-c", "exercises may import only #lib, #protocol/05-a"],
  ["solutions/05-a/b.ts", "../04-c/d.ts", "solutions may import only"],
  [
    "grader/engine/compiler/a.ts",
    "../runner/grader.ts",
    "grader/engine/compiler must not import grader/engine/runner",
  ],
  ["grader/engine/compiler/a.ts", "./../runner/grader.ts", "higher rank"],
  ["grader/engine/runner/a.test.ts", "../report/json.ts", "higher rank"],
  ["grader/engine/runner/worker/a.ts", "#suites/05-a/scenarios/index.ts", "higher rank"],
  ["grader/suites/05-a/directed/b.ts", "#cluster/supervisor.ts", "higher rank"],
  ["grader/cluster/a.ts", "#suites/05-a/substitute/index.ts", "a particular chapter"],
  ["grader/authoring/a.ts", "#suites/05-a/rubric.ts", "a particular chapter"],
  ["grader/cli/a.ts", "../extra/b.ts", "grader/extra is not a known package"],
  ["grader/extra/a.ts", "#engine/course/paths.ts", "grader/extra is not a known package"],
  ["grader/engine/course/a.ts", "../../cli.mjs", "entry point"],
  ["grader/suites/05-a/1-b.test.ts", "#work/04-c", "only a chapter's own suite"],
  ["grader/book/a.tsx", "#work/05-a", "only a chapter's own suite"],
  ["grader/suites/05-a/1-b.test.ts", "../../../solutions/05-a/b.ts", "as #work/NN-slug"],
  ["grader/cluster/a.ts", "../../exercises/05-a/b.ts", "as #work/NN-slug"],
  ["grader/suites/05-a/scenarios/index.ts", "node:fs", "scenarios may import only"],
  ["grader/suites/05-a/scenarios/index.ts", "../directed/b.ts", "scenarios may import only"],
  ["grader/suites/05-a/scenarios/explorations.ts", "#work/05-a", "scenarios may import only"],
  ["grader/suites/05-a/scenarios/b.ts", "#engine/testkit/index.ts", "scenarios may import only"],
  ["grader/suites/05-a/scenarios/b.ts", "../../04-c/scenarios/d.ts", "scenarios may import only"],
  ["grader/suites/05-a/wrong/b/c.ts", "vitest", "variants may import only"],
  ["grader/suites/05-a/right/b/c.ts", "../../scenarios/d.ts", "variants may import only"],
  ["grader/authoring/benchmarks/a.ts", "#cli/main.ts", "higher rank"],
  ["grader/cli/a.ts", "../engine/course/a.ts", "import it as #engine/course/a.ts"],
  ["grader/book/a/b/c.ts", "../../d.ts", "import it as #book/d.ts"],
  ["exercises/05-a/b.ts", "#suites/05-a/rules.ts", "exercises may import only"],
])("%s must not import %s", (path, specifier, rule) => {
  expect(checkImport(path, specifier)).toContain(rule);
});

test.each([
  ["lib/nemesis/a.ts", "#lib/sim"],
  ["grader/classroom/marking/a.ts", "../work/b.ts"],
  ["lib/check/sessions/a.ts", "../graph.ts"],
  ["lib/sim/a.test.ts", "vitest"],
  ["exercises/05-a/b.ts", "./ring.ts"],
  ["solutions/05-a/b.ts", "#protocol/05-a"],
  ["grader/cli.mjs", "./cli/main.ts"],
  ["grader/engine/runner/a.ts", "node:fs"],
  ["grader/engine/runner/a.ts", "../compiler/ast.ts"],
  ["grader/suites/05-a/1-b.test.ts", "#work/05-a"],
  ["grader/suites/05-a/scenarios/index.ts", "./b.ts"],
  ["grader/suites/05-a/right/b/c.ts", "./d.ts"],
  ["grader/labs/scenarios.ts", "node:fs"],
  ["grader/authoring/benchmarks/a.ts", "../../../solutions/05-a/index.ts"],
])("%s may import %s", (path, specifier) => {
  expect(checkImport(path, specifier)).toBeUndefined();
});

test("of all generic code, only the cluster may import a protocol, and only its types", () => {
  expect(checkImport("grader/cluster/a.ts", "#protocol/05-a", true)).toBeUndefined();
  expect(checkImport("grader/cluster/a.ts", "#protocol/05-a")).toContain("a particular chapter");
  expect(checkImport("grader/book/a.ts", "#protocol/05-a", true)).toContain("a particular chapter");
});

test.each([
  'import { a } from "#cli/a.ts";',
  'import "#cli/a.ts";',
  'import type { A } from "#cli/a.ts";',
  'export { a } from "#cli/a.ts";',
  'export * from "#cli/a.ts";',
  'const load = () => import("#cli/a.ts");',
  'await import("#cli/a.ts" as string);',
  `await import(\`../../cli/\${name}.ts\`);`,
  'type A = typeof import("#cli/a.ts");',
])("the import rules apply to %s", (text) => {
  expect(lintSource(parseSource("grader/engine/runner/a.ts", text))).toEqual([
    expect.stringContaining("grader/engine/runner must not import grader/cli"),
  ]);
});
