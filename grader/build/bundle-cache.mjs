/*
 * Makes plain JavaScript of the grader's TypeScript, once for each state of its sources, and keeps it in .workbook/built. This file is
 * JavaScript itself, because a learner's command must not wait for what reads TypeScript.
 */
import { createHash } from "node:crypto";
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { basename, dirname, join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { Script } from "node:vm";
import { getCommandFile, listCommands } from "../course/commands.mjs";

const here = fileURLToPath(import.meta.url);
const project = join(dirname(here), "..", "..");
const cache = join(project, ".workbook", "built");

/** Programs of the grader's own. */
const programs = {
  worker: "grader/runner/worker/main.ts",
  "cluster-node": "grader/real/cluster/node-main.ts",
  compiler: "grader/compiler/subprocess-main.ts",
  "book-server": "grader/web/vite.config.ts",
};
const inSandboxes = {
  sandbox: "grader/runner/sandbox/main.ts",
  probes: "grader/runner/sandbox/escape-probes.ts",
};

const workerFolder = dirname(programs.worker);
const sharedModulesFile = join(project, workerFolder, "shared-modules.ts");

/**
 * What runs in a sandbox: "sandbox" or "probes". As a short script it starts in three quarters of the time that a module takes. The script
 * is strict, because otherwise the work could reach the functions that call it.
 */
export async function bundleSandboxProgram(name) {
  const options = {
    format: "cjs",
    platform: "node",
    // Names stay, because errors tell them.
    minify: { compress: true, mangle: false, codegen: true },
    resolveId: (id) => (id.startsWith("node:") ? { id, external: true } : undefined),
  };
  const text = exportsOf(join(project, inSandboxes[name]));
  return await kept(`${name}.cjs`, text, options, (code) => `"use strict";${code}`);
}

/** A program of the grader's own, by its name above, as a module. */
export async function bundleProgram(name) {
  return await kept(`${name}.mjs`, exportsOf(join(project, programs[name])), programOptions);
}

/** Bundles the CLI. The bundle exports `main`, and `files`, which has a loader for each bundled command. */
export async function bundleCli() {
  const files = listCommands(({ bundled }) => bundled)
    .map((name) => [name, join(project, getCommandFile(name))])
    // Handouts omit some commands.
    .filter(([, path]) => existsSync(path));
  const text = exportsOf(join(project, "grader/cli/main.ts")) + tableOf(files);
  return await kept("cli.mjs", text, programOptions);
}

const programOptions = {
  format: "es",
  platform: "node",
  resolveId: (id) => (/^[a-z@]/.test(id) ? { id, external: true } : undefined),
};

/** The script of the page that shows a run. */
export async function bundleViewer() {
  const text = `import ${JSON.stringify(join(project, "grader/replay/viewer/client/main.ts"))};`;
  return await kept("picture.js", text, {
    format: "iife",
    platform: "browser",
    minify: true,
    resolveId() {},
  });
}

/**
 * A chapter's suites and scenarios as one script. Its `files` has a function for each, by the part's number or by the names "scenarios" and
 * "questions", that brings it to life.
 */
export async function bundleSuites(root, slug) {
  const folder = join(root, "grader", "suites", slug);
  const files = readdirSync(folder).flatMap((name) => {
    const [, part, scenarios] = /^(?:(\d+)-.*\.test|(scenarios|questions))\.ts$/.exec(name) ?? [];
    const key = part ?? scenarios;
    return key === undefined ? [] : [[key, join(folder, name)]];
  });
  return await kept(`${slug}.cjs`, tableOf(files), { ...besideWork, cwd: root });
}

/** Bundles a module that exports a task, for a worker to load. */
export async function bundleTask(file) {
  return await kept(`${basename(file, ".ts")}.cjs`, exportsOf(file), besideWork);
}

/** What a chapter's protocol exports besides types. */
export async function bundleProtocol(root, slug) {
  return await kept(
    `${slug}-protocol.cjs`,
    exportsOf(join(root, "exercises", slug, "protocol.ts")),
    besideWork,
  );
}

/** A chapter's rubric as JSON. */
export async function bundleRubric(root, slug) {
  const text = `export { default } from ${JSON.stringify(join(root, "grader", "suites", slug, "rubric.ts"))};`;
  return await kept(`${slug}-rubric.json`, text, besideWork, (script) => {
    const exports = {};
    new Script(`(function (exports) { ${script}\n})`).runInThisContext()(exports);
    return JSON.stringify(exports.default);
  });
}

/** A text that is no file, such as an example of a chapter, as a script. */
export async function bundleText(text) {
  return (await bundle(text, besideWork)).code;
}

/** Scripts that a fork brings to life again and again. It gives them lib, the work, and those of its own modules that they import. */
const besideWork = {
  format: "cjs",
  platform: "node",
  minify: "dce-only",
  resolveId(id, importer) {
    if (/^[a-z#]/.test(id)) return { id, external: true };
    if (!id.startsWith(".")) return undefined;
    const path = join(dirname(importer), id);
    // Only the end of the path is compared, because the handout branches are built from a copy of the project.
    if (!dirname(path).endsWith(join("/", workerFolder))) return undefined;
    if (listSharedModules().includes(basename(path))) return { id: "workbook:worker", external: true };
    throw new Error(`${importer} imports ${id}, which workers don't share: add it to ${sharedModulesFile}.`);
  },
};

/** Returns the names of the files that the worker's shared-modules.ts re-exports. */
function listSharedModules() {
  const exports = readFileSync(sharedModulesFile, "utf8").matchAll(/^export \* from "\.\/(.+)";/gm);
  return [...exports].map(([, file]) => file);
}

const exportsOf = (path) => `export * from ${JSON.stringify(path)};`;

function tableOf(files) {
  const entries = files.map(([key, path]) => `${JSON.stringify(key)}: () => import(${JSON.stringify(path)})`);
  return `export const files = { ${entries.join(", ")} };`;
}

/** The path of what is made of a text and all that it imports: made anew when one of these files has changed. */
async function kept(name, text, options, finish = (code) => code) {
  const key = `${hashOf([text]).slice(0, 6)}-${name}`;
  const list = join(cache, `${key}.sources`);
  const pathFor = (sources) =>
    join(cache, `${hashOf([text, ...[here, sharedModulesFile, ...sources].map(hashOfFile)])}-${key}`);
  const known = existsSync(list) ? pathFor(readFileSync(list, "utf8").split("\n")) : undefined;
  if (known !== undefined && existsSync(known)) return known;
  const { code, sources } = await bundle(text, options);
  const path = pathFor(sources);
  mkdirSync(cache, { recursive: true });
  writeWhole(path, finish(code));
  writeWhole(list, sources.join("\n"));
  removeOld(key, path);
  return path;
}

function hashOf(texts) {
  const hash = createHash("sha256");
  for (const text of texts) hash.update(text).update("\0");
  return hash.digest("hex").slice(0, 16);
}

/** A grader asks for the same hundred sources before each piece of work, so it reads a file again only if the file has changed. */
const hashes = new Map();
/** Some file systems count time in such steps. A younger file could change again, and keep its time. */
const tickMs = 2_000;

function hashOfFile(path) {
  const file = statSync(path, { throwIfNoEntry: false });
  if (!file) return path;
  const stamp = `${file.ino} ${file.size} ${file.mtimeMs} ${file.ctimeMs}`;
  if (hashes.get(path)?.stamp === stamp) return hashes.get(path).hash;
  const isSettled = Date.now() - Math.max(file.mtimeMs, file.ctimeMs) > tickMs;
  const hash = hashOf([readFileSync(path)]);
  if (isSettled) hashes.set(path, { stamp, hash });
  return hash;
}

/** All of it at once: another grader may be reading. */
function writeWhole(path, text) {
  writeFileSync(`${path}.${process.pid}`, text);
  renameSync(`${path}.${process.pid}`, path);
}

const hourMs = 60 * 60 * 1000;

/** Removes earlier states, but for those that a grader at work may still ask for, and what was built of folders that are gone since. */
function removeOld(key, current) {
  for (const name of readdirSync(cache)) {
    const path = join(cache, name);
    if (path === current) continue;
    const keptMs = name.endsWith(`-${key}`) ? hourMs : 7 * 24 * hourMs;
    const { mtimeMs = Number.POSITIVE_INFINITY } = statSync(path, { throwIfNoEntry: false }) ?? {};
    if (Date.now() - mtimeMs > keptMs) rmSync(path, { force: true });
  }
}

/** Makes one script of a text and all that it imports, and names the files that it was made of. */
async function bundle(text, { format, platform, minify = false, cwd = project, resolveId }) {
  const { rolldown } = await import("rolldown");
  const entry = "\0entry";
  const build = await rolldown({
    input: { entry },
    // Comments name the files from here, so that a sealed suite is the same wherever the project lies.
    cwd,
    platform,
    tsconfig: false,
    logLevel: "silent",
    plugins: [
      {
        name: "workbook:names",
        resolveId: (id, importer) => {
          if (id === entry) return id;
          const outside = resolveId(id, importer);
          if (outside) return outside;
          const [, lib] = /^#lib\/([a-z]+)$/.exec(id) ?? [];
          if (lib) return join(project, "lib", lib, "index.ts");
          return id.startsWith(".") ? join(dirname(importer), id) : id;
        },
        // The project may lie in a folder with "?" in its name, which a bundler takes for a question.
        load: (id) => {
          const code = id === entry ? text : readFileSync(id, "utf8");
          return { code, moduleType: id.endsWith(".mjs") ? "js" : "ts" };
        },
        transform: (code, id) => placed(code, id),
      },
    ],
  });
  try {
    // A page's script gives nothing to anyone; of the others each export has its name, "default" too.
    const exports = format === "iife" ? "none" : "named";
    const { output } = await build.generate({ format, minify, codeSplitting: false, exports });
    const [{ code, moduleIds }] = output;
    return { code, sources: moduleIds.filter((id) => !id.startsWith("\0")) };
  } finally {
    await build.close();
  }
}

/** Modules think that they are where their sources lie. */
function placed(code, id) {
  if (id.startsWith("\0") || !code.includes("import.meta.")) return null;
  const known = { dirname: dirname(id), filename: id, url: pathToFileURL(id).href };
  return code.replace(/\bimport\.meta\.(dirname|filename|url)\b/g, (_all, name) =>
    JSON.stringify(known[name]),
  );
}
