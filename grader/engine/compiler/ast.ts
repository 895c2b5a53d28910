import { parseAst } from "rolldown/parseAst";

/** An ESTree node. Use `getChild` and `getChildren` to read the fields that are specific to its type. */
export interface AstNode {
  readonly type: string;
  readonly start: number;
  readonly end: number;
  readonly [field: string]: unknown;
}

/** A syntax error, with the 1-based line on which it was found. */
export class ParseError extends Error {
  override readonly name = "ParseError";
  readonly line: number;
  constructor(reason: string, line: number) {
    super(reason);
    this.line = line;
  }
}

/**
 * Parses a TypeScript module. Throws a `ParseError` if it has a syntax error. With `showSemanticErrors`, that includes
 * errors that take scope analysis to find, such as a variable that is declared twice.
 *
 * Code whose types have been stripped needs `lang: "js"`, since TypeScript would read `a < b > (c)` as a generic call.
 */
export function parse(
  text: string,
  { showSemanticErrors = false, lang = "ts" as "ts" | "tsx" | "js" } = {},
): AstNode {
  try {
    // The two flavors of tree give template literals different positions, so always ask for the same one.
    return parseAst(text, { lang, astType: "ts", showSemanticErrors }) as unknown as AstNode;
  } catch (error) {
    const { message, pos } = error as { message: string; pos?: number };
    const reason = message.replace(/^Parse failed with .*:\s*/, "").split("\n")[0] ?? "syntax error";
    throw new ParseError(reason, getLineNumber(text, pos ?? 0));
  }
}

/** Like `parse`, but returns undefined if the module has a syntax error. */
export function tryParse(text: string, options?: Parameters<typeof parse>[1]): AstNode | undefined {
  try {
    return parse(text, options);
  } catch {
    return undefined;
  }
}

/** Returns a string that is equal for two nodes if they differ only in comments and layout. */
function fingerprintNode(node: AstNode): string {
  return JSON.stringify(node, (key, value) => {
    if (key === "start" || key === "end") return undefined;
    return typeof value === "bigint" ? String(value) : value;
  });
}

/** Applies `fingerprintNode` to a whole module. One with a syntax error is equal only to itself. */
export function fingerprintCode(text: string): string {
  const tree = tryParse(text);
  return tree ? fingerprintNode(tree) : text;
}

/**
 * The previous result of `getLineNumber`. Lookups mostly come in source order, so each can resume from the last one.
 */
let lastLookup = { text: "", position: 0, line: 1 };

/** Returns the 1-based number of the line that contains `position`. */
export function getLineNumber(text: string, position: number): number {
  const isAfter = text === lastLookup.text && position >= lastLookup.position;
  let line = isAfter ? lastLookup.line : 1;
  const from = isAfter ? lastLookup.position : 0;
  for (let i = text.indexOf("\n", from); i >= 0 && i < position; i = text.indexOf("\n", i + 1)) line++;
  lastLookup = { text, position, line };
  return line;
}

/** Returns whether a value is an AST node. */
export function isAstNode(value: unknown): value is AstNode {
  return typeof value === "object" && value !== null && typeof (value as AstNode).type === "string";
}

/** Returns the node in the given field, or undefined if the field doesn't hold one. */
export function getChild(node: AstNode, field: string): AstNode | undefined {
  const value = node[field];
  return isAstNode(value) ? value : undefined;
}

/** Returns the nodes in an array-valued field. */
export function getChildren(node: AstNode, field: string): AstNode[] {
  const value = node[field];
  return Array.isArray(value) ? value.filter(isAstNode) : [];
}

/** The fields and node types that describe only types, and so don't exist at run time. */
const typeFields = new Set(["typeAnnotation", "returnType", "typeParameters", "typeArguments", "implements"]);
const typeDeclarations = new Set(["TSInterfaceDeclaration", "TSTypeAliasDeclaration", "TSDeclareFunction"]);

/** Visits the tree in preorder, skipping type annotations and type declarations. */
export function walk(
  node: AstNode,
  visit: (node: AstNode, parent: AstNode | undefined) => void,
  parent?: AstNode,
): void {
  if (typeDeclarations.has(node.type)) return;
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

/** Returns whether a node is an identifier that names a variable, as opposed to a property, a label or an import. */
export function isVariableReference(node: AstNode, parent: AstNode | undefined): boolean {
  if (node.type !== "Identifier" || !parent) return false;
  if (parent.computed !== true && (parent.property === node || parent.key === node))
    return parent.shorthand === true;
  if (parent.declaration === node || parent.expression === node || parent.initializer === node) return true;
  return !/^(Import|Export).*(Specifier|Declaration)|^TS|Label|Break|Continue|MetaProperty/.test(parent.type);
}

const transparentWrappers = new Set([
  "TSTypeAssertion",
  "TSAsExpression",
  "TSSatisfiesExpression",
  "TSNonNullExpression",
  "ParenthesizedExpression",
]);

/** Returns the expression inside any parentheses, `as`, `satisfies` and `!`. */
export function unwrapExpression(node: AstNode | undefined): AstNode | undefined {
  let inner = node;
  while (inner && transparentWrappers.has(inner.type)) inner = getChild(inner, "expression");
  return inner;
}

/** Returns the variables that a pattern binds: a, b and c for `{ a, x: [b], ...c }`. */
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

/** Returns the variables that an AST node declares, including a function's parameters. */
export function getDeclaredNames(node: AstNode): string[] {
  switch (node.type) {
    case "VariableDeclarator":
      return getBoundNames(getChild(node, "id"));
    case "FunctionDeclaration":
    case "FunctionExpression":
    case "ArrowFunctionExpression":
      return [...getBoundNames(getChild(node, "id")), ...getChildren(node, "params").flatMap(getBoundNames)];
    case "ClassDeclaration":
    case "TSEnumDeclaration":
    case "TSModuleDeclaration":
      return getBoundNames(getChild(node, "id"));
    case "CatchClause":
      return getBoundNames(getChild(node, "param"));
    case "ImportSpecifier":
    case "ImportDefaultSpecifier":
    case "ImportNamespaceSpecifier":
      return getBoundNames(getChild(node, "local"));
    default:
      return [];
  }
}

/** Returns the name of the property in `a.b` or `a["b"]`. */
export function getPropertyName(member: AstNode): string | undefined {
  const property = getChild(member, "property");
  if (!property) return undefined;
  return String(member.computed ? property.value : property.name);
}

/** Returns the name that a declaration, a method or a property defines, such as "#commit". */
export function getDeclaredName(node: AstNode | undefined): string | undefined {
  return node && formatIdentifier(getChild(node, "id") ?? getChild(node, "key"));
}

/** Returns an identifier as it is written, or undefined for any other node. */
export function formatIdentifier(node: AstNode | undefined): string | undefined {
  if (node?.type === "PrivateIdentifier") return `#${node.name}`;
  return node?.type === "Identifier" ? String(node.name) : undefined;
}

/**
 * Reads a field of a top-level definition such as `rubric({ isLocal: true })`, without running the module or needing its imports.
 * Returns undefined if the field is absent or isn't a literal, or if the module has a syntax error.
 *
 * @param callee The name of the function that takes the definition, such as "rubric".
 */
export function readLiteralField(text: string, callee: string, field: string): unknown {
  const tree = tryParse(text);
  if (!tree) return undefined;
  const call = getChildren(tree, "body")
    .map((statement) => getChild(statement, "declaration") ?? statement)
    .flatMap((node) => [node, ...getChildren(node, "declarations").map((each) => getChild(each, "init"))])
    .map(unwrapExpression)
    .find((node) => node && formatIdentifier(getChild(node, "callee")) === callee);
  const definition = call && unwrapExpression(getChildren(call, "arguments")[0]);
  const properties = definition ? getChildren(definition, "properties") : [];
  const property = properties.find(
    (each) => (getDeclaredName(each) ?? getChild(each, "key")?.value) === field,
  );
  const value = property && unwrapExpression(getChild(property, "value"));
  if (value?.type !== "TemplateLiteral") return value?.value;
  const [first, ...rest] = getChildren(value, "quasis");
  return first && rest.length === 0 ? (first.value as { cooked: string }).cooked : undefined;
}
