import { cpSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { transformSync } from "rolldown/utils";
import { expect, test } from "vitest";
import { folders, projectRoot } from "#engine/course/paths.ts";
import { runProcessSync } from "#support/subprocess.ts";
import { createTestFolder } from "#support/test-folder.ts";

const read = (path: string) => readFileSync(join(projectRoot, path), "utf8");
const { engines, scripts } = JSON.parse(read("package.json"));
const checkFile = "grader/engine/build/check-node.mjs";
const entryPoints = ["grader/cli.mjs", "grader/engine/build/install-all.mjs", checkFile];

const groups = readdirSync(join(projectRoot, folders.optional)).map((name) => `${folders.optional}/${name}`);
const locks = [".", ...groups].map((folder) => {
  const packages: { [path: string]: { engines?: { node?: string }; optionalDependencies?: object } } =
    JSON.parse(read(`${folder}/package-lock.json`)).packages;
  return { folder, packages };
});

// npm silently leaves out a binary that it can't find, and then the lock file doesn't install.
test.each(locks)("the lock file in $folder has the binaries for every platform", ({ packages }) => {
  const names = Object.values(packages).flatMap((entry) => Object.keys(entry.optionalDependencies ?? {}));
  const paths = Object.keys(packages);
  expect(names.filter((name) => !paths.some((path) => path.endsWith(`node_modules/${name}`)))).toEqual([]);
});

test("every locked package supports the oldest Node that package.json allows", () => {
  const ranges = locks.flatMap(({ packages }) =>
    Object.values(packages).flatMap((entry) => entry.engines?.node ?? []),
  );
  // check-node.mjs compares only the major version.
  expect(engines.node).toMatch(/^>=\d+\.0\.0$/);
  const oldest = Number(/\d+/.exec(engines.node)?.[0]);
  const allowsOldest = (clause: string) => {
    const [major = 0, ...rest] = clause.match(/\d+/g)?.map(Number) ?? [];
    return major === oldest ? rest.every((part) => part === 0) : major < oldest && /^\s*(>=|\*)/.test(clause);
  };
  expect(ranges.filter((range) => !range.split("||").some(allowsOldest))).toEqual([]);
});

test("every script starts with an entry point", () => {
  const isChecked = (name: string): boolean => {
    const line: string = scripts[name];
    const [, delegate] = /^npm run --silent (\S+)/.exec(line) ?? [];
    return delegate ? isChecked(delegate) : entryPoints.some((path) => line.startsWith(`node ${path}`));
  };
  expect(Object.keys(scripts).filter((name) => !isChecked(name))).toEqual([]);
});

test.each(entryPoints)("%s loads nothing that Node 12 can't parse before the check", (path) => {
  const source = read(path);
  const compile = (target: string) => transformSync(path, source, { target }).code;
  expect(compile("es2019")).toBe(compile("esnext"));
  expect(source).not.toMatch(/^\S.*\bawait\b(?!`)/m);
  const imports = [...source.matchAll(/^import .*"(.+)";$/gm)].map(([, specifier]) => specifier);
  // Every version has "fs", but only without its prefix.
  expect(imports.filter((specifier) => specifier !== "fs")).toEqual(
    path === checkFile ? [] : [expect.stringMatching(/\/check-node\.mjs$/)],
  );
});

test.each(entryPoints)("%s refuses an unsupported Node in one sentence", (path) => {
  const pretend = 'Object.defineProperty(process.versions, "node", { value: "25.9.0" })';
  const args = [`--import=data:text/javascript,${encodeURIComponent(pretend)}`, path, "grade"];
  const { status, stdout, stderr } = runProcessSync(process.execPath, args, { cwd: projectRoot });
  expect({ status, stdout }).toEqual({ status: 2, stdout: "" });
  expect(stderr).toMatch(
    /^This is Node 25\.9\.0, but the workbook needs 26 or later, .+ https:\/\/nodejs\.org\.\n$/,
  );
});

test.each(entryPoints)("%s refuses a Node that can't run TypeScript in one sentence", (path) => {
  const { status, stderr } = runProcessSync(process.execPath, ["--no-strip-types", path, "grade"], {
    cwd: projectRoot,
  });
  expect([status, stderr]).toEqual([2, expect.stringMatching(/^This Node .* TypeScript .*nodejs\.org\.\n$/)]);
});

test.each(["--no-strip-types", "--no-experimental-strip-types"])(
  "a command names %s in NODE_OPTIONS",
  (flag) => {
    const env = { ...process.env, NODE_OPTIONS: `--no-warnings ${flag}` };
    const { status, stderr } = runProcessSync(process.execPath, ["grader/cli.mjs", "path"], {
      cwd: projectRoot,
      env,
    });
    expect([status, stderr]).toEqual([
      2,
      expect.stringMatching(`^.* remove ${flag} from .* NODE_OPTIONS\\.\n$`),
    ]);
  },
);

test.each(entryPoints)("%s refuses a workbook below node_modules in one sentence", (path) => {
  const root = join(createTestFolder(), "node_modules/workbook");
  for (const file of ["package.json", ...entryPoints]) cpSync(join(projectRoot, file), join(root, file));
  const { status, stderr } = runProcessSync(process.execPath, [path, "path"], { cwd: root });
  expect([status, stderr]).toEqual([2, expect.stringMatching(/^.* named node_modules, so move .*\n$/)]);
});
