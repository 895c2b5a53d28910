import type MagicString from "magic-string";
import { type AstNode, type ESTree, type OptionalNode, walk } from "../ast.ts";

/** Text that a cost test inserts into compiled code, and the offset at which it goes. */
export type CostProbe = readonly [offset: number, text: string];

/** The expressions that run no code when they are evaluated. */
const inertTypes = /^(Literal|Identifier|(Arrow)?FunctionExpression)$/;

/**
 * Returns the text of `code`, and the probes that count what its step counters can't see: spread and rest syntax,
 * which loop natively, and initializers, which can recurse without entering the body of a function.
 *
 * The probes are kept apart because they would slow down ordinary tests and appear in the engine's error messages.
 */
export function findCostProbes(
  code: MagicString,
  tree: ESTree.Program,
): { code: string; costProbes: CostProbe[] } {
  // MagicString can't tell the offset of an insertion, so mark each one and cut it out again.
  let mark = "\0probe";
  for (const text = code.toString(); text.includes(mark);) mark += mark.length;
  const wrap = (node: OptionalNode, opening: string) => {
    if (!node) return;
    code.appendRight(node.start, `${mark} ${opening}(${mark}`);
    code.prependLeft(node.end, `${mark}))${mark}`);
  };
  const wrapInitializer = (node: OptionalNode) => {
    if (node && !inertTypes.test(node.type)) wrap(node, "(__step(),");
  };
  const wrapSource = (node: OptionalNode, container: AstNode | undefined) =>
    wrap(node, container?.type.startsWith("Object") ? "__spreadProperties(" : "__spreadItems(");
  walk(tree, (node, parent) => {
    if (node.type === "SpreadElement") wrapSource(node.argument, parent);
    else if (node.type === "AssignmentPattern") wrapInitializer(node.right);
    else if (node.type === "PropertyDefinition") wrapInitializer(node.value);
    else if (parent?.type === "ObjectPattern" && node.type === "Property" && node.computed)
      wrapInitializer(node.key);
    else if (node.type === "VariableDeclarator" && hasRest(node.id)) wrapSource(node.init, node.id);
  });
  let text = "";
  const costProbes: CostProbe[] = [];
  for (const [index, piece] of code.toString().split(mark).entries()) {
    if (index % 2 === 0) text += piece;
    else costProbes.push([text.length, piece]);
  }
  return { code: text, costProbes };
}

function hasRest(pattern: ESTree.BindingPattern): boolean {
  if (pattern.type === "ArrayPattern") return pattern.elements.some((item) => item?.type === "RestElement");
  return pattern.type === "ObjectPattern" && pattern.properties.some(({ type }) => type === "RestElement");
}
