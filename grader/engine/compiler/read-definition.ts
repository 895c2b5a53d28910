import {
  type AstNode,
  formatIdentifier,
  getChild,
  getChildren,
  getDeclaredName,
  tryParse,
  unwrapExpression,
  walk,
} from "./ast.ts";

/**
 * Reads a field of a definition such as `rubric({ isLocal: true })`, without running the module or needing its imports.
 * Returns undefined if the field is absent or isn't a literal, or if the module has a syntax error.
 *
 * @param callee The name of the function that takes the definition, such as "rubric".
 */
export function readLiteralField(text: string, callee: string, field: string): unknown {
  const tree = tryParse(text);
  if (!tree) return undefined;
  const properties: AstNode[] = [];
  walk(tree, (node) => {
    if (formatIdentifier(getChild(node, "callee")) !== callee) return;
    const definition = unwrapExpression(getChildren(node, "arguments")[0]);
    if (definition) properties.push(...getChildren(definition, "properties"));
  });
  const property = properties.find(
    (each) => (getDeclaredName(each) ?? getChild(each, "key")?.value) === field,
  );
  const value = property && unwrapExpression(getChild(property, "value"));
  if (value?.type !== "TemplateLiteral") return value?.value;
  const [first, ...rest] = getChildren(value, "quasis");
  return first && rest.length === 0 ? (first.value as { cooked: string }).cooked : undefined;
}
