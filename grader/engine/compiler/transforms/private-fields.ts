import MagicString from "magic-string";
import { type ESTree, walk } from "../ast.ts";

/** An expression for `privateFields` of `#lib/sim`, which needs no import. */
export const privateFieldsSymbol = 'Symbol.for("workbook.privateFields")';

/**
 * Generates a method that returns a class's `#private` fields, for `inspectState`. The trace viewer and the model
 * checker use it; invariants never do.
 *
 * @param symbol An expression for the method's key.
 */
export function generatePrivateFieldsAccessor(body: ESTree.ClassBody, symbol: string): string {
  const names = body.body.flatMap((member) => {
    const isField = member.type === "PropertyDefinition" && member.static !== true;
    return isField && member.key.type === "PrivateIdentifier" ? [`#${member.key.name}`] : [];
  });
  if (names.length === 0) return "";
  const fields = names.map((name) => `"${name}":this.${name}`).join();
  return `[${symbol}](){return{${fields}}}`;
}

/** Adds that method to each class of a JavaScript module that the grader doesn't compile. The map is JSON. */
export function exposePrivateFields(text: string, tree: ESTree.Program): { code: string; map: string } {
  const result = new MagicString(text);
  walk(tree, (node) => {
    if (node.type === "ClassBody")
      result.appendRight(node.start + 1, generatePrivateFieldsAccessor(node, privateFieldsSymbol));
  });
  return { code: result.toString(), map: result.generateMap({ hires: "boundary" }).toString() };
}
