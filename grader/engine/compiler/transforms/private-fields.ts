import MagicString from "magic-string";
import { type AstNode, getChild, getChildren, walk } from "../ast.ts";

/** An expression for `privateFields` of `#lib/sim`, which needs no import. */
export const privateFieldsSymbol = 'Symbol.for("workbook.privateFields")';

/**
 * Generates a method that returns a class's `#private` fields, for `inspectState`. The trace viewer and the model
 * checker use it; invariants never do.
 *
 * @param symbol An expression for the method's key.
 */
export function generatePrivateFieldsAccessor(body: AstNode, symbol: string): string {
  const names = getChildren(body, "body").flatMap((member) => {
    const key = getChild(member, "key");
    const isField = member.type === "PropertyDefinition" && member.static !== true;
    return isField && key?.type === "PrivateIdentifier" ? [`#${key.name}`] : [];
  });
  if (names.length === 0) return "";
  const fields = names.map((name) => `"${name}":this.${name}`).join();
  return `[${symbol}](){return{${fields}}}`;
}

/** Adds that method to each class of a JavaScript module that the grader doesn't compile. The map is JSON. */
export function exposePrivateFields(text: string, tree: AstNode): { code: string; map: string } {
  const result = new MagicString(text);
  walk(tree, (node) => {
    if (node.type === "ClassBody")
      result.appendRight(node.start + 1, generatePrivateFieldsAccessor(node, privateFieldsSymbol));
  });
  return { code: result.toString(), map: result.generateMap({ hires: "boundary" }).toString() };
}
