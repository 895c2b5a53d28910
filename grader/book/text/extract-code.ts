import { type AstNode, getDeclaredName, listDeclarators, parse, unwrapExport } from "#engine/compiler/ast.ts";
import { UsageError } from "#support/usage-error.ts";

/**
 * Extracts the code that a `quote=PATH#NAMES` attribute refers to. `names` is a comma-separated list. Each name
 * selects the lines between `// #region name` and `// #endregion`, or else an exported declaration with its doc
 * comment.
 */
export function extractCode(text: string, names: string): string {
  return names
    .split(",")
    .map((name) => extractRegion(text, name) ?? extractDeclaration(text, name))
    .join("\n\n");
}

function extractRegion(text: string, name: string): string | undefined {
  const lines = text.split("\n");
  const from = lines.findIndex((line) => line.trim() === `// #region ${name}`);
  if (from < 0) return undefined;
  const length = lines.slice(from + 1).findIndex((line) => line.trim().startsWith("// #endregion"));
  if (length < 0) throw new UsageError(`the region ${name} has no // #endregion`);
  const region = lines.slice(from + 1, from + 1 + length);
  const indents = region.filter((line) => line.trim() !== "").map((line) => line.search(/\S/));
  return region.map((line) => line.slice(Math.min(...indents))).join("\n");
}

function extractDeclaration(text: string, name: string): string {
  const exported = parse(text).body.find(
    (statement) => statement.type === "ExportNamedDeclaration" && listDeclaredNames(statement).includes(name),
  );
  if (!exported) throw new UsageError(`no export or region is named ${name}`);
  const before = text.slice(0, exported.start).trimEnd();
  const commentStart = before.endsWith("*/") ? before.lastIndexOf("/**") : -1;
  return text.slice(commentStart < 0 ? exported.start : commentStart, exported.end);
}

/** Returns the names that an `export` statement declares. */
function listDeclaredNames(statement: AstNode): string[] {
  return listDeclarators(unwrapExport(statement)).flatMap((node) => getDeclaredName(node) ?? []);
}
