import { spawn } from "node:child_process";
import { existsSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { basename, join, resolve } from "node:path";
import { projectRoot } from "../course/paths.ts";
import { displayPath, findFile, listOverlayFiles, type Overlay } from "./overlay.ts";

export interface TypeDiagnostic {
  /** "hash.ts" */
  readonly file: string;
  /** "exercises/05-partitioning/hash.ts:12 …" */
  readonly message: string;
}

/** Type-checks the work, or these files, in a process of its own, beside the tests. What it finds is shown and costs nothing. */
export async function typeCheck(
  root: string,
  layers: Overlay,
  folder: string,
  files: readonly string[] = listOverlayFiles(layers).flatMap((file) => findFile(layers, file) ?? []),
): Promise<TypeDiagnostic[]> {
  const compilerOptions = {
    // A submission may lie anywhere: the same rules, and the same names for what is given.
    module: "preserve",
    moduleResolution: "bundler",
    moduleDetection: "force",
    rootDirs: layers,
    paths: {
      "#lib/*": [join(projectRoot, "lib/*/index.ts")],
      "#protocol/*": [join(root, "exercises/*/protocol.ts")],
    },
  };
  const config = { extends: join(projectRoot, "tsconfig.json"), compilerOptions, files, include: [] };
  writeFileSync(join(folder, "tsconfig.json"), JSON.stringify(config));
  return readFaults(await runTsc(folder), folder, files);
}

function readFaults(output: string, folder: string, files: readonly string[]): TypeDiagnostic[] {
  const found: TypeDiagnostic[] = [];
  const config = /tsconfig\.json(?:\((\d+),\d+\): error TS\d+: (.*)|'\.)$/m.exec(output);
  if (config) {
    const [, lineNumber = 1, what = "This file cannot be read."] = config;
    const sentence = `tsconfig.json:${lineNumber} ${what} So the types were not checked: bring the file back as it was.`;
    return [{ file: "tsconfig.json", message: sentence }];
  }
  for (const line of output.split("\n")) {
    const [, path, lineNumber, what] = /^(.+?)\((\d+),\d+\): error TS\d+: (.*)$/.exec(line) ?? [];
    if (path === undefined || what === undefined) continue;
    const file = resolve(folder, path);
    if (files.includes(file))
      found.push({
        file: basename(file),
        message: `${displayPath(file)}:${lineNumber} ${withoutAdvice(what)}`,
      });
  }
  return found;
}

/** tsc would have types of Node installed; the reason why a name is unknown is another one here. */
function withoutAdvice(what: string): string {
  return what.replace(/ Do you need to .*$/, "");
}

/** The checker's own program, without the Node that would only start it. */
function checker(): string[] {
  const manifest = createRequire(import.meta.url).resolve("typescript/package.json");
  const platform = `@typescript/typescript-${process.platform}-${process.arch}`;
  const program = join(manifest, "../..", platform, "lib", process.platform === "win32" ? "tsc.exe" : "tsc");
  return existsSync(program) ? [program] : [process.execPath, join(manifest, "../bin/tsc")];
}

function runTsc(folder: string): Promise<string> {
  const [program = "", ...before] = checker();
  const args = [...before, "-p", "tsconfig.json", "--pretty", "false", "--singleThreaded"];
  return new Promise((done) => {
    const child = spawn(program, args, {
      cwd: folder,
      stdio: ["ignore", "pipe", "ignore"],
      timeout: 10_000,
    });
    let output = "";
    child.stdout.on("data", (chunk) => {
      output += chunk;
    });
    child.on("error", () => done(""));
    child.on("close", () => done(output));
  });
}
