import MagicString from "magic-string";
import { type AstNode, getName, getPropertyName, parse, walk } from "../ast.ts";
import { isAssigned } from "./unbound-names.ts";

/** The declaration that guarded code needs in an enclosing scope. */
export const writeGuardPrologue = "let __writeKey;";

/** The functions of `Object` and `Reflect` that change their first argument. */
const writingFunctions = /^(assign|definePropert(y|ies)|deleteProperty|set|setPrototypeOf)$/;

/**
 * Passes each object that a JavaScript module writes to through `__writeTarget`, which is in
 * engine/runner/worker/write-target.ts. The write itself stays in place, where the engine can optimize it. Lines are preserved.
 */
export function guardWrites(javaScript: string): string {
  const code = new MagicString(javaScript);
  const parents = new Map<AstNode, AstNode | undefined>();
  // The line breaks go first, because one before a `++` would end the statement.
  const replace = (start: number, end: number, text: string) =>
    code.update(start, end, javaScript.slice(start, end).replace(/[^\n]/g, "") + text);
  // Nodes exclude their parentheses, so an object's own are the only text before it.
  const countParentheses = (start: number, end: number) =>
    javaScript.slice(start, end).replace(/\/\/.*|\/\*[\s\S]*?\*\/|[^(]/g, "").length;
  walk(parse(javaScript, { lang: "js" }), (node, parent) => {
    parents.set(node, parent);
    if (node.type === "CallExpression" && node.callee.type === "MemberExpression") {
      const [target] = node.arguments;
      const isWriting =
        /^(Object|Reflect)$/.test(getName(node.callee.object) ?? "") &&
        writingFunctions.test(getPropertyName(node.callee) ?? "");
      if (isWriting && target && target.type !== "SpreadElement")
        code.appendRight(target.start, "__writeTarget((").prependLeft(target.end, "))");
    }
    if (node.type !== "MemberExpression" || !parent) return;
    const { object, property } = node;
    if (object.type === "Super" || property.type === "PrivateIdentifier") return;
    const isDeleted = parent.type === "UnaryExpression" && parent.operator === "delete";
    if (!isDeleted && !isAssigned(node, parent, parents.get(parent))) return;
    // These leave an existing property alone, and one that they add to a built-in stays there until a `delete`.
    if (parent.type === "AssignmentExpression" && ["??=", "||="].includes(parent.operator)) return;
    const closing = ")".repeat(countParentheses(node.start, object.start));
    const end = isDeleted ? ",true)" : ")";
    code.appendRight(node.start, " __writeTarget(");
    if (node.computed) {
      replace(object.end, property.start, `${closing},__writeKey=(`);
      replace(property.end, node.end, `)${end}[__writeKey]`);
    } else replace(object.end, property.start, `${closing},"${getName(property)}"${end}.`);
  });
  return code.toString();
}
