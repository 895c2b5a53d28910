import type MagicString from "magic-string";
import { type AstNode, getChild, getLineNumber, walk } from "../ast.ts";
import { generatePrivateFieldsAccessor, privateFieldsSymbol } from "./private-fields.ts";

/** The types of the nodes that are loops. */
export const loopTypes = new Set([
  "ForStatement",
  "ForInStatement",
  "ForOfStatement",
  "WhileStatement",
  "DoWhileStatement",
]);
/** The types of the nodes that define a function. */
export const functionTypes = new Set([
  "FunctionDeclaration",
  "FunctionExpression",
  "ArrowFunctionExpression",
]);

/** The declaration that instrumented code needs in an enclosing scope, where the submission can't shadow `Symbol`. */
export const instrumentationPrologue = `const __privateFields=${privateFieldsSymbol};`;

/**
 * Inserts a step counter into every loop and function of a JavaScript module, so that code that never terminates can be stopped at a known
 * line. Each counter passes an index into `locations`, to which this function appends. Classes also get a method that
 * exposes their private fields. Line numbers are preserved.
 */
export function instrument(result: MagicString, tree: AstNode, file: string, locations: string[]): void {
  const addLocation = ({ start }: AstNode) =>
    locations.push(`${file}:${getLineNumber(result.original, start)}`) - 1;
  /** Maps a labeled statement's body to its outermost label. */
  const labels = new Map<AstNode, AstNode>();

  // Opening text uses appendRight and closing text uses prependLeft, so the braces nest correctly even when one loop
  // ends exactly where the next begins.
  walk(tree, (node) => {
    const body = getChild(node, "body");
    if (!body) return;
    if (node.type === "LabeledStatement") labels.set(body, labels.get(node) ?? node);
    else if (body.type === "ClassBody")
      result.appendRight(body.start + 1, generatePrivateFieldsAccessor(body, "__privateFields"));
    else if (loopTypes.has(node.type)) {
      const index = addLocation(node);
      // The counter restarts each time the loop is entered. It is declared outside any label, which must directly
      // precede its loop.
      const statement = labels.get(node) ?? node;
      result.appendRight(statement.start, `{let __count${index}=0;`);
      result.prependLeft(statement.end, "}");
      const call = `__iterate(${index},++__count${index});`;
      if (body.type === "BlockStatement") {
        result.appendRight(body.start + 1, call);
      } else {
        result.appendRight(body.start, `{${call}`);
        result.prependLeft(body.end, "}");
      }
    } else if (functionTypes.has(node.type)) {
      if (body.type === "BlockStatement")
        result.appendRight(findEndOfDirectives(body), `;__enter(${addLocation(node)});`);
      else {
        result.appendRight(body.start, `(__enter(${addLocation(node)}),`);
        result.prependLeft(body.end, ")");
      }
    }
  });
}

/** Returns the position after directives such as "use strict", which only work at the start of a body. */
export function findEndOfDirectives(body: AstNode): number {
  let position = body.start + 1;
  for (const statement of body.body as AstNode[]) {
    if (typeof statement.directive !== "string") break;
    position = statement.end;
  }
  return position;
}
