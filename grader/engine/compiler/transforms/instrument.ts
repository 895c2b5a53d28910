import type MagicString from "magic-string";
import {
  type AstNode,
  type ESTree,
  getLineNumber,
  isClass,
  isDirective,
  isFunction,
  isLoop,
  walk,
} from "../ast.ts";
import { generatePrivateFieldsAccessor, privateFieldsSymbol } from "./private-fields.ts";

/** The declaration that instrumented code needs in an enclosing scope, where the submission can't shadow `Symbol`. */
export const instrumentationPrologue = `const __privateFields=${privateFieldsSymbol};`;

/**
 * Inserts a step counter into every loop and function of a JavaScript module, so that code that never terminates can be stopped at a known
 * line. Each counter passes an index into `locations`, to which this function appends. Classes also get a method that
 * exposes their private fields. Line numbers are preserved.
 */
export function instrument(
  result: MagicString,
  tree: ESTree.Program,
  file: string,
  locations: string[],
): void {
  const addLocation = ({ start }: AstNode) =>
    locations.push(`${file}:${getLineNumber(result.original, start)}`) - 1;
  /** Maps a labeled statement's body to its outermost label. */
  const labels = new Map<AstNode, AstNode>();

  // Opening text uses appendRight and closing text uses prependLeft, so the braces nest correctly even when one loop
  // ends exactly where the next begins.
  walk(tree, (node) => {
    if (node.type === "LabeledStatement") labels.set(node.body, labels.get(node) ?? node);
    else if (isClass(node))
      result.appendRight(node.body.start + 1, generatePrivateFieldsAccessor(node.body, "__privateFields"));
    else if (isLoop(node)) {
      const { body } = node;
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
    } else if (isFunction(node) && node.body) {
      const { body } = node;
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
export function findEndOfDirectives(body: ESTree.FunctionBody): number {
  let position = body.start + 1;
  for (const statement of body.body) {
    if (!isDirective(statement)) break;
    position = statement.end;
  }
  return position;
}
