/* Finds the calls of `todo` in source code. Grading relies on this alone, so comments and strings never count. */
import type MagicString from "magic-string";
import { resolveImportedFile } from "../course/layers.ts";
import type { TodoCall } from "../course/rubric.ts";
import {
  type AstNode,
  canHaveSource,
  type ESTree,
  formatIdentifier,
  getDeclaredName,
  getId,
  getImportedName,
  getLineNumber,
  getLiteralValue,
  getName,
  getProperty,
  isClass,
  isClassMember,
  isFunction,
  isPlainKey,
  isShorthand,
  isTypeOnly,
  type OptionalNode,
  parse,
  unwrapExpression,
  walk,
} from "./ast.ts";
import { LiveCode } from "./live-code.ts";
import type { SourceFile } from "./submission.ts";

/** Returns a function that gives the part, such as "05.2", if a node of this module is a call of `todo`. */
export function createTodoMatcher(tree: ESTree.Program): (node: AstNode | undefined) => string | undefined {
  const aliases = tree.body
    .flatMap((statement) => (statement.type === "ImportDeclaration" ? statement.specifiers : []))
    .filter((specifier) => getImportedName(specifier) === "todo");
  const names = new Set<string | undefined>(["todo", ...aliases.map(({ local }) => local.name)]);
  return (node) => {
    if (node?.type !== "CallExpression") return undefined;
    const callee = unwrapExpression(node.callee);
    if (!names.has(getName(getProperty(callee) ?? callee))) return undefined;
    const argument = unwrapExpression(node.arguments[0]);
    const part =
      argument?.type === "TemplateLiteral" ? argument.quasis[0]?.value.cooked : getLiteralValue(argument);
    return typeof part === "string" && /^\d\d\.\d{1,3}$/.test(part) ? part : undefined;
  };
}

/** Returns the expression that a statement evaluates, returns or throws. */
export function getStatementValue(node: OptionalNode): AstNode | undefined {
  if (node?.type === "ExpressionStatement" || node?.type === "TSExportAssignment")
    return unwrapExpression(node.expression);
  return node?.type === "ReturnStatement" || node?.type === "ThrowStatement"
    ? unwrapExpression(node.argument)
    : undefined;
}

/** Passes each call of `todo` its own location. An error's stack won't do, since a submission may catch the error. */
export function insertTodoLocations(code: MagicString, tree: ESTree.Program, path: string): void {
  const getPart = createTodoMatcher(tree);
  walk(tree, (node) => {
    if (node.type !== "CallExpression" || getPart(node) === undefined) return;
    const where = `${path}:${getLineNumber(code.original, node.start)}`;
    const [argument, ...others] = node.arguments;
    if (!argument || others.length > 0) return;
    // Parentheses around the argument aren't in the tree, and would turn the list into a comma expression.
    const isParenthesized = code.original
      .slice(argument.end, node.end - 1)
      .replace(/\/\*[\s\S]*?\*\/|\/\/.*/g, "")
      .includes(")");
    if (!isParenthesized) code.appendLeft(argument.end, `,${JSON.stringify(where)}`);
  });
}

/** What one file says about its calls of `todo`, and about the code that leads to them. */
interface FileOutline {
  readonly todos: (Omit<TodoCall, "file" | "path" | "isReachable" | "isShared"> & {
    readonly owner: string;
  })[];
  /** The names that each top-level function, class or private method mentions. All other code is under "". */
  readonly references: Map<string, Set<string>>;
  readonly imports: readonly string[];
  /** Whether it has `export *`, which uses names without mentioning them. */
  readonly hasWildcard: boolean;
}

/** What surrounds a node. `owner` is a key of `references`. */
interface NodeScope {
  readonly owner: string;
  readonly className?: string | undefined;
  readonly function: string;
  readonly body?: AstNode | undefined;
}

function enterScope(outer: NodeScope, node: AstNode, parent: AstNode | undefined): NodeScope {
  if (!isClass(node) && !isFunction(node)) return outer;
  const name = getDeclaredName(node) ?? getDeclaredName(parent);
  if (!name) return outer;
  const isTopLevel =
    outer.owner === "" && (node.type.endsWith("Declaration") || parent?.type === "VariableDeclarator");
  const isPrivate = name.startsWith("#") || (isClassMember(parent) && parent.accessibility === "private");
  const owner = isTopLevel || isPrivate ? name : outer.owner;
  if (isClass(node)) return { owner, className: name, function: name };
  return {
    owner,
    function: outer.className ? `${outer.className}.${name}` : name,
    body: node.body ?? undefined,
  };
}

function buildOutline(text: string): FileOutline {
  const tree = parse(text);
  const getPart = createTodoMatcher(tree);
  const code = new LiveCode(tree, (statement) => getPart(getStatementValue(statement)) !== undefined);
  const statements = tree.body.filter((node) => !isTypeOnly(node));
  const outline: FileOutline = {
    todos: [],
    references: new Map(),
    imports: statements.filter(canHaveSource).flatMap(({ source }) => source?.value ?? []),
    hasWildcard: statements.some(
      ({ type }) => type === "ExportAllDeclaration" || type === "ExportDefaultDeclaration",
    ),
  };
  const scopes = new Map<AstNode | undefined, NodeScope>([
    [undefined, { owner: "", function: "the top-level code" }],
  ]);
  code.walk(tree, (node, parent) => {
    const scope = enterScope(scopes.get(parent) as NodeScope, node, parent);
    scopes.set(node, scope);
    const { owner, body = node } = scope;
    const name = formatIdentifier(node);
    if (name && parent && isUse(node, parent))
      outline.references.set(owner, (outline.references.get(owner) ?? new Set<string>()).add(name));
    const part = getPart(node);
    if (part === undefined || outline.todos.length === maxTodosPerFile) return;
    const siblings = code.listStatements(body);
    const position = siblings.findIndex((statement) => getStatementValue(statement) === node);
    outline.todos.push({
      part,
      owner,
      line: getLineNumber(text, node.start),
      function: scope.function.slice(0, maxNameLength),
      fingerprint: code.fingerprint(body),
      hasCodeBefore: position > 0,
      hasCodeAfter: position >= 0 && position < siblings.length - 1,
    });
  });
  return outline;
}

/** These bound the work and the report that a hostile file can cause. */
const maxTodosPerFile = 100;
const maxNameLength = 100;

/** Declaring or importing a name doesn't use it. Renaming it counts, since references are followed by name. */
function isUse(node: AstNode, parent: AstNode): boolean {
  if (parent.type === "ImportSpecifier") return getName(node) !== parent.local.name;
  return getId(parent) !== node && (!isPlainKey(node, parent) || isShorthand(parent));
}

const outlines = new Map<string, FileOutline | undefined>();
const maxCachedOutlines = 500;

/** Returns undefined if the text can't be parsed. Compiling it reports why. */
function getOutline(text: string): FileOutline | undefined {
  if (outlines.has(text)) return outlines.get(text);
  if (outlines.size > maxCachedOutlines) outlines.clear();
  try {
    outlines.set(text, buildOutline(text.replace(/^\uFEFF/, "")));
  } catch {
    outlines.set(text, undefined);
  }
  return outlines.get(text);
}

/** Returns the parts that have a `todo` in a method, such as "Participant.#commit", or anywhere in a top-level function. */
export function listFunctionParts(text: string, name: string): string[] {
  const todos = getOutline(text)?.todos.filter((call) => call.function === name || call.owner === name);
  return [...new Set(todos?.map(({ part }) => part))];
}

/** Counts a module's calls of `todo`, apart from those in dead code. */
export function countTodos(text: string): number {
  return getOutline(text)?.todos.length ?? 0;
}

/** Returns whether someone has replaced one of a stub's calls of `todo`. */
export function hasAnswer(text: string, stub: string): boolean {
  return text !== stub && countTodos(text) < countTodos(stub);
}

/** Returns the parts that a module, or a range of its lines, has a `todo` for. They are sorted. */
export function listTodoParts(text: string, firstLine = 1, lastLine = Number.POSITIVE_INFINITY): string[] {
  const todos = (getOutline(text)?.todos ?? []).filter(({ line }) => line >= firstLine && line <= lastLine);
  return [...new Set(todos.map(({ part }) => part))].sort();
}

/**
 * Returns the calls of `todo` in the files of one chapter, apart from those in dead code. The files may include several
 * versions of index.ts. One with a syntax error has no calls, and is assumed to use all the others.
 */
export function findTodos(files: readonly SourceFile[]): TodoCall[] {
  // Finished code needn't be parsed again. An identifier can also be spelled with escapes.
  if (!files.some(({ text }) => /todo|\\u/.test(text))) return [];
  const modules = files.map((source) => ({
    ...source,
    outline: source.error ? undefined : getOutline(source.text),
  }));
  if (!modules.some(({ outline }) => outline?.todos.length)) return [];
  const indexes = modules.filter(({ file }) => /(^|\/)index\.ts$/.test(file));
  // Iterating over a set also visits the items that are added along the way.
  const loaded = new Set(indexes);
  for (const { file, outline } of loaded) {
    const imported = outline?.imports.map((specifier) => resolveImportedFile(file, specifier));
    for (const other of modules) if (imported?.includes(other.file) ?? true) loaded.add(other);
  }
  const used = new Set(["", ...indexes.flatMap(({ outline }) => [...(outline?.references.keys() ?? [])])]);
  for (const owner of used)
    for (const { outline } of loaded) for (const name of outline?.references.get(owner) ?? []) used.add(name);
  const usesAll = [...loaded].some(({ outline }) => !outline || outline.hasWildcard);
  return modules.flatMap((module) =>
    (module.outline?.todos ?? []).map(({ owner, ...call }, _, calls) => ({
      ...call,
      file: module.file,
      path: module.path,
      isShared: calls.some((other) => other.function === call.function && other.part !== call.part),
      isReachable: loaded.has(module) && (usesAll || used.has(owner)),
    })),
  );
}
