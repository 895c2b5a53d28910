import { existsSync, readFileSync, statSync } from "node:fs";
import { builtinModules } from "node:module";
import { dirname, join } from "node:path";
import { getCommandFile, listCommands } from "../../course/commands.mjs";
import { listFiles } from "./leak-scan.ts";

/** The grader without suites and without what only authors and instructors need. */
export interface Machinery {
  /** "grader/runner/pool.ts" */
  readonly paths: readonly string[];
  /** The packages that these files import. */
  readonly packages: ReadonlySet<string>;
}

/** What the door opens, what suites and questions are written with, and what is read and not imported. */
const roots = [
  "grader/cli.mjs",
  ...listCommands(({ audience, needsClone }) => audience === "learner" && !needsClone).map(getCommandFile),
  "grader/testkit/index.ts",
  "grader/practice/quiz/question-run.ts",
  "grader/practice/quiz/choices.ts",
  "grader/report/report.schema.json",
];
const folders = ["grader/replay/viewer/client"];

/**
 * Everything that the learner's commands need, found by following imports and the names of files: what none of them
 * names does not get into a handout.
 */
export function collectGraderFiles(root: string): Machinery {
  const packages = new Set<string>();
  const paths = new Set<string>();
  const visit = (path: string) => {
    if (paths.has(path)) return;
    paths.add(path);
    if (!/\.(ts|mjs|cjs|js)$/.test(path)) return;
    for (const literal of literalsIn(readFileSync(join(root, path), "utf8"))) {
      const isWhole = literal.startsWith("grader/");
      const file = isWhole ? literal : join(dirname(path), literal).replaceAll("\\", "/");
      if (file.startsWith("grader/") && isFile(join(root, file))) {
        if (!isForeign(file)) visit(file);
      } else {
        const name = packageOf(literal);
        if (name !== undefined) packages.add(name);
      }
    }
  };
  const whole = folders.flatMap((folder) => listFiles(root, folder));
  for (const path of [...roots, ...whole.filter((name) => !name.endsWith(".test.ts"))]) visit(path);
  return { paths: [...paths].sort(), packages };
}

/** Returns whether a file needs a full clone, and so stays out of handouts even if another file names it. */
function isForeign(path: string): boolean {
  return /^grader\/(suites|practice\/properties)\//.test(path);
}

/** Strings that could be the name of a file or of a package. */
function literalsIn(text: string): string[] {
  return [...text.matchAll(/(["'`])([@./\w-]+)\1/g)].map(([, , literal]) => literal as string);
}

/** "typescript" for "typescript/package.json". Whether there is such a package, package.json knows. */
function packageOf(literal: string): string | undefined {
  const [, name] = /^((?:@[a-z0-9-]+\/)?[a-z0-9][a-z0-9.-]*)(?:\/|$)/.exec(literal) ?? [];
  return name === undefined || builtinModules.includes(name) ? undefined : name;
}

function isFile(path: string): boolean {
  return existsSync(path) && statSync(path).isFile();
}
