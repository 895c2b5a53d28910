import { type AstNode, getChild, getChildren, getLineNumber, ParseError, parse } from "./ast.ts";
import { instrument } from "./instrument.ts";
import { findRestrictionViolations, type RestrictionOptions } from "./restrictions.ts";
import { type Import, stripTypes } from "./strip-types.ts";

/** A source file of a submission, read from disk or from the editor. */
export interface SourceFile {
  /** The file name, such as "hash.ts". */
  readonly file: string;
  /** The path to show in messages and stack traces. */
  readonly path: string;
  readonly text: string;
}

/** A compiled file of a submission. If the file was rejected, it has an `error` and no code. */
export interface CompiledFile {
  readonly file: string;
  readonly path: string;
  /** The reason why the file was rejected, including its path and line. */
  readonly error?: string;
  /** The body of an async function that the module loader runs. */
  readonly code: string;
  readonly imports: readonly Import[];
  /** The "file:line" of each loop and function. The instrumented code refers to them by index. */
  readonly locations: readonly string[];
}

/** A compiled submission. It is plain data, so that it can be sent to a worker. */
export interface CompiledSubmission {
  readonly slug: string;
  /** Maps each export of index.ts to the file that defines it. */
  readonly exports: { readonly [name: string]: string };
  readonly files: readonly CompiledFile[];
  /** The `#lib/*` and `#protocol/*` modules that the files import. */
  readonly libraries: readonly string[];
}

/** The source code of a submission, which is the input of `compileFiles`. */
export interface SubmissionSource {
  readonly slug: string;
  readonly files: readonly SourceFile[];
  /**
   * The contents of index.ts in each overlay folder, base first. The exports of all versions are merged, so grading
   * still works if a learner breaks the file.
   */
  readonly indexes: readonly string[];
  /** The names of the available libraries, such as "sim". */
  readonly libraries: readonly string[];
}

/**
 * Parses, checks, strips and instruments each file of a submission. This does no I/O, so it also runs in the browser.
 * Files that are already in `cache` aren't compiled again.
 */
export function compileFiles(
  { slug, files, indexes, libraries }: SubmissionSource,
  cache: Map<string, CompiledFile> = new Map(),
): CompiledSubmission {
  const names = files.map(({ file }) => file);
  const options = {
    slug,
    hasFile: (name: string) => names.includes(name),
    hasLibrary: (name: string) => libraries.includes(name),
  };
  const compiled = files.map((source) => {
    const key = [slug, names, libraries, source.path, source.text].join("\0");
    const file = cache.get(key) ?? compileFile(source, options);
    cache.set(key, file);
    return file;
  });
  const specifiers = compiled.flatMap(({ imports }) => imports.map(({ from }) => from));
  return {
    slug,
    exports: readExports(indexes),
    files: compiled,
    libraries: [...new Set(specifiers)].filter((from) => /^#(lib|protocol)\//.test(from)),
  };
}

function compileFile({ file, path, text }: SourceFile, options: RestrictionOptions): CompiledFile {
  const reject = (line: number, reason: string): CompiledFile => {
    return { file, path, error: `${path}:${line} ${reason}.`, code: "", imports: [], locations: [] };
  };
  try {
    const tree = parse(text);
    const [violation] = findRestrictionViolations(text, tree, options);
    if (violation) return reject(violation.line, violation.message);
    const { text: stripped, imports, exports, unerasable } = stripTypes(text, tree);
    if (unerasable) return reject(getLineNumber(text, unerasable.at), `has ${unerasable.what}`);
    const locations: string[] = [];
    return {
      file,
      path,
      code: generatePrologue(imports, exports) + instrument(stripped, tree, path, locations),
      imports,
      locations,
    };
  } catch (error) {
    if (error instanceof ParseError)
      return reject(error.line, `does not parse: ${lowercaseFirst(error.message)}`);
    throw error;
  }
}

/** Returns the locations of all files, concatenated. Heartbeats report an index into this list. */
export function listLocations({ files }: CompiledSubmission): string[] {
  return files.flatMap(({ locations }) => locations);
}

/**
 * Generates the code that replaces a file's import and export statements. It has no line breaks, which preserves line
 * numbers. Each import becomes a variable with a setter, so that the loader can fill it in late when imports are
 * circular.
 */
function generatePrologue(
  imports: readonly Import[],
  exports: readonly (readonly [string, string])[],
): string {
  const bindings = imports.filter(({ isPassedOn }) => !isPassedOn).flatMap(({ names }) => names);
  const variables = bindings.length === 0 ? "" : `let ${bindings.map(([, local]) => local).join(", ")};`;
  const exportCalls = exports
    .map(([name, local]) => `__export(${JSON.stringify(name)},()=>${local});`)
    .join("");
  const importCalls = imports.map(({ from, names, isPassedOn }) => {
    const setters = names.map(([name, local]) =>
      isPassedOn
        ? `[${JSON.stringify(name)},${JSON.stringify(local)}]`
        : `[${JSON.stringify(name)},(value)=>{${local}=value}]`,
    );
    return `await __import(${JSON.stringify(from)},[${setters.join()}]);`;
  });
  return variables + exportCalls + importCalls.join("");
}

function lowercaseFirst(message: string): string {
  return message.charAt(0).toLowerCase() + message.slice(1);
}

/** Collects the `export { a, b } from "./file.ts"` statements of index files into a map from name to file. */
function readExports(indexes: readonly string[]): { [name: string]: string } {
  const exports: { [name: string]: string } = {};
  for (const text of indexes) {
    try {
      for (const statement of getChildren(parse(text), "body")) {
        if (statement.type === "ExportNamedDeclaration" && statement.exportKind !== "type")
          readExport(statement, exports);
      }
    } catch {
      // Ignore an index with a syntax error. The versions in the other overlay folders still supply the names.
    }
  }
  return exports;
}

function readExport(statement: AstNode, exports: { [name: string]: string }): void {
  const from = getChild(statement, "source")?.value;
  if (typeof from !== "string") return;
  for (const specifier of getChildren(statement, "specifiers")) {
    if (specifier.exportKind !== "type")
      exports[String(getChild(specifier, "exported")?.name)] = from.replace(/^\.\//, "");
  }
}
