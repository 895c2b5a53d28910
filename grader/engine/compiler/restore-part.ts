import { UsageError } from "#support/usage-error.ts";
import {
  type AstNode,
  type ESTree,
  getId,
  getLineNumber,
  getName,
  isClassMember,
  isTypeOnly,
  listDeclarators,
  ParseError,
  parse,
  unwrapExport,
} from "./ast.ts";
import { listTodoParts } from "./find-todos.ts";

/**
 * Puts one part's stubs back into a file that also holds other work. It replaces only the functions and methods whose
 * stub has a `todo` for the part, and adds any imports that those stubs need.
 *
 * @throws UsageError if that can't be done without touching other code. Its message is a clause that gives the reason.
 */
export function restorePart(text: string, stub: string, part: string): string {
  const program = parseLearnerFile(text);
  const stubProgram = parse(stub);
  const current = listDeclarations(program);
  const edits = [...listDeclarations(stubProgram)].flatMap(([name, { start, end }]) => {
    const original = stub.slice(start, end);
    const parts = listTodoParts(stub, getLineNumber(stub, start), getLineNumber(stub, end));
    if (!parts.includes(part)) return [];
    if (parts.length > 1) throw new UsageError(`${name} belongs to each of ${parts.join(", ")}`);
    const node = current.get(name);
    if (!node) throw new UsageError(`${name} has been renamed or removed`);
    return [{ node, original }];
  });
  let result = text;
  for (const { node, original } of edits.toSorted((a, b) => b.node.start - a.node.start))
    result = result.slice(0, node.start) + original + result.slice(node.end);
  return formatMissingImports(parse(result), stubProgram) + result;
}

function parseLearnerFile(text: string): ESTree.Program {
  try {
    return parse(text);
  } catch (error) {
    if (error instanceof ParseError) throw new UsageError(`it has a syntax error on line ${error.line}`);
    throw error;
  }
}

/** Returns the top-level declarations by name. A class is represented by its members, such as "Leader.onTimer". */
export function listDeclarations(program: ESTree.Program): Map<string, AstNode> {
  const declarations = new Map<string, AstNode>();
  for (const statement of program.body) {
    const node = unwrapExport(statement);
    const name = getName(getId(listDeclarators(node)[0]));
    if (name === undefined) continue;
    if (node.type !== "ClassDeclaration") {
      declarations.set(name, node);
      continue;
    }
    for (const member of node.body.body) {
      const key = isClassMember(member) ? member.key : undefined;
      const isSetter =
        (member.type === "MethodDefinition" || member.type === "TSAbstractMethodDefinition") &&
        member.kind === "set";
      const mark = key?.type === "PrivateIdentifier" ? "#" : isSetter ? "set " : "";
      declarations.set(`${name}.${mark}${getName(key)}`, member);
    }
  }
  return declarations;
}

/** Editors remove imports that have become unused, such as that of `todo`, and the restored stubs need them again. */
function formatMissingImports(program: ESTree.Program, stubProgram: ESTree.Program): string {
  const declared = new Set([...listDeclarations(program).keys()].map((name) => name.split(".")[0]));
  for (const { name } of listImports(program)) declared.add(name);
  // Unlike `walk`, this also visits type annotations.
  const used = new Set<unknown>();
  JSON.stringify(program, (key, value) => {
    if (key === "name") used.add(value);
    return typeof value === "bigint" ? undefined : value;
  });
  return listImports(stubProgram)
    .filter(({ name }) => used.has(name) && !declared.has(name))
    .map(({ statement }) => `${statement}\n`)
    .join("");
}

/** Lists the names that a module imports, each with a statement that imports only that name. */
function listImports(program: ESTree.Program): { name: string; statement: string }[] {
  return program.body
    .filter((node) => node.type === "ImportDeclaration")
    .flatMap((node) =>
      node.specifiers.map((specifier) => {
        const { name } = specifier.local;
        const imported = specifier.type === "ImportSpecifier" && getName(specifier.imported);
        const binding =
          imported === name ? `{ ${name} }` : imported ? `{ ${imported} as ${name} }` : `* as ${name}`;
        const kind = isTypeOnly(node) || isTypeOnly(specifier) ? "type " : "";
        return { name, statement: `import ${kind}${binding} from ${node.source.raw};` };
      }),
    );
}
