import ts from "typescript-js";
import { findTraps, trapOptions } from "./find-traps.ts";
import type { TrapWarning } from "./warning.ts";

/** The contents of a tsconfig.json, with absolute paths. */
export interface TrapRequest {
  readonly files: readonly string[];
}

/** Most of the work is parsing lib/ and the standard library, which watch mode needs to do only once. */
const parsedFiles = new Map<string, ts.SourceFile>();

/** Returns the traps in files on disk. It follows any import, so the files must be trusted. */
export function inspectFiles(config: TrapRequest): TrapWarning[] {
  const { options, fileNames } = ts.parseJsonConfigFileContent(config, ts.sys, ts.sys.getCurrentDirectory());
  // JSX would bring in Preact and the DOM, whose types are several times larger than all the rest.
  delete options.jsx;
  delete options.jsxImportSource;
  const host = ts.createCompilerHost(options);
  host.jsDocParsingMode = ts.JSDocParsingMode.ParseNone;
  host.getSourceFile = (path, version) => {
    const text = host.readFile(path);
    if (text === undefined) return undefined;
    if (parsedFiles.get(path)?.text !== text) parsedFiles.set(path, ts.createSourceFile(path, text, version));
    return parsedFiles.get(path);
  };
  return findTraps(ts.createProgram(fileNames, { ...options, ...trapOptions }, host), fileNames);
}
