import type MagicString from "magic-string";
import { type AstNode, getBoundNames, getChild, getChildren, isVariableReference, walk } from "../ast.ts";

/** The names that a file takes from one module. */
export interface ModuleImport {
  readonly from: string;
  /** Each imported name with its local variable or, in a re-export, its new name. `*` stands for the whole module. */
  readonly names: readonly (readonly [imported: string, local: string])[];
  /** Whether this is an `export … from` statement. */
  readonly isReexport?: boolean;
}

type ModuleExport = readonly [exported: string, local: string];

/** The result of `rewriteModuleSyntax`. */
export interface ModuleInterface {
  readonly imports: readonly ModuleImport[];
  /** The code that links the module, which must precede the file's own. It has no line breaks. */
  readonly prologue: string;
}

/**
 * Blanks out the import and export syntax of a JavaScript module, so that the module loader can run it as a function,
 * once per instance of the submission. Lines and columns are preserved.
 */
export function rewriteModuleSyntax(code: MagicString, tree: AstNode): ModuleInterface {
  const imports: ModuleImport[] = [];
  const exports: ModuleExport[] = [];
  const used = findUsedNames(tree);
  // The semicolon keeps a statement that starts with a bracket from continuing the one before.
  const blank = (start: number, end: number, replacement = ";") => {
    const spaces = code.original.slice(start + replacement.length, end).replace(/[^\r\n]/g, " ");
    code.update(start, end, replacement + spaces);
  };
  for (const statement of getChildren(tree, "body")) {
    if (!/^(Import|Export)/.test(statement.type)) continue;
    const declaration = getChild(statement, "declaration");
    if (statement.type === "ExportDefaultDeclaration" && declaration) {
      const name = /Declaration$/.test(declaration.type) ? getBoundNames(getChild(declaration, "id"))[0] : "";
      // The declaration may be in parentheses, which aren't in the tree, so find the end of the keywords instead.
      const keywords = /^export(?:\s|\/\/.*|\/\*[\s\S]*?\*\/)+default/.exec(
        code.original.slice(statement.start),
      );
      blank(statement.start, statement.start + (keywords?.[0].length ?? 0));
      if (!name) code.appendLeft(statement.start + (keywords?.[0].length ?? 0), "const __default=");
      if (!name) code.appendLeft(statement.end, ";");
      exports.push(["default", name || "__default"]);
    } else if (declaration) {
      blank(statement.start, declaration.start);
      exports.push(...listDeclaredNames(declaration).map((name) => [name, name] as const));
    } else {
      blank(statement.start, statement.end);
      if (statement.type === "ImportDeclaration") imports.push(readImport(statement, used));
      else if (statement.source) imports.push(readReexport(statement, exports));
      else exports.push(...readExportList(statement));
    }
  }
  // An exported name that nothing declares was a type.
  const declared = new Set([
    ...getChildren(tree, "body").flatMap(listDeclaredNames),
    ...listBindings(imports),
  ]);
  const values = exports.filter(([, local]) => declared.has(local) || local === "__default");
  return { imports, prologue: generatePrologue(imports, values) };
}

function listDeclaredNames(statement: AstNode): string[] {
  const declaration = getChild(statement, "declaration") ?? statement;
  const declarators =
    declaration.type === "VariableDeclaration" ? getChildren(declaration, "declarations") : [];
  return [declaration, ...declarators].flatMap((node) => getBoundNames(getChild(node, "id")));
}

/** Returns the variables that the code mentions. An import that isn't among them is a type, even without `type`. */
function findUsedNames(tree: AstNode): ReadonlySet<string> {
  const names = new Set<string>();
  walk(tree, (node, parent) => {
    if (isVariableReference(node, parent)) names.add(String(node.name));
    if (node.type === "ExportSpecifier" && !parent?.source) names.add(readName(node, "local"));
  });
  return names;
}

/** Reads a name in an import or export, which is an identifier or a string. */
function readName(node: AstNode, field: string): string {
  const name = getChild(node, field);
  return String(name?.name ?? name?.value);
}

function readImport(statement: AstNode, used: ReadonlySet<string>): ModuleImport {
  const names = getChildren(statement, "specifiers").map((specifier): [string, string] => {
    const local = readName(specifier, "local");
    if (specifier.type === "ImportNamespaceSpecifier") return ["*", local];
    return [specifier.type === "ImportDefaultSpecifier" ? "default" : readName(specifier, "imported"), local];
  });
  return { from: readName(statement, "source"), names: names.filter(([, local]) => used.has(local)) };
}

function readExportList(statement: AstNode): ModuleExport[] {
  return getChildren(statement, "specifiers").map((node) => [
    readName(node, "exported"),
    readName(node, "local"),
  ]);
}

/** Reads an `export … from` statement. For `export * as name`, it also adds the name to `exports`. */
function readReexport(statement: AstNode, exports: ModuleExport[]): ModuleImport {
  const from = readName(statement, "source");
  if (statement.type !== "ExportAllDeclaration")
    return {
      from,
      names: readExportList(statement).map(([name, source]) => [source, name]),
      isReexport: true,
    };
  if (!statement.exported) return { from, names: [["*", "*"]], isReexport: true };
  const local = `__import${statement.start}`;
  exports.push([readName(statement, "exported"), local]);
  return { from, names: [["*", local]] };
}

function listBindings(imports: readonly ModuleImport[]): string[] {
  return imports.flatMap(({ names, isReexport }) => (isReexport ? [] : names.map(([, local]) => local)));
}

/** Each import becomes a variable with a setter, so that the loader can fill it in late when imports are circular. */
function generatePrologue(imports: readonly ModuleImport[], exports: readonly ModuleExport[]): string {
  const bindings = listBindings(imports);
  const variables = bindings.length === 0 ? "" : `let ${bindings.join(", ")};`;
  const exportCalls = exports.map(([name, local]) => `__export(${JSON.stringify(name)},()=>${local});`);
  const importCalls = imports.map(({ from, names, isReexport }) => {
    const setters = names.map(([name, local]) => {
      const target = isReexport ? JSON.stringify(local) : `(__import)=>{${local}=__import}`;
      return `[${JSON.stringify(name)},${target}]`;
    });
    return `__import(${JSON.stringify(from)},[${setters.join()}]);`;
  });
  return variables + exportCalls.join("") + importCalls.join("");
}
