import MagicString from "magic-string";
import { getFileLayer } from "../course/layers.ts";
import { getLineNumber, getName, listNodes, ParseError, parse, walk } from "./ast.ts";
import { floatArrayNames } from "./built-ins.ts";
import { isInertModule, readExports } from "./dependencies.ts";
import { findTodos, insertTodoLocations } from "./find-todos.ts";
import { findUnclosedBrace } from "./find-unclosed-brace.ts";
import { chooseLayers, linkLayers } from "./link-layers.ts";
import { findRestrictionViolations, type RestrictionOptions } from "./restrictions.ts";
import { listStateValues } from "./shared-state.ts";
import type {
  CompiledFile,
  CompiledSubmission,
  FileProbes,
  SourceFile,
  SubmissionSource,
} from "./submission.ts";
import { findCostProbes } from "./transforms/cost-probes.ts";
import { guardWrites, writeGuardPrologue } from "./transforms/guard-writes.ts";
import { describeFunctions, insertProbes } from "./transforms/insert-probes.ts";
import { instrument, instrumentationPrologue } from "./transforms/instrument.ts";
import { listDeclarations } from "./transforms/plain-module.ts";
import { reportCatches } from "./transforms/report-catches.ts";
import { rewriteModuleSyntax } from "./transforms/rewrite-modules.ts";
import { stripTypes } from "./transforms/strip-types.ts";
import { trackLines } from "./transforms/track-lines.ts";
import { findValuelessImports, rewriteUnboundNames, type UnboundName } from "./transforms/unbound-names.ts";

/** Thrown if a valid file can't be compiled. That is a bug in the grader, and only class grading turns it into a score. */
export class CompilerError extends Error {
  override readonly name = "CompilerError";
}

/**
 * Parses, checks, strips and instruments each file of a submission. This does no I/O, so it also runs in the browser.
 * Files that are already in `cache` aren't compiled again.
 *
 * @throws CompilerError if the compiler produces invalid code for a valid file.
 */
export function compileFiles(
  submission: SubmissionSource,
  cache: Map<string, CompiledFile> = new Map(),
): CompiledSubmission {
  const { slug, files, indexes, libraries, layers, lineTracking } = chooseLayers(submission);
  const names = files.map(({ file }) => file);
  const compile = (source: SourceFile) => {
    if (source.error !== undefined) return rejectFile(source, source.error);
    const layer = getFileLayer(source.file);
    const options = {
      slug: layer ?? slug,
      files: names
        .filter((name) => getFileLayer(name) === layer)
        .map((name) => name.slice(layer ? layer.length + 1 : 0))
        .filter((name) => name !== "index.ts"),
      hasLibrary: (name: string) => libraries.includes(name),
    };
    // Like a library, a layer has no tracked lines and no probes. Its own chapter is the place to diagnose it.
    const stub = lineTracking && !layer ? (lineTracking.stubs[source.file] ?? "") : undefined;
    const key = [slug, names, libraries, source.path, source.text, JSON.stringify(stub)].join("\0");
    const file = cache.get(key) ?? compileFile(source, options, stub);
    cache.set(key, file);
    return file;
  };
  const compiled = layers ? linkLayers(slug, files, compile) : files.map(compile);
  const specifiers = compiled.flatMap(({ imports }) => imports.map(({ from }) => from));
  return {
    slug,
    exports: readExports(indexes),
    files: compiled,
    libraries: [...new Set(specifiers)].filter((from) => /^#(lib|protocol)\//.test(from)),
    ...(layers && { layers }),
    todos: findTodos([
      ...indexes.map((text) => ({ file: "index.ts", path: "index.ts", text })),
      ...files.filter(({ file }) => !getFileLayer(file)),
    ]),
  };
}

/** Returns the compiled form of a file that was rejected. */
export function rejectFile({ file, path }: Pick<SourceFile, "file" | "path">, error: string): CompiledFile {
  return { file, path, error, code: "", imports: [], locations: [], costProbes: [], hasFloatArrays: false };
}

function compileFile(
  { file, path, text }: SourceFile,
  options: RestrictionOptions,
  stub: string | undefined,
): CompiledFile {
  const reject = (error: string) => rejectFile({ file, path }, error);
  // Parsers disagree on whether a byte order mark has a position, and a function body can't start with `#!`.
  const source = text.replace(/^\uFEFF/, "").replace(/^#!/, "//");
  try {
    const tree = parse(source);
    const [violation] = findRestrictionViolations(source, tree, options);
    if (violation) return reject(`${path}:${violation.line} ${violation.message}.`);
    let probes: FileProbes | undefined;
    const track = (javaScript: string) => {
      if (stub === undefined) return javaScript;
      const original = stripTypes(stub);
      const probed = insertProbes(stripTypes(trackLines(source, file, stub, tree)));
      probes = { probes: probed.probes, functions: describeFunctions(javaScript, original), source };
      return probed.code;
    };
    const generated = generateCheckedCode(source, path, track, findValuelessImports(source, tree));
    return { file, path, isInert: isInertModule(tree), ...generated, ...(probes && { probes }) };
  } catch (error) {
    if (error instanceof ParseError) {
      const line = findInvalidTextLine(source);
      if (line !== undefined)
        return { ...reject(`${path}:${line} does not parse. ${invalidTextAdvice}`), hasInvalidText: true };
      const advice = adviseOnSyntax(source, error);
      return reject(`${path}:${error.line} does not parse: ${lowercaseFirst(error.message)}.${advice}`);
    }
    if (isStackOverflow(error)) return reject(formatTooDeeplyNested(path));
    throw new CompilerError(
      `The grader failed to compile ${path} (${error}). This is a bug in the grader, not in that file, so please report it.`,
      { cause: error },
    );
  }
}

const invalidTextAdvice =
  "That line has a character that couldn't be read, as when an accent is saved as Windows-1252. " +
  "Save the file as UTF-8, and retype any letter that shows as \ufffd.";

/** Returns the line of the first syntax error, if the error is at a character that couldn't be read. */
function findInvalidTextLine(source: string): number | undefined {
  try {
    // The parser gives no position for U+FFFD, but it does for any other character that can't be in a name.
    parse(source.replaceAll("\ufffd", "¤"));
  } catch (error) {
    if (error instanceof ParseError && /[\0\ufffd]/.test(source[error.position ?? -1] ?? ""))
      return error.line;
  }
  return undefined;
}

function adviseOnSyntax(source: string, { message, line }: ParseError): string {
  if (/already been declared|^Duplicated? export/.test(message))
    return " A file can import or declare a name only once, so remove one of the two, or rename it.";
  const opener = findUnclosedBrace(source) ?? line;
  return opener < line ? ` Is the \`{\` on line ${opener} closed?` : "";
}

/** Returns the error of a file that exceeds the parsers' limits. */
export function formatTooDeeplyNested(path: string): string {
  return `${path} could not be compiled: it is too long or too deeply nested.`;
}

/** WebAssembly has a second stack in its own memory, and overflowing that one shows up as an invalid access. */
function isStackOverflow(error: unknown): boolean {
  return /call stack|too much recursion|out of bounds/i.test(String(error));
}

/** The result of compiling a file that wasn't rejected. */
export type GeneratedCode = Pick<
  CompiledFile,
  "code" | "imports" | "locations" | "costProbes" | "hasFloatArrays"
>;

/**
 * Turns a JavaScript module into the instrumented body of a function, without checking any restrictions.
 *
 * @param valueless The imports of a submission's file that have no value. Without it, the code may use any global.
 */
export function generateCode(
  javaScript: string,
  path: string,
  valueless?: ReadonlyMap<string, UnboundName>,
): GeneratedCode {
  const tree = parse(javaScript, { lang: "js" });
  const code = new MagicString(javaScript);
  const locations: string[] = [];
  const { imports, prologue } = rewriteModuleSyntax(code, tree);
  if (valueless) rewriteUnboundNames(code, tree, valueless);
  instrument(code, tree, path, locations);
  if (valueless) reportCatches(code, tree);
  insertTodoLocations(code, tree, path);
  // The block lets the file declare names that the loader also provides, such as `console`.
  code
    .prepend(`${instrumentationPrologue}${writeGuardPrologue}{${prologue}`)
    .append(`\n${valueless ? `;return[${listStateValues(tree)},${listDeclarations(tree, imports)}]` : ""}}`);
  const hasFloatArrays = listNodes(tree).some((node) => floatArrayNames.includes(getName(node) ?? ""));
  return { ...findCostProbes(code, tree), imports, locations, hasFloatArrays };
}

/** Compiles a file and has the engine parse the result. Throws a `ParseError` only if the source itself is at fault. */
function generateCheckedCode(
  source: string,
  path: string,
  transform: (code: string) => string,
  valueless: ReadonlyMap<string, UnboundName>,
): GeneratedCode {
  const javaScript = stripTypes(source);
  try {
    const generated = generateCode(guardWrites(transform(javaScript)), path, valueless);
    new Function(`"use strict"; () => { ${generated.code} }`);
    return generated;
  } catch (cause) {
    checkEarlyErrors(source);
    // In TypeScript, an import might be a type, so only this finds a declaration that clashes with one.
    parse(javaScript, { lang: "js", showSemanticErrors: true });
    throw cause instanceof ParseError ? new SyntaxError(cause.message, { cause }) : cause;
  }
}

/** Throws a `ParseError` for the mistakes that an engine rejects, but that an ordinary parse doesn't look for. */
function checkEarlyErrors(source: string): void {
  walk(parse(source, { showSemanticErrors: true }), (node) => {
    if (node.type !== "Literal" || !("regex" in node)) return;
    try {
      new RegExp(node.regex.pattern, node.regex.flags);
    } catch (error) {
      throw new ParseError((error as Error).message, getLineNumber(source, node.start));
    }
  });
}

/** Returns the locations of all files, concatenated. Heartbeats report an index into this list. */
export function listLocations({ files }: CompiledSubmission): string[] {
  return files.flatMap(({ locations }) => locations);
}

function lowercaseFirst(message: string): string {
  return message.charAt(0).toLowerCase() + message.slice(1);
}
