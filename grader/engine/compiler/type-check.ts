import { copyFileSync, existsSync, mkdirSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { basename, dirname, join, resolve } from "node:path";
import { displayPath } from "#support/files.ts";
import { runProcess } from "#support/subprocess.ts";
import { cachePath, projectRoot } from "../course/paths.ts";
import { readSubmissionSource } from "./compile-folder.ts";
import { chooseLayers } from "./link-layers.ts";
import { findFile, getLayerOverlay, listOverlayFiles, type Overlay } from "./overlay.ts";
import { rejectUnparsable } from "./parser-trial.ts";
import { removeInstallAdvice } from "./type-error-text.ts";

/** A type error in a submission. Type errors are reported, but cost no points. */
export interface TypeDiagnostic {
  /** The file name, such as "hash.ts". */
  readonly file: string;
  /** The message, which starts with the location: "exercises/05-partitioning/hash.ts:12 …". */
  readonly message: string;
}

/**
 * Runs tsc on a submission, and returns the errors in its files. A temporary tsconfig.json is written to `folder`.
 *
 * @param base The path of the tsconfig.json whose options apply, if not the learner's.
 */
export async function typeCheck(
  root: string,
  overlay: Overlay,
  folder: string,
  base?: string,
): Promise<TypeDiagnostic[]> {
  const files = listOverlayFiles(overlay).flatMap((file) => findFile(overlay, file) ?? []);
  const gathered = gatherFiles(files, join(folder, "sources"));
  const config = { ...buildTypeConfig(root, overlay, gathered), ...(base && { extends: base }) };
  writeFileSync(join(folder, "tsconfig.json"), JSON.stringify(config));
  const originals = new Map(gathered.map((path, i) => [path, files[i]]));
  // With this file, tsc checks only what has changed, and so not lib/, which is half of its work.
  const buildInfo = cachePath(root, "types", `${basename(overlay.at(-1) ?? "")}.tsbuildinfo`);
  const flags = base ? [] : ["--incremental", "--tsBuildInfoFile", buildInfo];
  return parseDiagnostics(await runTsc(folder, flags), folder, originals);
}

/**
 * Copies files to `folder`, unless they are in one folder already. Otherwise tsc would resolve an import to the file beside
 * the importing one, even if the overlay replaces that file.
 */
function gatherFiles(files: readonly string[], folder: string): readonly string[] {
  if (new Set(files.map((path) => dirname(path))).size <= 1) return files;
  mkdirSync(folder, { recursive: true });
  return files.map((path) => {
    const copy = join(folder, basename(path));
    copyFileSync(path, copy);
    return copy;
  });
}

/** Returns the contents of a tsconfig.json for some of a submission's files, which are given as absolute paths. */
export function buildTypeConfig(root: string, overlay: Overlay, files: readonly string[]) {
  const compilerOptions = {
    // A submission can be outside the project, where package.json's module type and `imports` don't apply.
    module: "preserve",
    moduleResolution: "bundler",
    moduleDetection: "force",
    rootDirs: overlay,
    paths: {
      "#lib/*": [join(projectRoot, "lib/*/index.ts")],
      "#protocol/*": [join(root, "exercises/*/protocol.ts")],
      ...mapLayerPaths(overlay),
    },
  };
  return { extends: join(projectRoot, "tsconfig.json"), compilerOptions, files, include: [] };
}

/** Maps the specifier of each layer to the index.ts that grading uses. An overlay's last folder is named after its chapter. */
function mapLayerPaths(overlay: Overlay): { [specifier: string]: string[] } {
  const source = readSubmissionSource(basename(overlay.at(-1) ?? ""), overlay);
  const { layers = [] } = chooseLayers(rejectUnparsable(source));
  return Object.fromEntries(
    layers.flatMap(({ chapter, isSubstitute }) => {
      const index = findFile(getLayerOverlay(overlay, chapter, isSubstitute), "index.ts");
      return index === undefined ? [] : [[`#work/${chapter}`, [index]]];
    }),
  );
}

function parseDiagnostics(
  output: string,
  folder: string,
  originals: ReadonlyMap<string, string | undefined>,
): TypeDiagnostic[] {
  const diagnostics: TypeDiagnostic[] = [];
  const config = /tsconfig\.json(?:\((\d+),\d+\): error TS\d+: (.*)|'\.)$/m.exec(output);
  if (config) {
    const [, lineNumber = 1, text = "This file cannot be read."] = config;
    const message = `tsconfig.json:${lineNumber} ${text} Type checking was skipped; restore the original file.`;
    return [{ file: "tsconfig.json", message }];
  }
  for (const line of output.split(/\r?\n/)) {
    const [, path, lineNumber, text] = /^(.+?)\((\d+),\d+\): error TS\d+: (.*)$/.exec(line) ?? [];
    if (path === undefined || text === undefined) continue;
    const file = originals.get(resolve(folder, path));
    if (file !== undefined)
      diagnostics.push({
        file: basename(file),
        message: `${displayPath(file)}:${lineNumber} ${removeInstallAdvice(text)}`,
      });
  }
  return diagnostics;
}

/** Returns the command that runs tsc, preferring the native binary to its slower Node wrapper. */
export function findTscCommand(): string[] {
  const manifest = createRequire(import.meta.url).resolve("typescript/package.json");
  const platform = `@typescript/typescript-${process.platform}-${process.arch}`;
  const program = join(manifest, "../..", platform, "lib", process.platform === "win32" ? "tsc.exe" : "tsc");
  return existsSync(program) ? [program] : [process.execPath, join(manifest, "../bin/tsc")];
}

async function runTsc(folder: string, flags: readonly string[]): Promise<string> {
  const [program = "", ...leadingArgs] = findTscCommand();
  const args = [...leadingArgs, "-p", "tsconfig.json", "--pretty", "false", "--singleThreaded", ...flags];
  // tsc is written in Go, and is a fifth faster if it collects garbage only when it must.
  const env = { ...process.env, GOGC: "off", GOMEMLIMIT: "500MiB" };
  const { cause, stdout } = await runProcess(program, args, { cwd: folder, env, timeoutMs: 10_000 });
  if (cause === "timeout")
    console.error("Type checking took too long and was stopped, so there may be unreported type errors.");
  return stdout;
}
