/*
 * Makes a module report which of its branches and statements run. Only a diagnosis uses such code, so grading doesn't pay for it.
 */

import MagicString from "magic-string";
import { type AstNode, getLineNumber, isDirective, isFunction, isLoop, parse, walk } from "../ast.ts";
import { listFunctionParts } from "../find-todos.ts";
import { listFunctions } from "../list-functions.ts";
import type { FileProbes, ProbedFunction, ProbeKind } from "../submission.ts";
import { findEndOfDirectives } from "./instrument.ts";

/** Describes the functions of a module, given its stub. Both are JavaScript. */
export function describeFunctions(javaScript: string, stub: string): ProbedFunction[] {
  const stubs = new Map(listFunctions(stub).map(({ fullName, code }) => [fullName, code]));
  return listFunctions(javaScript).map(({ code, ...outline }) => {
    const parts = listFunctionParts(stub, outline.fullName);
    return { ...outline, isSupplied: code === stubs.get(outline.fullName), parts };
  });
}

/** Returns the module with probes in all of its functions. Line numbers are preserved. */
export function insertProbes(javaScript: string): Pick<FileProbes, "probes"> & { readonly code: string } {
  const code = new MagicString(javaScript);
  const probes: [ProbeKind, number][] = [];
  const add = ({ start }: AstNode, ...kinds: ProbeKind[]) =>
    probes.push(...kinds.map((kind): [ProbeKind, number] => [kind, getLineNumber(javaScript, start)])) -
    kinds.length;
  // As in instrument.ts, opening text uses appendRight and closing text uses prependLeft, so that they nest.
  const surround = (node: AstNode, before: string, after: string) =>
    code.appendRight(node.start, before).prependLeft(node.end, after);
  const inFunction = new Set<AstNode | undefined>();
  const conditions = new Set<AstNode | undefined>();
  walk(parse(javaScript, { lang: "js" }), (node, parent) => {
    if (!inFunction.has(parent) && !isFunction(node)) return;
    inFunction.add(node);
    const isLogical = node.type === "LogicalExpression" && node.operator !== "??";
    // Only the last operand of a comma decides anything, and track-lines.ts puts one in front of each branch.
    if (node.type === "SequenceExpression" && conditions.delete(node))
      conditions.add(node.expressions.at(-1));
    if (conditions.has(node)) surround(node, ` __probes.branch(${add(node, "true", "false")},(`, "))");
    if (isLogical) conditions.add(node.left);
    if (isLogical && conditions.has(node)) conditions.add(node.right);
    if (node.type === "IfStatement" || node.type === "ConditionalExpression") conditions.add(node.test);
    if (node.type === "BinaryExpression" && /^[<>]=?$/.test(node.operator)) {
      surround(node, ` __probes.compare(${add(node, "tie")},(`, "))");
      surround(node.left, "__probes.left((", "))");
      surround(node.right, "__probes.right((", "))");
    } else if (isOwnStatement(node, javaScript))
      surround(node, `{__probes.hit(${add(node, "statement")});`, "}");
    else if (node.type === "SwitchCase") {
      const [first] = node.consequent;
      if (first) code.appendLeft(first.start, `;__probes.hit(${add(node, "block")});`);
    } else if (isLoop(node)) surround(node.body, `{__probes.hit(${add(node, "block")});`, "}");
    else if (isFunction(node) && node.body) {
      const { body } = node;
      const call = `__probes.hit(${add(node, inFunction.has(parent) ? "block" : "entry")})`;
      if (body.type === "BlockStatement") code.appendLeft(findEndOfDirectives(body), `;${call};`);
      else surround(body, `(${call},`, ")");
    }
  });
  return { code: code.toString(), probes };
}

/** Directives must stay first, and track-lines.ts has inserted statements of its own. */
function isOwnStatement(node: AstNode, text: string): boolean {
  return (
    node.type === "ExpressionStatement" && !isDirective(node) && !text.startsWith("__stack.", node.start)
  );
}
