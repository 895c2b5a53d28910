import { parseAst } from "rolldown/parseAst";

/** A node of the syntax tree. Its kinds are many, so its fields are asked for by name. */
export interface AstNode {
  readonly type: string;
  readonly start: number;
  readonly end: number;
  readonly [field: string]: unknown;
}

/** What a parser found, with the line at which it stopped. */
export class ParseError extends Error {
  override readonly name = "DoesNotParse";
  readonly line: number;
  constructor(what: string, line: number) {
    super(what);
    this.line = line;
  }
}

export function parse(text: string): AstNode {
  try {
    return parseAst(text, { lang: "ts" }) as unknown as AstNode;
  } catch (error) {
    const { message, pos } = error as { message: string; pos?: number };
    const what = message.replace(/^Parse failed with .*:\s*/, "").split("\n")[0] ?? "it does not parse";
    throw new ParseError(what, getLineNumber(text, pos ?? 0));
  }
}

/** The place that was asked for last. Most are asked for in their order, so only the text in between has to be read. */
let last = { text: "", position: 0, line: 1 };

export function getLineNumber(text: string, position: number): number {
  const isAfter = text === last.text && position >= last.position;
  let line = isAfter ? last.line : 1;
  const from = isAfter ? last.position : 0;
  for (let i = text.indexOf("\n", from); i >= 0 && i < position; i = text.indexOf("\n", i + 1)) line++;
  last = { text, position, line };
  return line;
}

export function isAstNode(value: unknown): value is AstNode {
  return typeof value === "object" && value !== null && typeof (value as AstNode).type === "string";
}

/** The node in a field, if there is one. */
export function getChild(node: AstNode, field: string): AstNode | undefined {
  const value = node[field];
  return isAstNode(value) ? value : undefined;
}

/** The nodes in a field that holds a list. */
export function getChildren(node: AstNode, field: string): AstNode[] {
  const value = node[field];
  return Array.isArray(value) ? value.filter(isAstNode) : [];
}

/** Fields and kinds that hold types: they are gone when the program runs. */
const typeFields = new Set(["typeAnnotation", "returnType", "typeParameters", "typeArguments", "implements"]);
const typeKinds = new Set(["TSInterfaceDeclaration", "TSTypeAliasDeclaration", "TSDeclareFunction"]);

/** Visits every node that exists when the program runs, a parent before its children. */
export function walk(
  node: AstNode,
  visit: (node: AstNode, parent: AstNode | undefined) => void,
  parent?: AstNode,
): void {
  if (typeKinds.has(node.type)) return;
  visit(node, parent);
  for (const field in node) {
    if (typeFields.has(field)) continue;
    const value = node[field];
    if (Array.isArray(value)) {
      for (const item of value) if (isAstNode(item)) walk(item, visit, node);
    } else if (isAstNode(value)) {
      walk(value, visit, node);
    }
  }
}

const wrappers = new Set([
  "TSAsExpression",
  "TSSatisfiesExpression",
  "TSNonNullExpression",
  "ParenthesizedExpression",
]);

/** An expression without the parentheses and the `as T` around it. */
export function unwrapExpression(node: AstNode | undefined): AstNode | undefined {
  let inner = node;
  while (inner && wrappers.has(inner.type)) inner = getChild(inner, "expression");
  return inner;
}

/** The names that a pattern binds: a, b and c in `{ a, x: [b], ...c }`. */
export function getBoundNames(pattern: AstNode | undefined): string[] {
  if (!pattern) return [];
  switch (pattern.type) {
    case "Identifier":
      return [String(pattern.name)];
    case "ObjectPattern":
      return getChildren(pattern, "properties").flatMap((item) =>
        getBoundNames(getChild(item, "value") ?? getChild(item, "argument")),
      );
    case "ArrayPattern":
      return getChildren(pattern, "elements").flatMap(getBoundNames);
    case "AssignmentPattern":
      return getBoundNames(getChild(pattern, "left"));
    case "RestElement":
      return getBoundNames(getChild(pattern, "argument"));
    case "TSParameterProperty":
      return getBoundNames(getChild(pattern, "parameter"));
    default:
      return [];
  }
}
