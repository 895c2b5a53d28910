import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { minifySync, transformSync } from "rolldown/utils";
import { expect, test } from "vitest";
import { listOverlayFiles } from "#engine/compiler/overlay.ts";
import { listChapters, readPristineStubs } from "#engine/course/chapters.ts";
import { projectRoot, solutionPath, suitePath } from "#engine/course/paths.ts";
import { checkSandboxSupport } from "#engine/runner/sandbox/launch.ts";
import { createTestFolder } from "#support/test-folder.ts";
import type { GradebookColumn } from "../marking/mark-types.ts";
import { OutputFolder } from "../reports/output-folder.ts";
import { sampleGradebook, samplePart, sampleSubmission } from "../reports/sample-gradebook.ts";
import { compareChapter, readSuites } from "./compare-chapter.ts";
import { type ComparedProgram, findLeads, type SimilarityLead } from "./find-leads.ts";
import { listFragments } from "./fragments.ts";
import { writeSimilarityPages } from "./similarity-page.tsx";
import { tokenize } from "./tokenize.ts";

type Sources = { readonly [file: string]: string };

const readSources = (folder: string): Sources =>
  Object.fromEntries(
    listOverlayFiles([folder]).map((file) => [file, readFileSync(join(folder, file), "utf8")]),
  );

const readReference = (slug: string) => readSources(solutionPath(projectRoot, slug));

/** These solutions were written without seeing the reference, so they stand in for honest students. */
const getIndependentPath = (slug: string) => suitePath(projectRoot, slug, "right", "independent");

/** Renames every variable and private member, removes the types and comments, and reformats each file. */
function obfuscate(sources: Sources): Sources {
  const options = { module: true, compress: false, codegen: { removeWhitespace: false } };
  const rewrite = (text: string) => minifySync("a.js", transformSync("a.ts", text).code, options).code;
  return Object.fromEntries(Object.entries(sources).map(([file, text]) => [file, rewrite(text)]));
}

function toProgram(name: string, sources: Sources): ComparedProgram {
  return {
    id: name,
    name,
    files: Object.entries(sources).map(([file, text]) => ({ name: file, text, ...tokenize(text) })),
  };
}

const readStubTokens = (slug: string) => Object.values(readPristineStubs(projectRoot, slug)).map(tokenize);
const summarize = (leads: readonly SimilarityLead[]) =>
  leads.map(({ left, right }) => `${left.name} ~ ${right.name}`);

test.each(listChapters(projectRoot).filter((slug) => existsSync(getIndependentPath(slug))))(
  "%s: an obfuscated copy is a lead, and an independent solution isn't",
  (slug) => {
    const original = toProgram("original", readReference(slug));
    const copy = toProgram("copy", obfuscate(readReference(slug)));
    const honest = toProgram("honest", readSources(getIndependentPath(slug)));
    const stubs = readStubTokens(slug);
    const leads = findLeads({ submissions: [copy, honest], solutions: [original], stubs });
    expect(summarize(leads)).toEqual(["copy ~ original"]);
    expect(leads[0]?.share).toBeGreaterThan(0.95);
    expect(findLeads({ submissions: [original, honest], solutions: [], stubs })).toEqual([]);
  },
);

test.each([
  ["09-consistency-models", "staleness.ts", "isStaleTrial"],
  ["16-nosql-models", "revisions.ts", "findLeaves|findWinner"],
  ["18-from-one-node-to-many", "outage.ts", "computeOutage|computeImpact"],
])("%s: an oracle from the sealed suites in %s is a lead", async (slug, file, names) => {
  const solutions = await readSuites(projectRoot, slug);
  const oracles =
    solutions.at(-1)?.files[0]?.text.match(new RegExp(`^function (${names})\\(.*?^}`, "gms")) ?? [];
  const own = readSources(getIndependentPath(slug));
  const submissions = [toProgram("honest", own), toProgram("copy", { ...own, [file]: oracles.join("\n") })];
  const leads = findLeads({ submissions, solutions, stubs: readStubTokens(slug) });
  expect(leads.filter(({ kind }) => kind === "solution")).toMatchObject([
    { left: { name: "copy" }, file: { name: file } },
  ]);
});

const slug = "11-paxos";
const stubs = readStubTokens(slug);
const reference = readReference(slug);
const independent = readSources(getIndependentPath(slug));

test("one copied file is a lead, even if it is renamed and surrounded by original code", () => {
  const [file = "", text = ""] =
    Object.entries(reference).sort(([, a], [, b]) => b.length - a.length)[0] ?? [];
  const padded = toProgram("padded", {
    ...independent,
    ...readReference("02-why-distribute"),
    ...obfuscate({ "mine.ts": text }),
  });
  const leads = findLeads({ submissions: [padded], solutions: [toProgram("original", reference)], stubs });
  expect(leads).toMatchObject([{ file: { name: "mine.ts", share: 1 } }]);
  expect(leads[0]?.share).toBeLessThan(0.4);
  const [longest] = listFragments(leads[0] as SimilarityLead);
  expect([longest?.left.file.name, longest?.right.file.name]).toEqual(["mine.ts", file]);
  expect((longest?.right.to ?? 0) - (longest?.right.from ?? 0)).toBeGreaterThan(20);
});

test("stubs never count, and code that most of the class has counts only against a public solution", () => {
  const build = (count: number, sources: Sources) =>
    Array.from({ length: count }, (_, i) => toProgram(`s${i}`, sources));
  const find = (submissions: ComparedProgram[], solutions: ComparedProgram[] = []) =>
    summarize(findLeads({ submissions, solutions, stubs }));
  expect(
    findLeads({
      submissions: build(2, reference),
      solutions: [],
      stubs: Object.values(reference).map(tokenize),
    }),
  ).toEqual([]);
  expect(find(build(2, reference))).toEqual(["s0 ~ s1"]);
  expect(find(build(4, reference))).toEqual([]);
  expect(find(build(4, reference), [toProgram("ours", reference)])).toEqual(
    [0, 1, 2, 3].map((i) => `s${i} ~ ours`),
  );
});

test("a file that a third of the class shares is one group, which doesn't hide a pair inside it", () => {
  const leaked = toProgram("leaked", {
    "leaked.ts": readReference("05-partitioning")["server.ts"] as string,
  }).files;
  const copied = toProgram("copied", reference).files;
  const submissions = Array.from({ length: 150 }, (_, i) => ({
    ...toProgram(`s${i}`, {}),
    files: [...(i % 3 === 0 ? leaked : []), ...(i === 141 || i === 144 ? copied : [])],
  }));
  const [group, ...others] = findLeads({ submissions, solutions: [], stubs });
  expect(group).toMatchObject({ kind: "group", file: { name: "leaked.ts" } });
  expect(group?.members).toEqual(Array.from({ length: 50 }, (_, i) => ({ name: `s${3 * i}`, share: 1 })));
  expect(summarize(others)).toEqual(["s141 ~ s144"]);
});

test("a student who copied only one of a group's files is a member too", () => {
  const sources = readReference("05-partitioning");
  const toFiles = (file: string) => toProgram(file, { [file]: sources[file] as string }).files;
  const submissions = Array.from({ length: 26 }, (_, i) => ({
    ...toProgram(`s${i}`, {}),
    files: [...(i < 5 ? toFiles("server.ts") : []), ...(i < 6 ? toFiles("ring.ts") : [])],
  }));
  const [group, ...others] = findLeads({ submissions, solutions: [], stubs });
  expect(group?.members?.map(({ name }) => name).sort()).toEqual(["s0", "s1", "s2", "s3", "s4", "s5"]);
  expect(others).toEqual([]);
});

const unsupportedReason = checkSandboxSupport();
if (unsupportedReason) console.log(`Skipped the confined comparison: ${unsupportedReason}`);

test.skipIf(unsupportedReason && !process.env.CI)(
  "a class's report skips teammates, and survives hostile files",
  async () => {
    const path = createTestFolder();
    const person = (login: string) => ({ login, name: login });
    const submit = (files: Sources) =>
      sampleSubmission([samplePart("90.1", [""])], { readFiles: () => files });
    const team = {
      submitter: { name: "red", isTeam: true, members: [person("cy"), person("di")] },
      submission: submit(independent),
    };
    const marked = Object.entries(reference).map(([file, text]) => [
      file,
      text.replaceAll(";\n", "; // <img src=x>\n"),
    ]);
    const hostile = {
      "deep.ts": `x = ${"(".repeat(50_000)}1${")".repeat(50_000)}`,
      "long.ts": "f(a, b);".repeat(10_000),
      "broken.ts": "const = 1",
    };
    const gradebook = sampleGradebook(path, [
      [person("ada"), { submission: submit(Object.fromEntries(marked)) }],
      [person("bob"), { submission: submit({ ...hostile, ...obfuscate(reference) }) }],
      [person("cy"), team],
      [person("di"), team],
    ]);
    const result = await compareChapter(gradebook, gradebook.columns[0] as GradebookColumn);
    expect(summarize(result.leads)).toEqual(["ada (ada) ~ bob (bob)"]);
    expect(result.skipped.map(({ file, reason }) => `${file} ${reason}`)).toEqual([
      "broken.ts couldn't be parsed",
      "long.ts is too long",
      "deep.ts couldn't be parsed",
    ]);
    const index = writeSimilarityPages(new OutputFolder(path), "Class", result);
    expect(readFileSync(join(path, index), "utf8")).toContain('href="classmate-ada.html"');
    const page = readFileSync(join(path, index, "..", "classmate-ada.html"), "utf8");
    expect(page).toContain("a lead, not a verdict");
    expect(page).toContain("&lt;img src=x>");
  },
);
