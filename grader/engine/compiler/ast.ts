import { parseAst } from "rolldown/parseAst";
import type { ESTree } from "rolldown/utils";

export type { ESTree };

/** Any node of a syntax tree. Check its `type` to read its other fields. The parser never sets `parent`. */
export type AstNode = ESTree.Node;

/** A child that may be absent. The parser uses null for that, and for a hole in an array. */
export type OptionalNode = AstNode | null | undefined;

/** Returns a function that tells whether a node has one of these types, and narrows it to them. */
export function createTypeGuard<Type extends AstNode["type"]>(...types: Type[]) {
  const accepted = new Set<string | undefined>(types);
  return (node: OptionalNode): node is AstNode & { type: Type } => accepted.has(node?.type);
}

/** Returns whether a node defines a function. An overload or an abstract method doesn't. */
export const isFunction = createTypeGuard(
  "FunctionDeclaration",
  "FunctionExpression",
  "ArrowFunctionExpression",
);

/** Returns whether a node is a loop. */
export const isLoop = createTypeGuard(
  "ForStatement",
  "ForInStatement",
  "ForOfStatement",
  "WhileStatement",
  "DoWhileStatement",
);

/** Returns whether a node defines a class. */
export const isClass = createTypeGuard("ClassDeclaration", "ClassExpression");

/** Returns whether a node is a call, with or without `new`. */
export const isCall = createTypeGuard("CallExpression", "NewExpression");

const memberTypes = [
  "MethodDefinition",
  "PropertyDefinition",
  "AccessorProperty",
  "TSAbstractMethodDefinition",
  "TSAbstractPropertyDefinition",
  "TSAbstractAccessorProperty",
] as const;

/** Returns whether a node is a method or a field of a class. */
export const isClassMember = createTypeGuard(...memberTypes);

/** Returns whether a node is a member of a class, an object, a pattern or an interface, with a key that may be computed. */
export const hasKey = createTypeGuard(...memberTypes, "Property", "TSPropertySignature", "TSMethodSignature");

/** Returns whether a node's `body` is a list of statements. */
export const hasStatements = createTypeGuard("Program", "BlockStatement", "StaticBlock", "TSModuleBlock");

/** Returns whether a node is an import or export statement of a kind that can have `from`. */
export const canHaveSource = createTypeGuard(
  "ImportDeclaration",
  "ExportNamedDeclaration",
  "ExportAllDeclaration",
);

/** A syntax error, with the 1-based line on which it was found. */
export class ParseError extends Error {
  override readonly name = "ParseError";
  readonly line: number;
  /** The index in the text, if it is known. */
  readonly position: number | undefined;
  constructor(reason: string, line: number, position?: number) {
    super(reason);
    this.line = line;
    this.position = position;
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
): ESTree.Program {
  try {
    // The two flavors of tree give template literals different positions, so always ask for the same one.
    return parseAst(text, { lang, astType: "ts", showSemanticErrors });
  } catch (error) {
    const { message, pos } = error as { message: string; pos?: number };
    const reason = message.replace(/^Parse failed with .*:\s*/, "").split("\n")[0] ?? "syntax error";
    throw new ParseError(reason, getLineNumber(text, pos ?? 0), pos);
  }
}

/** Like `parse`, but returns undefined if the module has a syntax error. */
export function tryParse(text: string, options?: Parameters<typeof parse>[1]): ESTree.Program | undefined {
  try {
    return parse(text, options);
  } catch {
    return undefined;
  }
}

/** Returns a string that is equal for two modules that differ only in comments and layout, unless they have a syntax error. */
export function fingerprintCode(text: string): string {
  const tree = tryParse(text);
  if (!tree) return text;
  return JSON.stringify(tree, (key, value) => {
    if (key === "start" || key === "end") return undefined;
    return typeof value === "bigint" ? String(value) : value;
  });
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

/** The fields and node types that describe only types, and so don't exist at run time. */
const typeFields = new Set([
  "typeAnnotation",
  "returnType",
  "typeParameters",
  "typeArguments",
  "superTypeArguments",
  "implements",
]);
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
    const value: unknown = node[field as keyof AstNode];
    if (typeof value !== "object" || typeFields.has(field)) continue;
    if (Array.isArray(value)) {
      for (const item of value) if (isAstNode(item)) walk(item, visit, node);
    } else if (isAstNode(value)) {
      walk(value, visit, node);
    }
  }
}

/** Returns the nodes that `walk` visits, in the same order. */
export function listNodes(root: AstNode): AstNode[] {
  const nodes: AstNode[] = [];
  walk(root, (node) => nodes.push(node));
  return nodes;
}

/** Returns whether a node is an identifier that names a variable, as opposed to a property, a label or an import. */
export function isVariableReference(node: AstNode, parent: AstNode | undefined): boolean {
  if (node.type !== "Identifier" || !parent) return false;
  if (parent.type === "MemberExpression") return parent.computed || parent.property !== node;
  if (isPlainKey(node, parent)) return isShorthand(parent);
  if (parent.type === "TSEnumMember") return parent.initializer === node;
  if (parent.type === "ExportDefaultDeclaration") return true;
  if (
    isTransparentWrapper(parent) ||
    parent.type === "TSInstantiationExpression" ||
    parent.type === "TSExportAssignment"
  )
    return parent.expression === node;
  return !/^(Import|Export).*(Specifier|Declaration)|^TS|Label|Break|Continue|MetaProperty/.test(parent.type);
}

/** Returns whether a node is its parent's key, and isn't in brackets. */
export function isPlainKey(node: AstNode, parent: AstNode | undefined): boolean {
  return hasKey(parent)
    ? !parent.computed && parent.key === node
    : parent?.type === "ImportAttribute" && parent.key === node;
}

/** Returns whether a node is a property such as that of `{ a }`. */
export function isShorthand(node: OptionalNode): boolean {
  return node?.type === "Property" && node.shorthand;
}

/** Returns whether a statement is a directive, such as "use strict". */
export function isDirective(node: AstNode): boolean {
  return node.type === "ExpressionStatement" && typeof node.directive === "string";
}

/** Returns whether a node comes first in the head of a `for` loop, where a declaration isn't a statement. */
export function isLoopInitializer(node: AstNode, parent: AstNode): boolean {
  if (parent.type === "ForStatement") return parent.init === node;
  return (parent.type === "ForInStatement" || parent.type === "ForOfStatement") && parent.left === node;
}

/** Returns whether an import, an export or one of their names is only for types. */
export function isTypeOnly(node: AstNode): boolean {
  switch (node.type) {
    case "ImportDeclaration":
    case "ImportSpecifier":
    case "TSImportEqualsDeclaration":
      return node.importKind === "type";
    case "ExportNamedDeclaration":
    case "ExportAllDeclaration":
    case "ExportSpecifier":
      return node.exportKind === "type";
    default:
      return false;
  }
}

const isTransparentWrapper = createTypeGuard(
  "TSTypeAssertion",
  "TSAsExpression",
  "TSSatisfiesExpression",
  "TSNonNullExpression",
  "ParenthesizedExpression",
);

/** Returns the expression inside any parentheses, `as`, `satisfies` and `!`. */
export function unwrapExpression(node: OptionalNode): AstNode | undefined {
  let inner = node;
  while (isTransparentWrapper(inner)) inner = inner.expression;
  return inner ?? undefined;
}

/** Returns what follows `export` or `export default`, or the statement itself if it has no such declaration. */
export function unwrapExport(statement: AstNode): AstNode {
  const isExport =
    statement.type === "ExportNamedDeclaration" || statement.type === "ExportDefaultDeclaration";
  return (isExport && statement.declaration) || statement;
}

/** Returns `a = 1` and `b = 2` for `const a = 1, b = 2`. Any other node stands for itself. */
export function listDeclarators(node: AstNode): AstNode[] {
  return node.type === "VariableDeclaration" ? node.declarations : [node];
}

const hasId = createTypeGuard(
  "VariableDeclarator",
  "FunctionDeclaration",
  "FunctionExpression",
  "ClassDeclaration",
  "ClassExpression",
  "TSDeclareFunction",
  "TSEnumDeclaration",
  "TSEnumMember",
  "TSModuleDeclaration",
  "TSInterfaceDeclaration",
  "TSTypeAliasDeclaration",
  "TSImportEqualsDeclaration",
  "TSNamespaceExportDeclaration",
);

/** Returns the identifier or the pattern that a node declares, if any. */
export function getId(node: OptionalNode): OptionalNode {
  return hasId(node) ? node.id : undefined;
}

/** Returns the variables that a pattern binds: a, b and c for `{ a, x: [b], ...c }`. */
export function getBoundNames(pattern: OptionalNode): string[] {
  if (!pattern) return [];
  switch (pattern.type) {
    case "Identifier":
      return [pattern.name];
    case "ObjectPattern":
      return pattern.properties.flatMap((item) =>
        getBoundNames(item.type === "Property" ? item.value : item.argument),
      );
    case "ArrayPattern":
      return pattern.elements.flatMap(getBoundNames);
    case "AssignmentPattern":
      return getBoundNames(pattern.left);
    case "RestElement":
      return getBoundNames(pattern.argument);
    case "TSParameterProperty":
      return getBoundNames(pattern.parameter);
    default:
      return [];
  }
}

/** Returns the variables that an AST node declares, including a function's parameters. */
export function getDeclaredNames(node: AstNode): string[] {
  switch (node.type) {
    case "VariableDeclarator":
      return getBoundNames(node.id);
    case "FunctionDeclaration":
    case "FunctionExpression":
    case "ArrowFunctionExpression":
      return [...getBoundNames(node.id), ...node.params.flatMap(getBoundNames)];
    case "ClassDeclaration":
    case "TSEnumDeclaration":
    case "TSModuleDeclaration":
      return getBoundNames(node.id);
    case "CatchClause":
      return getBoundNames(node.param);
    case "ImportSpecifier":
    case "ImportDefaultSpecifier":
    case "ImportNamespaceSpecifier":
      return getBoundNames(node.local);
    default:
      return [];
  }
}

/** Returns the name of the property in `a.b` or `a["b"]`. */
export function getPropertyName({ computed, property }: ESTree.MemberExpression): string | undefined {
  if (!computed) return property.name;
  return property.type === "Literal" ? String(property.value) : undefined;
}

/** Returns the node `b` of `a.b` or `a[b]`, or undefined for any other node. */
export function getProperty(node: OptionalNode): AstNode | undefined {
  return node?.type === "MemberExpression" ? node.property : undefined;
}

/** Returns the name of an identifier, without any `#`, or undefined for any other node. */
export function getName(node: OptionalNode): string | undefined {
  return node?.type === "Identifier" || node?.type === "PrivateIdentifier" ? node.name : undefined;
}

/** Returns the value of a literal, or undefined for any other node. */
export function getLiteralValue(node: OptionalNode) {
  return node?.type === "Literal" ? node.value : undefined;
}

/** Reads a name in an import or an export, which is an identifier or a string. */
export function readExportName(node: ESTree.ModuleExportName | ESTree.BindingIdentifier): string {
  return node.type === "Literal" ? node.value : node.name;
}

/** Returns the name that an import asks its module for, which is "*" for the whole module. */
export function getImportedName(specifier: ESTree.ImportDeclarationSpecifier): string {
  if (specifier.type === "ImportSpecifier") return readExportName(specifier.imported);
  return specifier.type === "ImportDefaultSpecifier" ? "default" : "*";
}

/** Returns the name that a declaration, a method or a property defines, such as "#commit". */
export function getDeclaredName(node: AstNode | undefined): string | undefined {
  return formatIdentifier(hasKey(node) ? node.key : getId(node));
}

/** Returns an identifier as it is written, or undefined for any other node. */
export function formatIdentifier(node: OptionalNode): string | undefined {
  if (node?.type === "PrivateIdentifier") return `#${node.name}`;
  return node?.type === "Identifier" ? node.name : undefined;
}

/**
 * Reads a field of a top-level definition such as `rubric({ isLocal: true })`, without running the module or needing its imports.
 * Returns undefined if the field is absent or isn't a literal, or if the module has a syntax error.
 *
 * @param callee The name of the function that takes the definition, such as "rubric".
 */
export function readLiteralField(text: string, callee: string, field: string): unknown {
  const call = tryParse(text)
    ?.body.map(unwrapExport)
    .flatMap(listDeclarators)
    .map((node) => unwrapExpression(node.type === "VariableDeclarator" ? node.init : node))
    .filter(isCall)
    .find((node) => getName(node.callee) === callee);
  const definition = unwrapExpression(call?.arguments[0]);
  if (definition?.type !== "ObjectExpression") return undefined;
  const property = definition.properties
    .filter((each) => each.type === "Property")
    .find(({ key }) => (getName(key) ?? getLiteralValue(key)) === field);
  const value = unwrapExpression(property?.value);
  if (value?.type !== "TemplateLiteral") return getLiteralValue(value);
  return value.expressions.length === 0 ? value.quasis[0]?.value.cooked : undefined;
}
