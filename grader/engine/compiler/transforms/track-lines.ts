/*
 * Makes a module keep its own call stack, from which the simulator reads the line that requested each effect, and report the
 * blocks that it runs. An `Error`'s stack would need no help from the compiler, but its format differs between engines, and
 * Safari leaves out the lines of evaluated code. Only replays are compiled this way, so grading doesn't pay for it.
 */
import MagicString from "magic-string";
import { suppliedFrameMark } from "#lib/sim";
import { type AstNode, type ESTree, getLineNumber, hasStatements, isFunction, parse, walk } from "../ast.ts";
import { findEndOfDirectives } from "./instrument.ts";
import { findLastToken, isLoopClause, listBlocks } from "./list-blocks.ts";

const enter = "const __depth=__stack.depth++;";
const leave = "finally{__stack.depth=__depth}";

/**
 * Returns the module with a frame for each function, which each of its statements updates. A function that also appears in
 * `stub` is marked as supplied. Line numbers are preserved.
 *
 * The module and its stub are TypeScript, because stripping the types can move the columns at which the editor shows a block.
 */
export function trackLines(source: string, file: string, stub: string, tree = parse(source)): string {
  const code = new MagicString(source);
  const blocks = listBlocks(tree, source, file, stub);
  const framed = new Set<AstNode | undefined>();
  // As in instrument.ts, opening text uses appendRight and closing text uses prependLeft, so that they nest.
  const surround = (node: AstNode, before: string, after: string) =>
    code.appendRight(node.start, before).prependLeft(node.end, after);

  walk(tree, (node, parent) => {
    const block = blocks.get(node);
    // A function that can be suspended would leave its frame on the stack, so its caller stands in for it.
    if (isFunction(node) ? !node.async && !node.generator : framed.has(parent)) framed.add(node);
    if (!block || !parent) return;
    const body = (isFunction(node) || node.type === "CatchClause") && node.body;
    const description = JSON.stringify(JSON.stringify(block));
    const line = getLineNumber(source, (body || node).start);
    const frame = JSON.stringify(`${block.isSupplied ? suppliedFrameMark : ""}${file}:${line}`);
    const hasFrame = framed.has(node) && block.kind !== "branch";
    const probe = hasFrame
      ? `__stack.reach(__depth,${frame},${description})`
      : `__stack.cover(${description})`;
    if (body) {
      const [start, end] = hasFrame ? [`${enter}${probe};try{`, `}${leave}`] : [`${probe};`, ""];
      if (body.type === "BlockStatement")
        code.appendLeft(findEndOfDirectives(body), `;${start}`).appendRight(body.end - 1, end);
      else if (node.type === "ArrowFunctionExpression")
        code.appendRight(findEndOfArrow(source, node), `{${start}return(`).prependLeft(node.end, `)${end}}`);
    } else if (node.type === "BlockStatement") code.appendLeft(node.start + 1, `${probe};`);
    else if (node.type === "SwitchCase") code.appendLeft(node.consequent[0]?.start ?? node.end, `${probe};`);
    else if (block.kind === "branch" || isLoopClause(node, parent)) surround(node, `(${probe},`, ")");
    else if (parent.type === "SwitchCase" || hasStatements(parent))
      code.appendRight(node.start, `;${probe};`);
    else surround(node, `{${probe};`, "}");
  });
  return code.toString();
}

/** The body of an arrow function may be in parentheses, which aren't in the tree, so this looks for the `=>`. */
function findEndOfArrow(text: string, node: ESTree.ArrowFunctionExpression): number {
  const previous = node.returnType ?? node.params.at(-1);
  return findLastToken(text, "=>", previous?.end ?? node.start, node.body.start) + 2;
}
