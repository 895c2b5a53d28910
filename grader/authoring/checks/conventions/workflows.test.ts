/* A copy of the repository has our workflows but not our variables, and its owner pays for whatever runs. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { runInNewContext } from "node:vm";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { listFiles } from "#engine/course/list-files.ts";
import { projectRoot } from "#engine/course/paths.ts";

interface WorkflowJob {
  readonly if?: string;
  readonly needs?: string;
  readonly strategy?: { readonly matrix: { readonly [axis: string]: string | string[] } };
}

const read = (path: string) => readFileSync(join(projectRoot, path), "utf8");
const workflows: { on: object; jobs: { [name: string]: WorkflowJob } }[] = listFiles(
  projectRoot,
  ".github/workflows",
).map((path) => parse(read(path)));

/** Lists the jobs that an event starts, each with the values of its matrix. Our expressions are valid JavaScript too. */
function listJobs(event: string, vars: { readonly [name: string]: string }): string[] {
  const context = { vars, github: { event_name: event }, fromJSON: JSON.parse };
  const evaluate = (expression: string) => runInNewContext(expression.replace(/^\$\{\{|\}\}$/g, ""), context);
  return workflows
    .filter(({ on }) => event in on)
    .flatMap(({ jobs }) => {
      const isStarted = (job: WorkflowJob): boolean =>
        evaluate(job.if ?? "true") && (job.needs === undefined || isStarted(jobs[job.needs] as WorkflowJob));
      return Object.entries(jobs).filter(([, job]) => isStarted(job));
    })
    .map(([name, { strategy }]) => {
      const axes = Object.values(strategy?.matrix ?? {});
      return [name, ...axes.flatMap((axis) => (typeof axis === "string" ? evaluate(axis) : axis))].join(" ");
    });
}

test("a copy runs one job on Linux, and nothing at night", () => {
  for (const event of ["push", "pull_request", "workflow_dispatch"])
    expect(listJobs(event, {}), event).toEqual(["test ubuntu-latest lts/*"]);
  expect(listJobs("schedule", {})).toEqual([]);
});

test("the variables that docs/maintaining.md names turn on the other jobs, independently", () => {
  const [checks = "", book = ""] = read("docs/maintaining.md").match(/(?<=^\| `)[A-Z_]+(?=` \|)/gm) ?? [];
  const tests = "test ubuntu-latest macos-latest windows-latest 26.0 lts/*";
  expect(listJobs("push", { [checks]: "true" })).toEqual([tests, "debian", "docker"]);
  expect(listJobs("schedule", { [checks]: "true" })).toEqual([
    tests,
    expect.stringMatching(/^nightly /),
    "audit",
    "docker",
  ]);
  expect(listJobs("push", { [book]: "true" })).toEqual(["test ubuntu-latest lts/*", "build", "deploy"]);
});

test("the nightly jobs cover each step of the full run, and each shard of its tests", () => {
  const shares = workflows.flatMap(({ jobs }) => jobs.nightly?.strategy?.matrix.share ?? []);
  const shards = shares.filter((share) => share.startsWith("--shard"));
  expect(shards).toEqual(shards.map((_, index) => `--shard=${index + 1}/${shards.length} test`));
  const named = shares.flatMap((share) => share.split(" "));
  const steps = read(".ci/run").match(/(?<=^step_)[\w-]+/gm);
  // The full run grades the alternatives among its tests.
  const others = ["system", "install", "alternatives", "class-marks"];
  expect(steps?.filter((step) => !named.includes(step))).toEqual(others);
});
