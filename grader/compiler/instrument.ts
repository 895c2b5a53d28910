import MagicString from "magic-string";
import { type AstNode, getChild, getChildren, getLineNumber, walk } from "./ast.ts";

const loops = new Set([
  "ForStatement",
  "ForInStatement",
  "ForOfStatement",
  "WhileStatement",
  "DoWhileStatement",
]);
const functions = new Set(["FunctionDeclaration", "FunctionExpression", "ArrowFunctionExpression"]);

/**
 * Inserts a step counter into every loop and function, so that code that never terminates can be stopped at a known
 * line. Each counter passes an index into `locations`, to which this function appends. Classes also get a method that
 * exposes their private fields. Line numbers are preserved.
 */
export function instrument(text: string, tree: AstNode, file: string, locations: string[]): string {
  const result = new MagicString(text);
  const addLocation = (node: AstNode) => locations.push(`${file}:${getLineNumber(text, node.start)}`) - 1;

  // Opening text uses appendRight and closing text uses prependLeft, so the braces nest correctly even when one loop
  // ends exactly where the next begins.
  walk(tree, (node, parent) => {
    const body = getChild(node, "body");
    if (!body) return;
    if (body.type === "ClassBody") result.appendRight(body.start + 1, generatePrivateFieldsAccessor(body));
    else if (loops.has(node.type)) {
      const index = addLocation(node);
      // The counter restarts each time the loop is entered. It is declared outside any label, which must directly
      // precede its loop.
      const statement = parent?.type === "LabeledStatement" ? parent : node;
      result.appendRight(statement.start, `{let __count${index}=0;`);
      result.prependLeft(statement.end, "}");
      const call = `__iterate(${index},++__count${index});`;
      if (body.type === "BlockStatement") {
        result.appendRight(body.start + 1, call);
      } else {
        result.appendRight(body.start, `{${call}`);
        result.prependLeft(body.end, "}");
      }
    } else if (functions.has(node.type)) {
      if (body.type === "BlockStatement")
        result.appendRight(findEndOfDirectives(body), `__enter(${addLocation(node)});`);
      else if (node.type === "ArrowFunctionExpression") {
        // Insert right after the arrow, because the body may be wrapped in parentheses that aren't in the AST.
        const arrow = text.lastIndexOf("=>", body.start) + 2;
        result.appendRight(arrow, `(__enter(${addLocation(node)}),`);
        result.prependLeft(node.end, ")");
      }
    }
  });
  return result.toString();
}

/**
 * Generates a method that returns a class's `#private` fields, for `inspectState`. The trace viewer and the model
 * checker use it; invariants never do.
 */
function generatePrivateFieldsAccessor(body: AstNode): string {
  const names = getChildren(body, "body").flatMap((member) => {
    const key = getChild(member, "key");
    const isField = member.type === "PropertyDefinition" && member.static !== true;
    return isField && key?.type === "PrivateIdentifier" ? [`#${key.name}`] : [];
  });
  if (names.length === 0) return "";
  const fields = names.map((name) => `"${name}":this.${name}`).join();
  return `[Symbol.for("workbook.privateFields")](){return{${fields}}}`;
}

/** Returns the position after directives such as "use strict", which only work at the start of a body. */
function findEndOfDirectives(body: AstNode): number {
  let position = body.start + 1;
  for (const statement of body.body as AstNode[]) {
    if (typeof statement.directive !== "string") break;
    position = statement.end;
  }
  return position;
}
