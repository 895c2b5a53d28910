/*
 * Makes a module keep its own call stack, from which the simulator reads the line that requested each effect. An
 * `Error`'s stack would need no help from the compiler, but its format differs between engines, and Safari leaves out
 * the lines of evaluated code. Only replays are compiled this way, so grading doesn't pay for it.
 */
import MagicString from "magic-string";
import { suppliedFrameMark } from "#lib/sim";
import { type AstNode, getChild, getChildren, getLineNumber, parse, walk } from "../ast.ts";
import { removeLayout } from "../list-functions.ts";
import { findEndOfDirectives, functionTypes } from "./instrument.ts";

const statements =
  /^(Expression|Return|Throw|Break|Continue|If|Switch|For|ForIn|ForOf|While|DoWhile|Labeled)Statement$/;
const enter = "const __depth=__stack.depth++;";
const leave = "finally{__stack.depth=__depth}";

/**
 * Returns the JavaScript module with a frame for each function, which each of its statements updates. A function that
 * also appears in `stub` is marked as supplied. Line numbers are preserved, and so are expressions, because engines quote
 * them in error messages.
 */
export function trackLines(javaScript: string, file: string, stub: string): string {
  const code = new MagicString(javaScript);
  const stubText = removeLayout(stub);
  /** The prefix of the frames in each node. It is undefined where there is no frame to update. */
  const prefixes = new Map<AstNode | undefined, string | undefined>();
  const mark = (prefix: string, { start }: AstNode) =>
    `__stack.reach(__depth,${JSON.stringify(`${prefix}${file}:${getLineNumber(javaScript, start)}`)})`;
  // As in instrument.ts, opening text uses appendRight and closing text uses prependLeft, so that they nest.
  const surround = (node: AstNode, before: string, after: string) =>
    code.appendRight(node.start, before).prependLeft(node.end, after);

  walk(parse(javaScript, { lang: "js" }), (node, parent) => {
    const outer = prefixes.get(parent);
    prefixes.set(node, outer);
    if (outer !== undefined && parent) {
      if (isMarkable(node, parent)) {
        const isInList = parent.type === "SwitchCase" || Array.isArray(parent.body);
        if (isInList) code.appendRight(node.start, `;${mark(outer, node)};`);
        else surround(node, `{${mark(outer, node)};`, "}");
      } else if (isLoopClause(node, parent)) surround(node, `(${mark(outer, node)},`, ")");
    }
    const body = getChild(node, "body");
    if (!body || !functionTypes.has(node.type)) return;
    // A function that can be suspended would leave its frame on the stack, so its caller stands in for it.
    if (node.async || node.generator) {
      prefixes.set(node, undefined);
      return;
    }
    const isSupplied = () => stubText.includes(removeLayout(javaScript.slice(node.start, node.end)));
    const prefix = outer ?? (isSupplied() ? suppliedFrameMark : "");
    // Default values of parameters are evaluated before the frame exists, but they contain no statements.
    prefixes.set(node, prefix);
    const start = `${enter}${mark(prefix, body)};try{`;
    if (body.type === "BlockStatement") {
      code.appendLeft(findEndOfDirectives(body), `;${start}`).appendRight(body.end - 1, `}${leave}`);
    } else {
      code
        .appendRight(findEndOfArrow(javaScript, node, body), `{${start}return(`)
        .prependLeft(node.end, `)}${leave}}`);
    }
  });
  return code.toString();
}

/** A label must directly precede its loop, and the declaration in the head of a `for` isn't a statement. */
function isMarkable(node: AstNode, parent: AstNode): boolean {
  if (parent.type === "LabeledStatement" || typeof node.directive === "string") return false;
  return node.type === "VariableDeclaration" ? !parent.type.startsWith("For") : statements.test(node.type);
}

/** Returns whether a node is the part of a loop's head that runs again after the body. */
function isLoopClause(node: AstNode, parent: AstNode): boolean {
  return (
    /^(For|While|DoWhile)Statement$/.test(parent.type) && (parent.test === node || parent.update === node)
  );
}

/** The body of an arrow function may be in parentheses, which aren't in the tree, so this looks for the `=>`. */
function findEndOfArrow(text: string, node: AstNode, body: AstNode): number {
  const from = getChildren(node, "params").at(-1)?.end ?? node.start;
  const tokens = text.slice(from, body.start).matchAll(/\/\/.*|\/\*[\s\S]*?\*\/|=>/g);
  return from + ([...tokens].find(([token]) => token === "=>")?.index ?? 0) + 2;
}
