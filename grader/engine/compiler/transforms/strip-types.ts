import { ParseError } from "../ast.ts";
import { discardSwc, loadSwc } from "../swc.ts";
import { restoreLines } from "./restore-lines.ts";

/** An error that SWC reports about its input. It is a plain object, not an `Error`. */
interface SwcDiagnostic {
  readonly code: "InvalidSyntax" | "UnsupportedSyntax";
  readonly message: string;
  readonly startLine: number;
}

const isDiagnostic = (error: unknown): error is SwcDiagnostic =>
  typeof error === "object" && error !== null && "startLine" in error;

/**
 * Converts a TypeScript module to JavaScript with SWC, the compiler that Node itself uses, and preserves line numbers.
 *
 * Most files need only their types replaced with spaces, which preserves columns too. Enums, namespaces, parameter
 * properties and `<T>x` casts need SWC's transform mode, which reformats the whole file. Set `alwaysTransform` to use
 * that mode regardless.
 *
 * @throws ParseError if the text has a syntax error.
 */
export function stripTypes(text: string, { alwaysTransform = false } = {}): string {
  try {
    return (alwaysTransform ? undefined : tryErasing(text)) ?? transform(text);
  } catch (error) {
    if (isDiagnostic(error)) throw new ParseError(error.message.replace(/\.$/, ""), error.startLine);
    discardSwc();
    throw error;
  }
}

function tryErasing(text: string): string | undefined {
  try {
    return loadSwc()(text, { mode: "strip-only", module: true }).code;
  } catch (error) {
    if (isDiagnostic(error) && error.code === "UnsupportedSyntax") return undefined;
    throw error;
  }
}

function transform(text: string): string {
  const { code, map = "{}" } = loadSwc()(text, {
    mode: "transform",
    module: true,
    sourceMap: true,
    // Inlining an enum's members would hide them from the debugger.
    transform: { verbatimModuleSyntax: true, nativeClassProperties: true, tsEnumIsMutable: true },
  });
  try {
    return restoreLines(code, JSON.parse(map).mappings);
  } catch (cause) {
    // This error is about SWC's output, so it must not be reported as the source's.
    throw cause instanceof ParseError ? new SyntaxError(cause.message, { cause }) : cause;
  }
}
