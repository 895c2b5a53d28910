import { type AstNode, getChild, getChildren, parse, walk } from "./ast.ts";

/** Returns the literal specifiers in a module's imports, re-exports, `import()` calls and `new URL(…, import.meta.url)`. */
export function findImports(source: string, { hasJsx = false, skipTypes = false } = {}): string[] {
  const specifiers: string[] = [];
  walk(parse(source, { lang: hasJsx ? "tsx" : "ts" }), (node) => {
    if (skipTypes && (node.importKind ?? node.exportKind) === "type") return;
    // Only import and export nodes have a `source` child.
    const specifier = isModuleRelativeUrl(node)
      ? getChildren(node, "arguments")[0]
      : getChild(node, "source");
    if (specifier?.type === "Literal") specifiers.push(String(specifier.value));
  });
  return specifiers;
}

function isModuleRelativeUrl(node: AstNode): boolean {
  if (node.type !== "NewExpression" || getChild(node, "callee")?.name !== "URL") return false;
  const [, base] = getChildren(node, "arguments");
  return base !== undefined && getChild(base, "object")?.type === "MetaProperty";
}
