import { spawn } from "node:child_process";
import { bundleProgram } from "../build/bundle-cache.mjs";
import { compileFiles, type SubmissionSource } from "./compile-files.ts";
import { type CompiledFile, type CompiledSubmission, readSubmissionSource } from "./compile-folder.ts";
import type { Overlay } from "./overlay.ts";

/** So short a text can't be nested deeply enough to do harm. */
const harmlessLength = 2000;

/** Ten seconds on a processor are far more than any right answer needs. */
const limits = "ulimit -c 0; ulimit -t 10";

/**
 * The same as `compile`, for a stranger's files: it reads them in another process. 10,000 parentheses are enough to crash the parser, and this
 * process has other work to grade.
 */
export async function compileInSubprocess(slug: string, layers: Overlay): Promise<CompiledSubmission> {
  const given = readSubmissionSource(slug, layers);
  const texts = [...given.files.map(({ text }) => text), ...given.indexes];
  if (texts.every(({ length }) => length <= harmlessLength)) return compileFiles(given);
  const whole = await read(given);
  if (whole) return whole;
  const bad = new Set<string>();
  for (const { file } of given.files) if (!(await read(only(given, (name) => name === file)))) bad.add(file);
  const others = await read(only(given, (name) => !bad.has(name)));
  if (!others) throw new Error(`the files of ${slug} can't be read`);
  return { ...others, files: others.files.map((one) => (bad.has(one.file) ? refused(one) : one)) };
}

/** The other files are empty. */
function only(given: SubmissionSource, isWanted: (file: string) => boolean): SubmissionSource {
  return { ...given, files: given.files.map((one) => (isWanted(one.file) ? one : { ...one, text: "" })) };
}

function refused(file: CompiledFile): CompiledFile {
  return {
    ...file,
    error: `${file.path} can't be read: it is too long, or parentheses stand in each other thousands of times.`,
  };
}

/** Undefined if the process died of it. */
async function read(given: SubmissionSource): Promise<CompiledSubmission | undefined> {
  const command = [process.execPath, await bundleProgram("compiler")];
  const child = spawn("/bin/bash", ["--norc", "-c", `${limits}; exec "$@"`, "compiler", ...command], {
    stdio: ["pipe", "pipe", "ignore"],
  });
  let said = "";
  child.stdout.setEncoding("utf8").on("data", (text) => {
    said += text;
  });
  // It may die before it has read everything.
  child.stdin.on("error", () => {}).end(JSON.stringify(given));
  const status = await new Promise((done) => child.on("close", done).on("error", done));
  return status === 0 ? JSON.parse(said) : undefined;
}
