import { type AstNode, getChild, getChildren, getLineNumber, ParseError, parse } from "./ast.ts";
import { instrument } from "./instrument.ts";
import { findRestrictionViolations, type RestrictionOptions } from "./restrictions.ts";
import { type Import, stripTypes } from "./strip-types.ts";

/** A file of the work as it was written. The caller has read it, from a disk or from an editor. */
export interface SourceFile {
  /** "hash.ts" */
  readonly file: string;
  /** Where it lies, as a learner would type it. */
  readonly path: string;
  readonly text: string;
}

/** One file of the work, ready to be brought to life as often as wanted; or the sentence that says why it is not. */
export interface CompiledFile {
  readonly file: string;
  readonly path: string;
  readonly error?: string;
  readonly code: string;
  readonly imports: readonly Import[];
  /** "file:line" of each loop and function, by the number that its guard passes on. */
  readonly locations: readonly string[];
}

/** The work under test: text only, so that it can cross into a fork or a worker. */
export interface CompiledSubmission {
  readonly slug: string;
  /** Each export of index.ts, and the file that it comes from. */
  readonly exports: { readonly [name: string]: string };
  readonly files: readonly CompiledFile[];
  /** The modules of #lib that the files import. */
  readonly libraries: readonly string[];
}

export interface SubmissionSource {
  readonly slug: string;
  readonly files: readonly SourceFile[];
  /** The texts of index.ts, the base layer first: a learner who broke it still has the names of the one below. */
  readonly indexes: readonly string[];
  /** The names of the folders in lib/. */
  readonly libraries: readonly string[];
}

/**
 * Reads, checks and guards each file. It needs no file system and no network: Node and a browser use the same. `known` has the files of
 * earlier works, so that of two works that differ in one file only that file is prepared again.
 */
export function compileFiles(
  { slug, files, indexes, libraries }: SubmissionSource,
  known: Map<string, CompiledFile> = new Map(),
): CompiledSubmission {
  const names = files.map(({ file }) => file);
  const options = {
    slug,
    hasFile: (name: string) => names.includes(name),
    hasLibrary: (name: string) => libraries.includes(name),
  };
  const compiled = files.map((written) => {
    const key = [slug, names, libraries, written.path, written.text].join("\0");
    const file = known.get(key) ?? prepareFile(written, options);
    known.set(key, file);
    return file;
  });
  const needed = compiled.flatMap(({ imports }) => imports.map(({ from }) => from));
  return {
    slug,
    exports: exportsOf(indexes),
    files: compiled,
    libraries: [...new Set(needed)].filter((from) => /^#(lib|protocol)\//.test(from)),
  };
}

function prepareFile({ file, path, text }: SourceFile, options: RestrictionOptions): CompiledFile {
  const refused = (line: number, what: string): CompiledFile => {
    return { file, path, error: `${path}:${line} ${what}.`, code: "", imports: [], locations: [] };
  };
  try {
    const tree = parse(text);
    const [first] = findRestrictionViolations(text, tree, options);
    if (first) return refused(first.line, first.message);
    const { text: plain, imports, exports, unerasable } = stripTypes(text, tree);
    if (unerasable) return refused(getLineNumber(text, unerasable.at), `has ${unerasable.what}`);
    const sites: string[] = [];
    return {
      file,
      path,
      code: head(imports, exports) + instrument(plain, tree, path, sites),
      imports,
      locations: sites,
    };
  } catch (error) {
    if (error instanceof ParseError) return refused(error.line, `does not parse: ${lower(error.message)}`);
    throw error;
  }
}

/** The places of all files, one after another: a fork says by such a number what ran last. */
export function listLocations({ files }: CompiledSubmission): string[] {
  return files.flatMap(({ locations: sites }) => sites);
}

/** One line before the first: what comes in is a variable that is set as soon as the other file has it, so that files may form a circle. */
function head(imports: readonly Import[], exports: readonly (readonly [string, string])[]): string {
  const own = imports.filter(({ isPassedOn }) => !isPassedOn).flatMap(({ names }) => names);
  const variables = own.length === 0 ? "" : `let ${own.map(([, inside]) => inside).join(", ")};`;
  const out = exports.map(([name, inside]) => `__export(${JSON.stringify(name)},()=>${inside});`).join("");
  const into = imports.map(({ from, names, isPassedOn }) => {
    const setters = names.map(([name, inside]) =>
      isPassedOn
        ? `[${JSON.stringify(name)},${JSON.stringify(inside)}]`
        : `[${JSON.stringify(name)},(value)=>{${inside}=value}]`,
    );
    return `await __import(${JSON.stringify(from)},[${setters.join()}]);`;
  });
  return variables + out + into.join("");
}

function lower(sentence: string): string {
  return sentence.charAt(0).toLowerCase() + sentence.slice(1);
}

/** What `export { a, b } from "./file.ts"` lines say. */
function exportsOf(indexes: readonly string[]): { [name: string]: string } {
  const found: { [name: string]: string } = {};
  for (const text of indexes) {
    try {
      for (const statement of getChildren(parse(text), "body")) {
        if (statement.type === "ExportNamedDeclaration" && statement.exportKind !== "type")
          readExport(statement, found);
      }
    } catch {
      // An index that does not parse adds no names.
    }
  }
  return found;
}

function readExport(statement: AstNode, found: { [name: string]: string }): void {
  const from = getChild(statement, "source")?.value;
  if (typeof from !== "string") return;
  for (const specifier of getChildren(statement, "specifiers")) {
    if (specifier.exportKind !== "type")
      found[String(getChild(specifier, "exported")?.name)] = from.replace(/^\.\//, "");
  }
}
