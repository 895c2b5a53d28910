import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { ensurePackages } from "./install-packages.mjs";

afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
});

/** Creates a project that needs `a` for learners and `b` for maintainers, and an npm that records its arguments. */
function createProject(installed: readonly string[], npmStatus = 0) {
  const root = mkdtempSync(join(tmpdir(), "workbook-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  writeFileSync(join(root, "package.json"), '{"dependencies":{"a":"1"},"devDependencies":{"b":"1"}}');
  for (const name of installed) {
    mkdirSync(join(root, "node_modules", name), { recursive: true });
    writeFileSync(join(root, "node_modules", name, "package.json"), "{}");
  }
  writeFileSync(
    join(root, "npm-cli.js"),
    `require("fs").writeFileSync("args", process.argv.slice(2, -2).join(" ")); process.exit(${npmStatus});`,
  );
  vi.stubEnv("npm_execpath", join(root, "npm-cli.js"));
  vi.spyOn(console, "error").mockImplementation(() => {});
  const argsFile = join(root, "args");
  return { root, readNpmArgs: () => (existsSync(argsFile) ? readFileSync(argsFile, "utf8") : undefined) };
}

test.each([
  ["learner", [], "ci --omit=dev"],
  ["all", [], "ci --include=dev"],
  ["learner", ["a"], undefined],
  ["learner", ["b"], "install --no-save --include=dev"],
  ["all", ["a"], "install --no-save --include=dev"],
  ["all", ["a", "b"], undefined],
] as const)("for the scope %s with %j installed, npm gets %s", async (scope, installed, args) => {
  const { root, readNpmArgs } = createProject(installed);
  expect(await ensurePackages(scope, root)).toBeUndefined();
  expect(readNpmArgs()).toBe(args);
});

test("says what to run if the installation fails, or if npm didn't start the command", async () => {
  const { root } = createProject(["a"], 1);
  expect(await ensurePackages("all", root)).toContain("run `npm install --no-save --include=dev`");
  vi.stubEnv("npm_execpath", undefined);
  expect(await ensurePackages("all", root)).toContain("Run `npm install --no-save --include=dev`");
});
