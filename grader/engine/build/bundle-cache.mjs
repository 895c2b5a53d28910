/*
 * Bundles the grader's TypeScript into JavaScript, and caches the bundles in .workbook/cache/built under a hash of their
 * sources. This file is plain JavaScript so that commands can start without loading a TypeScript loader.
 */

import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, utimesSync } from "node:fs";
import { SourceMap } from "node:module";
import { basename, dirname, isAbsolute, join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { Script } from "node:vm";
import { removePath, replaceFile } from "#support/move-file.mjs";
import { findChapterFiles, inlineChapterFiles } from "./chapter-files.mjs";
import { locateImport, resolveFileImport } from "./import-paths.mjs";
import { cachePath } from "./state-folders.mjs";

const thisFile = fileURLToPath(import.meta.url);
const projectRoot = join(dirname(thisFile), "../../..");

/** The entry points of the programs that `bundleProgram` can build. */
const programs = {
  worker: "grader/engine/runner/worker/main.ts",
  "cluster-node": "grader/cluster/node-main.ts",
  "history-checker": "grader/history/checker-main.ts",
  "history-viewer": "grader/viewer/history-html.tsx",
  "sql-engine": "grader/cluster/sql/engine-main.ts",
  compiler: "grader/engine/runner/sandbox/compiler-main.ts",
  "find-submission": "grader/classroom/gradebook/find-submission.ts",
  "class-job": "grader/classroom/grading/job-main.ts",
  "update-finisher": "grader/update/finish-main.ts",
  tokenizer: "grader/classroom/similarity/tokenize-main.ts",
  "change-finder": "grader/classroom/interviews/list-changes-main.ts",
  "book-server": "grader/book/vite.config.ts",
  "book-bundler": "grader/book/site/build-bundle.ts",
  "book-renderer": "grader/book/site/build-text.ts",
};
const sandboxPrograms = {
  sandbox: "grader/engine/runner/sandbox/main.ts",
  escapes: "grader/engine/runner/sandbox/escape-attempts.ts",
  intake: "grader/classroom/intake/reader-main.ts",
};

const workerFolder = dirname(programs.worker);
const sharedModulesFile = join(projectRoot, workerFolder, "shared-modules.ts");
/** A change to one of these can change any bundle. */
const bundlerFiles = [
  thisFile,
  ...["chapter-files.mjs", "import-paths.mjs"].map((name) => join(dirname(thisFile), name)),
  sharedModulesFile,
];

/**
 * Bundles a program that runs inside a sandbox. The output is minified CommonJS, which starts about 25% faster than an
 * ES module. It must be strict: in sloppy mode, a submission could reach the functions that call it through `.caller`.
 */
export async function bundleSandboxProgram(name) {
  const options = {
    format: "cjs",
    platform: "node",
    // Identifiers aren't mangled, because they appear in error messages.
    minify: { compress: true, mangle: false, codegen: true },
    // The reader of uploads shares a module with code that builds bundles, but never loads the bundler.
    resolveId: (id) => (id.startsWith("node:") || id === "rolldown" ? { id, external: true } : undefined),
  };
  const text = createReexport(join(projectRoot, sandboxPrograms[name]));
  return await getCachedBundle(`${name}.cjs`, text, options, (code) => `"use strict";${code}`);
}

/** Bundles one of the grader's own programs as an ES module. */
export async function bundleProgram(name) {
  const text = createReexport(join(projectRoot, programs[name]));
  return await getCachedBundle(`${name}.mjs`, text, programOptions);
}

/** Bundles the thread that finds language traps, and the rules that it loads. */
export async function bundleTrapFinder() {
  const folder = join(projectRoot, "grader/engine/compiler/traps");
  const bundle = (name, file) =>
    getCachedBundle(name, createReexport(join(folder, file)), { ...programOptions, format: "cjs" });
  return {
    main: await bundle("trap-thread.cjs", "thread-main.ts"),
    rules: await bundle("traps.cjs", "inspect-files.ts"),
  };
}

/**
 * Bundles the CLI with one command, so that no command pays for loading the others. The bundle exports `main`, and
 * `files.command`, which loads the command.
 */
export async function bundleCli(file) {
  // Handouts omit some commands.
  const files = [["command", join(projectRoot, file)]].filter(([, path]) => existsSync(path));
  const text = createReexport(join(projectRoot, "grader/cli/main.ts")) + createLoaderTable(files);
  return await getCachedBundle(`cli-${basename(file, ".ts")}.mjs`, text, programOptions);
}

/** On Windows, a path can start with a lowercase letter too: VS Code's terminal calls the drive `c:`. */
const isPackageName = (id) => /^[a-z@]/.test(id) && !isAbsolute(id);

const programOptions = {
  format: "es",
  platform: "node",
  resolveId: (id) => (isPackageName(id) ? { id, external: true } : undefined),
};

/** Bundles the browser script of the trace viewer, with the scene that the file at `scenePath` exports, if any. */
export async function bundleViewer(scenePath) {
  const text = [
    `import { startViewer } from ${JSON.stringify(join(projectRoot, "grader/viewer/client/main.tsx"))};`,
    scenePath ? `import { scene } from ${JSON.stringify(scenePath)};` : "const scene = undefined;",
    "startViewer(scene);",
  ].join("\n");
  const options = { format: "iife", platform: "browser", minify: true, resolveId() {} };
  return await getCachedBundle("viewer.js", text, options);
}

/**
 * Bundles a chapter's test files, scenarios and questions. The bundle exports `files`, which maps each part number, and
 * the keys "scenarios" and "questions", to a function that imports the file. The files get testkit from
 * "workbook:testkit", so that a worker can reuse one instance of it, which it loads through the key "testkit".
 */
export async function bundleSuites(root, slug) {
  return await getCachedBundle(`${slug}.cjs`, ...planSuitesBundle(root, slug));
}

function planSuitesBundle(root, slug) {
  const folder = join(root, "grader", "suites", slug);
  const files = readdirSync(folder).flatMap((name) => {
    const [, part, scenarios] = /^(?:(\d+)-.*\.test|(scenarios|questions))\.ts$/.exec(name) ?? [];
    const key = part ?? scenarios;
    return key === undefined ? [] : [[key, join(folder, name)]];
  });
  for (const name of ["scenarios", "questions"]) {
    const index = join(folder, name, "index.ts");
    if (existsSync(index)) files.push([name, index]);
  }
  const testkit = join(root, "grader/engine/testkit/index.ts");
  if (existsSync(testkit)) files.push(["testkit", testkit]);
  const resolveId = async (id, importer) => {
    if (await needsVitestApi(id, importer))
      return join(existsSync(testkit) ? root : projectRoot, vitestApiFile);
    if (id === testkit && importer !== entry) return { id: "workbook:testkit", external: true };
    return workerScriptOptions.resolveId(id, importer);
  };
  return [createLoaderTable(files), { ...workerScriptOptions, cwd: root, resolveId }];
}

export const vitestApiFile = "grader/engine/testkit/vitest-api.ts";

export async function needsVitestApi(id, importer = "") {
  if (id !== "vitest" || !/[\\/]grader[\\/]suites[\\/]/.test(importer)) return false;
  const { parseSync, Visitor } = await import("rolldown/utils");
  let isNeeded = false;
  const checkImport = ({ source, specifiers = [{}] }) => {
    const isPlain = ({ imported, local }) =>
      ["describe", "test"].includes(imported?.name) && local.name === imported.name;
    isNeeded ||= source?.value === "vitest" && !specifiers.every(isPlain);
  };
  new Visitor({
    ImportDeclaration: checkImport,
    ExportNamedDeclaration: checkImport,
    ExportAllDeclaration: checkImport,
    MemberExpression({ object, property }) {
      isNeeded ||= object.name === "test" && property.name === "each";
    },
  }).visit(parseSync(importer, readFileSync(importer, "utf8")).program);
  return isNeeded;
}

export async function findSuiteLine(root, slug, frames) {
  const [text, options] = planSuitesBundle(root, slug);
  const { map } = await bundle(text, { ...options, output: { sourcemap: "hidden", dir: root } });
  const sourceMap = new SourceMap(JSON.parse(map.toString()));
  const origins = frames.map(([line, column]) => sourceMap.findOrigin(line, column));
  const origin = origins.find(({ fileName }) => fileName?.includes("grader/suites/"));
  return origin && `${origin.fileName}:${origin.lineNumber}`;
}

/** Bundles a module that exports a task, for a worker to load. */
export async function bundleTask(file) {
  return await getCachedBundle(`${basename(file, ".ts")}.cjs`, createReexport(file), workerScriptOptions);
}

/** Bundles the run-time exports of a chapter's protocol.ts. The protocol of each layer is exported under its specifier. */
export async function bundleProtocol(root, slug, layers) {
  const getPath = (chapter) => join(root, "exercises", chapter, "protocol.ts");
  const namespaces = layers.map((layer) => `export * as "#protocol/${layer}" from "#protocol/${layer}";`);
  return await getCachedBundle(`${slug}-protocol.cjs`, createReexport(getPath(slug)) + namespaces.join(""), {
    ...workerScriptOptions,
    resolveId: (id, importer) =>
      id.startsWith("#protocol/") ? getPath(basename(id)) : workerScriptOptions.resolveId(id, importer),
  });
}

/** Evaluates a chapter's rubric and caches it as JSON. */
export async function bundleRubric(root, slug) {
  const text = `export { default } from ${JSON.stringify(join(root, "grader", "suites", slug, "rubric.ts"))};`;
  return await getCachedBundle(`${slug}-rubric.json`, text, workerScriptOptions, (script) => {
    const exports = {};
    new Script(`(function (exports) { ${script}\n})`).runInThisContext()(exports);
    return JSON.stringify(exports.default);
  });
}

/** Bundles TypeScript source code, such as an example from a chapter, and returns the bundled code. */
export async function bundleText(text) {
  return (await bundle(text, workerScriptOptions)).code;
}

/**
 * The options for scripts that a worker loads. Libraries, the submission and the worker's shared modules stay external,
 * because the worker supplies its own instances of them.
 */
const workerScriptOptions = {
  format: "cjs",
  platform: "node",
  minify: "dce-only",
  resolveId(id, importer) {
    if (isPackageName(id) || id.startsWith("#")) return { id, external: true };
    // Only the end of the path is compared, because the handout branches are built from a copy of the project.
    const [, file] = statefulModule.exec(id.replaceAll("\\", "/")) ?? [];
    if (file === undefined) return undefined;
    if (listSharedModules().includes(file)) return { id: "workbook:worker", external: true };
    throw new Error(
      `${importer} imports ${file}, which workers don't share: add it to ${sharedModulesFile}.`,
    );
  },
};

/** Matches the path of a module that may hold a worker's state. */
const statefulModule = /\/(grader\/engine\/(?:runner\/worker|testkit\/context)\/.+)/;

/** Returns the files that the worker's shared-modules.ts re-exports, relative to the project root. */
function listSharedModules() {
  const exports = readFileSync(sharedModulesFile, "utf8").matchAll(/^export \* from "(.+)";/gm);
  return [...exports].map(([, specifier]) =>
    resolveFileImport(`${workerFolder}/shared-modules.ts`, specifier),
  );
}

const createReexport = (path) => `export * from ${JSON.stringify(path)};`;

function createLoaderTable(files) {
  const entries = files.map(([key, path]) => `${JSON.stringify(key)}: () => import(${JSON.stringify(path)})`);
  return `export const files = { ${entries.join(", ")} };`;
}

/**
 * Returns the path of the bundle whose entry module has the code `text`, building it if necessary. The cache key covers
 * the contents of every file that the previous build included.
 */
async function getCachedBundle(name, text, options, postprocess = (code) => code) {
  const cacheFolder = cachePath(projectRoot, "built");
  const key = `${hashTexts([text]).slice(0, 6)}-${name}`;
  const sourceList = join(cacheFolder, `${key}.sources`);
  const getBundlePath = (sources, getHash = hashSource) =>
    join(cacheFolder, `${hashTexts([text, ...[...bundlerFiles, ...sources].map(getHash)])}-${key}`);
  const cached = existsSync(sourceList)
    ? getBundlePath(readFileSync(sourceList, "utf8").split("\n"))
    : undefined;
  if (cached !== undefined && existsSync(cached)) {
    for (const path of [cached, sourceList]) markAsUsed(path);
    return cached;
  }
  const { code, sources, hashes } = await bundle(text, options);
  // A file may have been saved again since the bundler read it.
  const path = getBundlePath(sources, (file) => hashes.get(file) ?? hashSource(file));
  mkdirSync(cacheFolder, { recursive: true });
  replaceFile(path, postprocess(code));
  replaceFile(sourceList, sources.join("\n"));
  evictOldBundles(key, path);
  return path;
}

/** A source with this prefix stands for a file in every chapter's folder, so that a new chapter changes the cache key. */
const everyChapter = "NN-slug/";

function hashSource(source) {
  if (!source.startsWith(everyChapter)) return hashFile(source);
  const files = [...findChapterFiles(source.slice(everyChapter.length))];
  return hashTexts(files.flatMap(([slug, path]) => [slug, hashFile(path)]));
}

export function hashTexts(texts) {
  const hash = createHash("sha256");
  for (const text of texts) hash.update(text).update("\0");
  return hash.digest("hex").slice(0, 16);
}

/** File hashes, memoized by inode, size and timestamps. The same sources are checked again for every submission. */
const fileHashes = new Map();
/**
 * The coarsest timestamp resolution of common file systems. A file that was modified more recently than this could
 * change again without getting a new timestamp, so its hash isn't memoized.
 */
const timestampResolutionMs = 2_000;

export function hashFile(path) {
  const file = statSync(path, { throwIfNoEntry: false });
  if (!file?.isFile()) return "missing";
  const stamp = [file.ino, file.size, file.mtimeMs, file.ctimeMs];
  const known = fileHashes.get(path);
  if (known?.stamp.every((value, i) => value === stamp[i])) return known.hash;
  const isStable = Date.now() - Math.max(file.mtimeMs, file.ctimeMs) > timestampResolutionMs;
  const hash = hashTexts([readFileSync(path)]);
  if (isStable) fileHashes.set(path, { stamp, hash });
  return hash;
}

const hourMs = 60 * 60 * 1000;

/** Postpones the eviction of a cache entry, whose path the caller may keep while it builds other bundles. */
function markAsUsed(path) {
  try {
    const now = new Date();
    utimesSync(path, now, now);
  } catch {
    // A read-only cache is still usable.
  }
}

/**
 * Deletes superseded versions of this bundle after one hour, by which time no running grader should need them, and all
 * other cache entries after a week. A bundle's age counts from the last request for it.
 */
function evictOldBundles(key, current) {
  const cacheFolder = dirname(current);
  for (const name of readdirSync(cacheFolder)) {
    const path = join(cacheFolder, name);
    if (path === current) continue;
    const maxAgeMs = name.endsWith(`-${key}`) ? hourMs : 7 * 24 * hourMs;
    const { mtimeMs = Number.POSITIVE_INFINITY } = statSync(path, { throwIfNoEntry: false }) ?? {};
    if (Date.now() - mtimeMs > maxAgeMs) removePath(path);
  }
}

/** The ID of the generated entry module. */
const entry = "\0entry";

/** Bundles the entry module `text` with its imports. Returns the code, and the paths and hashes of the files that it includes. */
async function bundle(
  text,
  { format, platform, minify = false, cwd = projectRoot, resolveId, output: extra },
) {
  const { rolldown } = await import("rolldown");
  const hashes = new Map();
  const recordSearch = (file) => hashes.set(everyChapter + file, hashSource(everyChapter + file));
  const build = await rolldown({
    input: { entry },
    // The output contains paths relative to `cwd`, so a sealed suite doesn't depend on where the project is checked
    // out.
    cwd,
    platform,
    tsconfig: false,
    transform: { jsx: { runtime: "automatic", importSource: "preact" } },
    logLevel: "silent",
    plugins: [
      {
        name: "workbook:resolve",
        resolveId: async (specifier, importer) => {
          if (specifier === entry) return entry;
          const id = locateImport(specifier, importer, cwd);
          const resolved = await resolveId(id, importer);
          if (resolved) return resolved;
          const [, lib] = /^#lib\/([a-z]+)$/.exec(id) ?? [];
          if (lib) return join(projectRoot, "lib", lib, "index.ts");
          return isPackageName(id) || id.startsWith(".") ? null : id;
        },
        // Read files here, because the bundler would treat a "?" in the project's path as the start of a query string.
        load: (id) => {
          const source = id === entry ? text : readFileSync(id, "utf8");
          hashes.set(id, hashTexts([source]));
          const code = inlineChapterFiles(source, recordSearch);
          return { code, moduleType: /\.m?js$/.test(id) ? "js" : id.endsWith(".tsx") ? "tsx" : "ts" };
        },
        transform: (code, id) => inlineImportMeta(code, id),
      },
    ],
  });
  try {
    // A browser script exports nothing. Elsewhere, "named" puts a default export at `exports.default`.
    const exports = format === "iife" ? "none" : "named";
    const { output } = await build.generate({ format, minify, codeSplitting: false, exports, ...extra });
    const [{ code, map }] = output;
    // The output's own list omits files that contribute no code, such as a protocol that has only types.
    return { code, map, hashes, sources: [...hashes.keys()].filter((id) => !id.startsWith("\0")).sort() };
  } finally {
    await build.close();
  }
}

/** Replaces `import.meta` paths with literals, so that bundled modules see the location of their source file. */
function inlineImportMeta(code, id) {
  if (id.startsWith("\0") || !code.includes("import.meta.")) return null;
  const values = { dirname: dirname(id), filename: id, url: pathToFileURL(id).href };
  return code.replace(/\bimport\.meta\.(dirname|filename|url)\b/g, (_all, name) =>
    JSON.stringify(values[name]),
  );
}
