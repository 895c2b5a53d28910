/* Divides a stub or a solution file into declarations that keep their comments and layout, so that the two can be spliced. */
import {
  type AstNode,
  canHaveSource,
  type ESTree,
  getDeclaredName,
  isClassMember,
  isFunction,
  isLoop,
  isLoopInitializer,
  listDeclarators,
  parse,
  unwrapExport,
  walk,
} from "../compiler/ast.ts";
import { createTodoMatcher } from "../compiler/find-todos.ts";

/** A top-level statement or a member of a class. */
export interface OutlineItem {
  /** The name that it declares, such as "#commit". An import has that of its module, in quotes. */
  readonly name: string;
  readonly className: string | undefined;
  readonly node: AstNode;
  /** The blank lines and comments before it. */
  readonly prefix: string;
  /** Its text, with any comment on its last line. That of a class ends at the opening brace. */
  readonly text: string;
  readonly members: readonly OutlineItem[] | undefined;
  /** The body, if it is a function. */
  readonly body: AstNode | undefined;
  /** The parts that it has a `todo` for. */
  readonly todoParts: readonly string[];
  readonly statements: readonly OutlineStatement[];
}

/** A statement at any depth of a function. */
export interface OutlineStatement {
  readonly node: AstNode;
  readonly parent: AstNode;
  readonly text: string;
}

/** Returns the top-level statements of a module. Throws a `ParseError` if it has a syntax error. */
export function outlineSource(source: string): OutlineItem[] {
  const program = parse(source);
  const getTodoPart = createTodoMatcher(program);
  const listItems = (
    container: ESTree.Program | ESTree.ClassBody,
    start: number,
    className?: string,
  ): OutlineItem[] => {
    let position = start;
    return container.body.map((node) => {
      const declaration = unwrapExport(node);
      const [named = declaration] = listDeclarators(declaration);
      const from = canHaveSource(node) ? node.source?.raw : undefined;
      const name = getDeclaredName(named) ?? from ?? source.slice(node.start, node.end);
      const value =
        (named.type === "VariableDeclarator" && named.init) || (isClassMember(named) && named.value) || named;
      const classBody = value.type === "ClassDeclaration" ? value.body : undefined;
      const prefix = source.slice(position, node.start);
      position = node.end + (/^ *\/\/.*/.exec(source.slice(node.end))?.[0].length ?? 0);
      const todoParts: string[] = [];
      const statements: OutlineStatement[] = [];
      if (!classBody)
        walk(declaration, (inner, parent) => {
          const part = getTodoPart(inner);
          if (part) todoParts.push(part);
          if (
            parent &&
            /(Statement|VariableDeclaration)$/.test(inner.type) &&
            !isLoopInitializer(inner, parent)
          )
            statements.push({ node: inner, parent, text: source.slice(inner.start, inner.end) });
        });
      const text = source.slice(node.start, classBody ? classBody.start + 1 : position);
      const members = classBody && listItems(classBody, classBody.start + 1, name);
      const body = (isFunction(value) && value.body) || undefined;
      return { name, className, node, prefix, text, members, body, todoParts, statements };
    });
  };
  return listItems(program, 0);
}

/** Returns whether a statement directly inside this node is its body, and so can't just be left out. */
function needsBody(node: AstNode): boolean {
  return isLoop(node) || isFunction(node) || /^((If|Labeled|With)Statement|CatchClause)$/.test(node.type);
}

/** Returns an item's text without the statements that some part has yet to write. A final `return` becomes that part's `todo`. */
export function removeStatements(
  item: OutlineItem,
  findPart: (statement: OutlineStatement) => string | undefined,
): string {
  let result = "";
  let position = 0;
  for (const statement of item.statements) {
    const { node, parent } = statement;
    const part = findPart(statement);
    const start = node.start - item.node.start;
    if (part === undefined || start < position) continue;
    result += item.text.slice(position, start);
    position = node.end - item.node.start;
    position += /^ *\/\/.*/.exec(item.text.slice(position))?.[0].length ?? 0;
    if (parent.type === "IfStatement" && parent.alternate === node)
      result = result.replace(/\s*else\s*$/, "");
    else if (needsBody(parent)) result = `${result.trimEnd()} {}`;
    else result = result.replace(/(\n *\/\/.*)*\n *$/, "");
    if (parent === item.body && node.type === "ReturnStatement")
      result += `\n${item.className ? "    " : "  "}return todo("${part}");`;
  }
  return result + item.text.slice(position);
}

/** Returns the names that code mentions outside comments and strings. Those of properties start with a dot. */
export function listMentions(code: string): string[] {
  return code.replace(/"(\\.|[^"\\\n])*"|\/\/.*|\/\*[\s\S]*?\*\/|\.\.\./g, " ").match(/\.?#?[\w$]+/g) ?? [];
}

/** Returns the names that an import statement binds, each with its text, such as "type Node". */
export function listBindings({ node, text }: OutlineItem): { name: string; text: string }[] {
  if (node.type !== "ImportDeclaration") return [];
  return node.specifiers.map((specifier) => ({
    name: specifier.local.name,
    text:
      (node.importKind === "type" ? "type " : "") +
      text.slice(specifier.start - node.start, specifier.end - node.start),
  }));
}

/** Formats an import statement as the stubs do, within 80 columns. `from` is in quotes. */
export function formatImport(bindings: readonly string[], from: string): string {
  const withoutType = (binding: string) => binding.replace(/^type /, "");
  const isTypeOnly = bindings.every((binding) => binding.startsWith("type "));
  const sorted = bindings.toSorted((a, b) => withoutType(a).localeCompare(withoutType(b), "en"));
  const names = isTypeOnly ? sorted.map(withoutType) : sorted;
  const format = (list: string) => `import ${isTypeOnly ? "type " : ""}{${list}} from ${from};`;
  const line = format(` ${names.join(", ")} `);
  return line.length <= 80 ? line : format(`\n  ${names.join(",\n  ")},\n`);
}
