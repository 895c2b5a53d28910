import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { folders } from "#engine/course/paths.ts";
import { formatStubFile } from "#engine/course/stub-file.ts";
import { runGit } from "#engine/variants/git-changes.ts";
import { writeFileAtomic } from "#support/files.ts";
import { createTestFolder } from "#support/test-folder.ts";
import { carryEdits } from "./carry-edits.ts";

const slug = "90-tally";
const solution = `solutions/${slug}/tally.ts`;
const suite = `grader/suites/${slug}`;
const wrong = `${suite}/wrong/1-tally.md`;
const code = `interface Tally {
  size: number;
}

export function count(tally: Tally, seen: Set<string>): number {
  const total = tally.size + 1;
  seen.clear(); // Start over.
  return total;
}
`;
const section = (heading: string, ...lines: string[]) =>
  `## ${heading}\n> Wrong count\n\`\`\`diff tally.ts\n${lines.join("\n")}\n\`\`\`\n\n`;
const clear = "  seen.clear(); // Start over.";
const patches =
  section("doubles", "-  return total;", "+  const twice = 2 * total;", "+  return twice;", " }") +
  section("returns-early", `+  if (seen.size > tally.size) return total;`, ` ${clear}`);

let root = "";
const read = (path: string) => readFileSync(join(root, path), "utf8");
const write = (path: string, text: string) => writeFileAtomic(join(root, path), text);
const edit = (from: string, to: string, path = solution) => write(path, read(path).replaceAll(from, to));
const update = () => carryEdits(root, slug, true);
const stage = () => runGit(root, ["add", "solutions", "grader"]);

function commit(): void {
  stage();
  runGit(root, [
    "-c",
    "user.name=A",
    "-c",
    "user.email=a@example.com",
    "commit",
    "--no-gpg-sign",
    "-m",
    "Edit",
  ]);
}

beforeEach(() => {
  root = createTestFolder();
  write(solution, code);
  write(wrong, patches);
  runGit(root, ["init"]);
  commit();
});

test.each([
  ["unstaged", () => {}],
  ["staged", stage],
  ["committed", commit],
])("a rename that is %s reaches quoted and added lines, and so does the next one", (_, record) => {
  edit("total", "sum");
  record();
  expect(update()).toMatchObject({ carried: ["wrong/doubles", "wrong/returns-early"], problems: [] });
  expect(read(wrong)).toBe(patches.replaceAll("total", "sum"));
  expect(update()).toMatchObject({ paths: [], problems: [] });
  edit("sum", "result");
  update();
  expect(read(wrong)).toBe(patches.replaceAll("total", "result"));
});

test("renaming a field leaves its namesakes, the other patches and the line endings alone", () => {
  edit("\n", "\r\n", wrong);
  edit("size", "votes");
  expect(update().carried).toEqual(["wrong/returns-early"]);
  expect(read(wrong)).toBe(patches.replace("tally.size", "tally.votes").replaceAll("\n", "\r\n"));
});

test("a shorthand property is spelled out if only one of its meanings is renamed", () => {
  write(wrong, section("copies", `-${clear}`, "+  const { size } = tally;", "+  tally = { size };"));
  edit("size", "votes");
  update();
  expect(read(wrong)).toContain("+  const { votes: size } = tally;\n+  tally = { votes: size };");
});

test("a variable isn't confused with a field of an inline type", () => {
  edit("seen: Set<string>", "seen: Set<string>, last: { total: number }");
  write(wrong, section("adds", "-  return total;", "+  return total + last.total;"));
  stage();
  edit("const total", "const sum");
  edit("return total", "return sum");
  update();
  expect(read(wrong)).toContain("+  return sum + last.total;");
});

test("nothing is written without being asked", () => {
  edit("Start over", "Forget them");
  expect(carryEdits(root, slug, false).paths).toEqual([wrong]);
  expect(read(wrong)).toBe(patches);
});

test("a conflict is named and left as it is, and the other patches are carried", () => {
  edit("return total", "return tally.size + 1");
  edit("Start over", "Forget them");
  write(wrong, section("throws", "-  return total;", "+  throw 1;") + section("keeps", `-${clear}`));
  const before = read(wrong);
  const { problems } = update();
  expect(problems).toEqual([
    expect.stringContaining(`${wrong}:3: throws and the edit both change tally.ts at line 8.`),
  ]);
  expect(read(wrong)).toBe(before.replace("Start over", "Forget them"));
  expect(update()).toMatchObject({ paths: [], problems });
});

test("a new name that a patch already uses needs a person", () => {
  edit("total", "twice");
  expect(update().problems).toEqual([expect.stringContaining("doubles declares its own `twice`")]);
});

test("a merge that leaves a patch using a deleted variable needs a person", () => {
  edit("  const total = tally.size + 1;\n", "");
  edit("return total", "return tally.size + 1");
  edit("Start over", "Forget them");
  write(wrong, section("adds", ` ${clear}`, "+  seen.add(String(total));"));
  expect(update()).toMatchObject({
    paths: [],
    problems: [expect.stringContaining("Cannot find name 'total'")],
  });
});

test("a patch on an alternative follows that, and steps follow the stubs", () => {
  const first = ["-  return total;", "+  return +total;"];
  const second = ["-  return +total;", "+  return -total;"];
  write(`${suite}/right/changes.md`, section("plus", ...first));
  write(wrong, section("minus on right/plus", ...second));
  write(`${suite}/stubs.json`, formatStubFile({ "tally.ts": code }));
  write(`${suite}/steps/1-tally.md`, section("step-1", ...first) + section("step-2", ...second));
  stage();
  edit("total", "sum");
  expect(update().carried).toEqual(["right/plus", "wrong/minus"]);
  edit("total", "result", `${suite}/stubs.json`);
  expect(update().carried).toEqual(["90.1/step-1", "90.1/step-2"]);
  expect(read(`${suite}/steps/1-tally.md`)).toContain("+  return -result;");
});

test("equivalent mutants follow a rename but no other edit, and a hint is named", () => {
  const mutants = `${suite}/equivalent-mutants.md`;
  write(mutants, "- `tally.ts` in `const total = tally.size + 1;`: `tally.size + 1` → `tally.size - 1`\n");
  write(`${suite}/hints.md`, "Clear `seen`.\nRead `tally.size`.\n");
  edit("size", "votes");
  expect(update().staleQuotes).toEqual([`${suite}/hints.md:2: \`tally.size\``]);
  expect(read(mutants).match(/votes/g)).toHaveLength(3);
  edit("+ 1", "+ 2");
  expect(update().problems).toEqual([
    expect.stringContaining(`${mutants}:1: The code of this mutant has changed`),
  ]);
});

test("a name that is destructured from another value is no rename", () => {
  edit("const total = tally.size + 1", "const { size: total } = tally");
  stage();
  edit("{ size: total } = tally", "{ size: known } = seen");
  edit("return total", "return known");
  edit("Start over", "Forget them");
  expect(update().problems.join()).toContain("returns-early would give it an error");
});

test("a patch that uses a field which the protocol has lost needs a person", () => {
  write(`exercises/${slug}/protocol.ts`, "export interface Tally { votes: number }");
  edit(
    "interface Tally {\n  size: number;\n}",
    `import type { Tally } from "../../exercises/${slug}/protocol.ts";`,
  );
  stage();
  edit("size", "votes");
  edit("Start over", "Forget them");
  expect(update().problems).toEqual([expect.stringContaining("Property 'size' does not exist")]);
});

test("without Git, an edit since a passing check is carried", () => {
  rmSync(join(root, ".git"), { recursive: true });
  expect(carryEdits(root, slug, false).problems).toEqual([]);
  edit("Start over", "Forget them");
  expect(update().carried).toEqual(["wrong/returns-early"]);
});

test("without Git or an earlier check, the error says what is missing", () => {
  rmSync(join(root, ".git"), { recursive: true });
  edit("Start over", "Forget them");
  expect(update().problems).toEqual([expect.stringContaining("needs the old code from Git")]);
  expect(read(wrong)).toBe(patches);
});

test("an edit reaches the baseline of a file of exploits, and the exploits that patch it", () => {
  const path = `${folders.exploits}/${slug}/tally.md`;
  const exploits =
    section("baseline", "-  return total;", "+  return total - 1;") +
    section("cheats", "-  return total - 1;", "+  return total + seen.size;");
  write(path, exploits);
  commit();
  edit("total", "sum");
  expect(update()).toMatchObject({
    carried: expect.arrayContaining(["exploits/tally/baseline", "exploits/tally/cheats"]),
    problems: [],
  });
  expect(read(path)).toBe(exploits.replaceAll("total", "sum"));
});

test("a test's string is named if it quotes lost code, even across lines, but a comment isn't", () => {
  const path = `${suite}/checks/tally.test.ts`;
  write(path, '// It used to say "return total".\nsolution.replace("Start over.\\n  return total;", "");\n');
  edit("total", "sum");
  expect(update().staleQuotes).toEqual([`${path}:2: \`Start over.\``]);
});
