/* Divides a module's functions into blocks, as a coverage tool does, so that a run can say exactly which branches it took. */
import type { CodeBlock, SourceRange } from "#lib/trace";
import {
  type AstNode,
  type ESTree,
  getDeclaredName,
  isCall,
  isClass,
  isDirective,
  isFunction,
  isLoopInitializer,
  walk,
} from "../ast.ts";
import { removeLayout } from "../list-functions.ts";

const statementTypes =
  /^(Expression|Return|Throw|Break|Continue|If|Switch|For|ForIn|ForOf|While|DoWhile|Labeled|Try)Statement$/;

/** A block while its lines and its inner blocks are being collected. */
interface DraftBlock extends CodeBlock {
  readonly lines: number[];
  readonly inner: SourceRange[];
}

/**
 * Returns the block that each function, statement and branch starts. Code outside of functions has none.
 *
 * @param stub The text of the module's stub. A function that also appears there is marked as supplied.
 */
export function listBlocks(
  tree: ESTree.Program,
  text: string,
  file: string,
  stub: string,
): ReadonlyMap<AstNode, CodeBlock> {
  const stubText = removeLayout(stub);
  const blocks = new Map<AstNode, DraftBlock>();
  const owners = new Map<AstNode | undefined, DraftBlock | undefined>();
  /** The nodes that may not run although their block does, and that have no place for a probe. Their lines get no mark. */
  const uncertain = new Set<AstNode | undefined>();
  const locate = createLocator(text);
  walk(tree, (node, parent) => {
    if (!parent) return;
    const outer = owners.get(parent);
    const isOptionalSpread = parent.type === "SpreadElement" && uncertain.has(parent);
    const kind = classify(node, parent) ?? (isOptionalSpread ? "branch" : undefined);
    if (kind === "function" || (kind && outer)) {
      const range: SourceRange = [...locate(findStart(text, node, parent)), ...locate(node.end)];
      const isSupplied =
        outer?.isSupplied ?? stubText.includes(removeLayout(text.slice(node.start, node.end)));
      const name = kind === "function" ? (getDeclaredName(node) ?? getDeclaredName(parent)) : undefined;
      blocks.set(node, {
        file,
        kind,
        isSupplied,
        range,
        lines: [range[0]],
        inner: [],
        ...(name && { name }),
      });
      outer?.inner.push(range);
    } else if (uncertain.has(parent) || isUncertain(node, parent)) uncertain.add(node);
    const owner = blocks.get(node) ?? outer;
    owners.set(node, owner);
    const [line] = locate(node.start);
    if (owner && !uncertain.has(node) && !owner.lines.includes(line)) owner.lines.push(line);
  });
  return blocks;
}

function classify(node: AstNode, parent: AstNode): CodeBlock["kind"] | undefined {
  if (isFunction(node)) return "function";
  // A label must directly precede its loop, and a directive must stay first.
  if (parent.type === "LabeledStatement" || isDirective(node)) return undefined;
  if (node.type === "VariableDeclaration") return isLoopInitializer(node, parent) ? undefined : "statement";
  if (statementTypes.test(node.type) || isLoopClause(node, parent)) return "statement";
  return isBranch(node, parent) ? "branch" : undefined;
}

/** Returns whether a node is the part of a loop's head that runs again after the body. */
export function isLoopClause(node: AstNode, parent: AstNode): boolean {
  if (parent.type === "ForStatement") return parent.test === node || parent.update === node;
  return (parent.type === "WhileStatement" || parent.type === "DoWhileStatement") && parent.test === node;
}

function isBranch(node: AstNode, parent: AstNode): boolean {
  if (node.type === "SwitchCase" || node.type === "CatchClause") return true;
  if (node.type === "BlockStatement")
    return !isFunction(parent) && !/^(TryStatement|CatchClause)$/.test(parent.type);
  // A probe in front of a class would keep it from taking the name of its variable.
  if (node.type === "ClassExpression" || node.type === "SpreadElement") return false;
  if (parent.type === "ConditionalExpression") return parent.test !== node;
  if (parent.type === "AssignmentPattern" || parent.type === "LogicalExpression")
    return parent.right === node;
  if (parent.type === "AssignmentExpression")
    return /^(&&|\|\||\?\?)=$/.test(parent.operator) && parent.right === node;
  return isCall(parent) && parent.callee !== node && isOptional(parent);
}

function isUncertain(node: AstNode, parent: AstNode): boolean {
  if (isClass(node)) return true;
  return node !== getReceiver(parent) && isOptional(parent);
}

/** Returns whether a `?.` can skip this property access or call. */
function isOptional(node: AstNode): boolean {
  if ((node.type === "MemberExpression" || node.type === "CallExpression") && node.optional) return true;
  const receiver = getReceiver(node);
  return receiver !== undefined && isOptional(receiver);
}

function getReceiver(node: AstNode): AstNode | undefined {
  if (node.type === "TSNonNullExpression") return node.expression;
  if (node.type === "MemberExpression") return node.object;
  return isCall(node) ? node.callee : undefined;
}

/** The keyword `else` isn't in the tree, but a reader takes it for a part of its branch. */
function findStart(text: string, node: AstNode, parent: AstNode): number {
  if (parent.type !== "IfStatement" || parent.alternate !== node) return node.start;
  return findLastToken(text, "else", parent.consequent.end, node.start);
}

/** Returns the offset of the last occurrence of a token between two offsets, outside of comments. */
export function findLastToken(text: string, token: "else" | "=>", from: number, to: number): number {
  const tokens = text.slice(from, to).matchAll(/\/\/.*|\/\*[\s\S]*?\*\/|"[^"]*"|'[^']*'|else|=>/g);
  return from + ([...tokens].findLast(([found]) => found === token)?.index ?? 0);
}

/** Returns a function that converts an offset to a line and a column. */
function createLocator(text: string): (offset: number) => [line: number, column: number] {
  const lines = Array.from({ length: text.length + 1 }, () => 1);
  const starts = [0];
  for (let offset = 0; offset < text.length; offset++) {
    if (text[offset] === "\n") starts.push(offset + 1);
    lines[offset + 1] = starts.length;
  }
  return (offset) => {
    const line = lines[offset] as number;
    return [line, offset - (starts[line - 1] as number)];
  };
}
