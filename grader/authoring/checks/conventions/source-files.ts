import { parseAst } from "rolldown/parseAst";
import {
  type AstNode,
  canHaveSource,
  createTypeGuard,
  type ESTree,
  getLineNumber,
  isAstNode,
  isTypeOnly,
  readExportName,
  unwrapExpression,
} from "#engine/compiler/ast.ts";
import { listFiles } from "#engine/course/list-files.ts";
import { folders, projectRoot } from "#engine/course/paths.ts";

/** A static import, a dynamic import or a re-export. */
export interface SourceImport {
  /** The module specifier. Each placeholder of a template literal appears as `*`. */
  readonly specifier: string;
  readonly line: number;
  /** Whether the import is erased at compile time. `import { type A }` is not: it still loads the module. */
  readonly isTypeOnly: boolean;
}

/** The imports and exports of one file, which is all that the project-wide checks need. */
export interface ModuleSummary {
  /** The path relative to the project root, with forward slashes. */
  readonly path: string;
  readonly imports: readonly SourceImport[];
  /** The classes, interfaces and type aliases that the file both declares and exports. */
  readonly exportedTypes: readonly string[];
}

/** A parsed file. All checks share it, so that each file is parsed only once. */
export interface ParsedSource extends ModuleSummary {
  readonly text: string;
  readonly tree: ESTree.Program;
}

/** Lists the project's TypeScript and JavaScript files, except for the scaffold's template and the runner's fixture. */
export function listSourceFiles(): string[] {
  return [folders.chapters, folders.exercises, folders.grader, folders.lib, folders.solutions]
    .flatMap((folder) => listFiles(projectRoot, folder))
    .filter((path) => !path.includes("/scaffold/template/"))
    .filter(
      (path) => /\.(tsx?|mts|mjs|cjs)$/.test(path) && !path.startsWith("grader/engine/runner/fixture/"),
    );
}

/** Returns whether a file is a test, either of the project itself or of a chapter's part. */
export function isTestFile(path: string): boolean {
  return /\.test\.tsx?$/.test(path);
}

/** Parses a file and collects its imports and exported types. */
export function parseSource(path: string, text: string): ParsedSource {
  const lang = path.endsWith(".tsx") ? "tsx" : /\.d\.m?ts$/.test(path) ? "dts" : "ts";
  const tree = parseAst(text, { lang }, path);
  return { path, text, tree, imports: findImports(text, tree), exportedTypes: findExportedTypes(tree) };
}

/** Visits every node, parents first. Unlike the compiler's `walk`, this also descends into types. */
export function visitNodes(
  node: AstNode,
  visit: (node: AstNode, parent: AstNode | undefined) => void,
  parent?: AstNode,
): void {
  visit(node, parent);
  for (const field in node) {
    const value: unknown = node[field as keyof AstNode];
    if (typeof value !== "object") continue;
    if (Array.isArray(value)) {
      for (const child of value) if (isAstNode(child)) visitNodes(child, visit, node);
    } else if (isAstNode(value)) {
      visitNodes(value, visit, node);
    }
  }
}

function findImports(text: string, tree: ESTree.Program): SourceImport[] {
  const imports: SourceImport[] = [];
  visitNodes(tree, (node) => {
    if (!canHaveSource(node) && node.type !== "ImportExpression" && node.type !== "TSImportType") return;
    const specifier = readSpecifier(unwrapExpression(node.source));
    if (specifier === undefined) return;
    const line = getLineNumber(text, node.start);
    imports.push({ specifier, line, isTypeOnly: node.type === "TSImportType" || isTypeOnly(node) });
  });
  return imports;
}

function readSpecifier(source: AstNode | undefined): string | undefined {
  if (source?.type === "TemplateLiteral") return source.quasis.map(({ value }) => value.cooked).join("*");
  return source?.type === "Literal" && typeof source.value === "string" ? source.value : undefined;
}

const declaresType = createTypeGuard("ClassDeclaration", "TSInterfaceDeclaration", "TSTypeAliasDeclaration");

function findExportedTypes(tree: ESTree.Program): string[] {
  const listTypes = (node: AstNode) => (declaresType(node) && node.id ? [node.id.name] : []);
  const localTypes = tree.body.flatMap(listTypes);
  return tree.body.flatMap((statement) => {
    if (statement.type !== "ExportNamedDeclaration" || statement.source) return [];
    if (statement.declaration) return listTypes(statement.declaration);
    return statement.specifiers
      .filter(({ local }) => localTypes.includes(readExportName(local)))
      .map(({ exported }) => readExportName(exported));
  });
}
