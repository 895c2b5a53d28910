/*
 * Applies the rules of test-groups.ts to a change. An import graph wouldn't do, because tests also start commands, read
 * files, and find chapters by convention.
 */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { resolveFileImport } from "#engine/build/import-paths.ts";
import { listChapters } from "#engine/course/chapters.ts";
import { listLayerSlugs } from "#engine/course/layers.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { type CheckGroup, indirectUses, selectableSteps, selectionRules, testGroups } from "./test-groups.ts";

/** Maps each selected test file or step to a pattern for the titles of the tests to run. The empty pattern matches all. */
type CheckSelection = Map<string, string>;

/** Returns the group of a test file. A step is a group of its own. */
export function findGroup(check: string): CheckGroup {
  return (Object.entries(testGroups).find(([, files]) => files.test(check))?.[0] ?? check) as CheckGroup;
}

/** Returns a pattern for the titles that name one of these chapters, or no chapter at all. */
export function matchTitles(slugs: readonly string[]): string {
  const toPattern = (some: readonly string[]) =>
    some.map((slug) => `${slug}|\\b${slug.slice(0, 2)}(/|\\.\\d\\b)`).join("|");
  return `${toPattern(slugs)}|^(?!.*(${toPattern(listChapters(projectRoot))}))`;
}

/** Reads a test file along with the helpers that it imports, whose names start with "test-". */
function readWithHelpers(file: string): string {
  const text = readFileSync(join(projectRoot, file), "utf8");
  const helpers = (text.match(/(?<=from ")[.#][^"]*\/test-[\w-]+\.ts/g) ?? [])
    .map((specifier) => join(projectRoot, resolveFileImport(file, specifier) ?? specifier))
    .filter((path) => existsSync(path));
  return [file, text, ...helpers.map((path) => readFileSync(path, "utf8"))].join("\n");
}

/** Returns what a test would contain if it used the thing that a rule captured, and the titles of the tests that may use it. */
function describeUse(captured: { readonly [name: string]: string } = {}): {
  mention: RegExp;
  titles: string;
} {
  const { chapter, file, package: name } = captured;
  if (!chapter) return { mention: new RegExp(RegExp.escape(file ?? `#${name}/`)), titles: "" };
  const slugs = listChapters(projectRoot).filter((slug) =>
    [slug, ...listLayerSlugs(slug)].some((used) => used.startsWith(chapter)),
  );
  const number = `(${[chapter, ...slugs.map((slug) => slug.slice(0, 2))].join("|")})`;
  const everyChapter = "list(Core)?Chapters|listSourceFiles";
  return {
    mention: new RegExp(`\\b${number}(-[a-z]{3}|\\.\\d\\b|/[a-z])|"${number}"|${everyChapter}`),
    titles: slugs.length > 0 ? matchTitles(slugs) : "",
  };
}

/** Selects among the test files of all tiers, and among the steps. A file of the full tier is selected only by a change to itself. */
export function selectTests(changedPaths: readonly string[], testFiles: readonly string[]): CheckSelection {
  const checks = [...testFiles.filter((file) => !file.endsWith(".full.test.ts")), ...selectableSteps];
  const sources = new Map<string, string>();
  const patterns = new Map<string, Set<string>>();
  const select = (check: string, titles = "") => patterns.getOrInsert(check, new Set()).add(titles);
  for (const check of checks) if (findGroup(check) === "conventions") select(check);
  for (const path of changedPaths) {
    if (testFiles.includes(path)) {
      select(path);
      continue;
    }
    const rule = selectionRules.find(({ paths }) => paths.test(path));
    const { mention, titles } = describeUse(rule?.paths.exec(path)?.groups);
    for (const check of checks) {
      const group = findGroup(check);
      const contains = (pattern: RegExp) => pattern.test(sources.getOrInsertComputed(check, readWithHelpers));
      const isAffected =
        !rule ||
        rule.groups.includes(group) ||
        (rule.searched.includes(group) && contains(mention)) ||
        (rule.readers && group !== check && contains(rule.readers)) ||
        indirectUses.some(([paths, users]) => paths.test(path) && users.test(check));
      // A chapter's cluster may run another's code, and quick tests, such as those of its links, may read other chapters.
      const skipsTitles =
        group === "grading" || group === check || (group !== "cluster" && check.includes(".slow."));
      if (isAffected) select(check, skipsTitles ? titles : "");
    }
  }
  return new Map([...patterns].map(([check, all]) => [check, all.has("") ? "" : [...all].join("|")]));
}
