import { type AstNode, canHaveSource, getName, isTypeOnly, parse, walk } from "./ast.ts";

/** Returns the literal specifiers in a module's imports, re-exports, `import()` calls and `new URL(…, import.meta.url)`. */
export function findImports(source: string, { hasJsx = false, skipTypes = false } = {}): string[] {
  const specifiers: string[] = [];
  walk(parse(source, { lang: hasJsx ? "tsx" : "ts" }), (node) => {
    if (skipTypes && isTypeOnly(node)) return;
    const specifier =
      canHaveSource(node) || node.type === "ImportExpression" ? node.source : getModuleRelativeUrl(node);
    if (specifier?.type === "Literal") specifiers.push(String(specifier.value));
  });
  return specifiers;
}

function getModuleRelativeUrl(node: AstNode): AstNode | undefined {
  if (node.type !== "NewExpression" || getName(node.callee) !== "URL") return undefined;
  const [url, base] = node.arguments;
  return base?.type === "MemberExpression" && base.object.type === "MetaProperty" ? url : undefined;
}
