import { type AstNode, getBoundNames, getChild, getChildren, isAstNode, walk } from "./ast.ts";

/** A file as it runs: no types, no imports and exports. Every sign that is left stands where it stood, so no map is needed. */
export interface StrippedModule {
  readonly text: string;
  readonly imports: readonly Import[];
  /** Exported names, and what they are called inside. */
  readonly exports: readonly (readonly [name: string, inside: string])[];
  /** Where something stands that makes more than types, such as an enum. */
  readonly unerasable?: { readonly at: number; readonly what: string };
}

export interface Import {
  readonly from: string;
  /** What is imported, and what it is called inside; `*` is all of it. */
  readonly names: readonly (readonly [name: string, inside: string])[];
  /** For `export … from`: the names go out again. */
  readonly isPassedOn?: boolean;
}

/** Types within an expression, a pattern or a head. */
const types = new Set(["TSTypeAnnotation", "TSTypeParameterDeclaration", "TSTypeParameterInstantiation"]);
/** Statements and members that only say something about types. */
const wholly = new Set([
  "TSInterfaceDeclaration",
  "TSTypeAliasDeclaration",
  "TSDeclareFunction",
  "TSAbstractMethodDefinition",
  "TSAbstractPropertyDefinition",
  "TSIndexSignature",
]);
const casts = new Set(["TSAsExpression", "TSSatisfiesExpression", "TSTypeAssertion"]);
const makesMore: { readonly [type: string]: string } = {
  TSEnumDeclaration: "an enum; write a union of texts, or an object",
  TSModuleDeclaration: "a namespace; write a file of its own",
  TSParameterProperty:
    "a field in a constructor's parameters; declare the field, and set it in the constructor",
  TSImportEqualsDeclaration: "import … =; write `import { … } from`",
  TSExportAssignment: "export =; write `export` before what is exported",
  ExportDefaultDeclaration: "export default; give it its name",
  Decorator: "a decorator, which JavaScript does not have yet; call the function yourself",
};
const modifiers = /\b(?:public|private|protected|readonly|override|abstract|declare)\b/g;

/** Puts blanks where types, imports and exports stood. The length and all positions stay as they were. */
export function stripTypes(text: string, tree: AstNode): StrippedModule {
  const signs = new Blanks(text);
  const imports: Import[] = [];
  const exports: [string, string][] = [];
  let unerasable: StrippedModule["unerasable"];
  const used = usedNames(tree);

  const visit = (node: AstNode, parent: AstNode | undefined): void => {
    const more = makesMore[node.type];
    if (more !== undefined) unerasable ??= { at: node.start, what: more };
    if (types.has(node.type)) {
      signs.blank(node.start, node.end);
      return;
    }
    if (wholly.has(node.type) || node.declare === true || hasNoBody(node)) {
      signs.blank(node.start, node.end, true);
      return;
    }
    if (node.type === "ImportDeclaration") {
      if (node.importKind !== "type") imports.push(readImport(node, used));
      signs.blank(node.start, node.end, true);
      return;
    }
    if (/^Export(Named|All)/.test(node.type)) {
      if (exported(node, signs, imports, exports)) return;
    }
    if (node.type === "ArrowFunctionExpression") signs.liftArrow(getChild(node, "returnType"), text);
    cast(node, signs, text);
    if (node.type === "ClassDeclaration" || node.type === "ClassExpression") {
      const [first] = getChildren(node, "implements");
      if (first)
        signs.blank(text.lastIndexOf("implements", first.start), (getChild(node, "body") as AstNode).start);
      if (node.abstract === true) signs.blank(node.start, node.start + "abstract".length);
    }
    if (node.type === "PropertyDefinition" || node.type === "MethodDefinition") member(node, signs, text);
    if (node.type === "Identifier" && node.optional === true && parent?.type !== "MemberExpression")
      signs.blankSign("?", node.start + String(node.name).length, text);
    if (node.type === "VariableDeclarator" && node.definite === true)
      signs.blankSign("!", node.start + String(getChild(node, "id")?.name).length, text);
    const [self] = getChildren(node, "params");
    if (self?.type === "Identifier" && self.name === "this") {
      const next = getChildren(node, "params")[1];
      signs.blank(self.start, next ? next.start : self.end);
    }
    for (const field in node) {
      // A cast's type is already blanked. Visiting it again would insert a semicolon for any index signature.
      if (field === "typeAnnotation" && casts.has(node.type)) continue;
      const value = node[field];
      if (Array.isArray(value)) for (const item of value) isAstNode(item) && visit(item, node);
      else if (isAstNode(value)) visit(value, node);
    }
  };
  visit(tree, undefined);
  return { text: signs.text, imports, exports, ...(unerasable && { unerasable }) };
}

class Blanks {
  #text: string[];
  constructor(text: string) {
    this.#text = text.split("");
  }
  get text(): string {
    return this.#text.join("");
  }
  /** A statement leaves its end: what follows may begin with a bracket. */
  blank(from: number, to: number, isStatement = false): void {
    for (let i = from; i < to; i++) if (this.#text[i] !== "\n") this.#text[i] = " ";
    if (isStatement) this.#text[from] = ";";
  }
  blankSign(sign: string, from: number, text: string): void {
    const at = text.indexOf(sign, from);
    this.blank(at, at + 1);
  }
  /** No line may end between the parameters and the arrow: where a return type had several, the arrow goes up. */
  liftArrow(type: AstNode | undefined, text: string): void {
    if (!type || !text.slice(type.start, type.end).includes("\n")) return;
    const arrow = text.indexOf("=>", type.end);
    this.blank(type.start, arrow + 2);
    [this.#text[type.start], this.#text[type.start + 1]] = ["=", ">"];
    // The annotation is blanked once more when it is visited: this makes that harmless.
    (type as { start: number }).start += 2;
  }
}

function hasNoBody(node: AstNode): boolean {
  return (
    node.type === "MethodDefinition" && getChild(node, "value")?.type === "TSEmptyBodyFunctionExpression"
  );
}

/** `x as T`, `x satisfies T`, `x!`. */
function cast(node: AstNode, signs: Blanks, text: string): void {
  if (node.type === "TSNonNullExpression") signs.blank(node.end - 1, node.end);
  else if (node.type === "TSAsExpression" || node.type === "TSSatisfiesExpression") {
    const type = getChild(node, "typeAnnotation") as AstNode;
    const word = node.type === "TSAsExpression" ? "as" : "satisfies";
    signs.blank(text.lastIndexOf(word, type.start - 1), node.end);
  } else if (node.type === "TSTypeAssertion") {
    signs.blank(node.start, (getChild(node, "expression") as AstNode).start);
  }
}

function member(node: AstNode, signs: Blanks, text: string): void {
  const key = getChild(node, "key") as AstNode;
  for (const { 0: word, index } of text.slice(node.start, key.start).matchAll(modifiers))
    signs.blank(node.start + index, node.start + index + word.length);
  if (node.optional === true) signs.blankSign("?", key.end, text);
  if (node.definite === true) signs.blankSign("!", key.end, text);
}

/** Names that the file uses when it runs. An import of a type without the word `type` is not among them. */
function usedNames(tree: AstNode): ReadonlySet<string> {
  const names = new Set<string>();
  walk(tree, (node, parent) => {
    if (node.type === "Identifier" && !parent?.type.startsWith("Import")) names.add(String(node.name));
  });
  return names;
}

function readImport(node: AstNode, used: ReadonlySet<string>): Import {
  const names = getChildren(node, "specifiers").flatMap((specifier): [string, string][] => {
    const inside = String(getChild(specifier, "local")?.name);
    if (specifier.importKind === "type" || !used.has(inside)) return [];
    if (specifier.type === "ImportNamespaceSpecifier") return [["*", inside]];
    if (specifier.type === "ImportDefaultSpecifier") return [["default", inside]];
    return [[nameOf(getChild(specifier, "imported")), inside]];
  });
  return { from: String(getChild(node, "source")?.value), names };
}

function nameOf(node: AstNode | undefined): string {
  return String(node?.name ?? node?.value);
}

/** Reads an export. Gives back whether there is nothing left of it. */
function exported(node: AstNode, signs: Blanks, imports: Import[], exports: [string, string][]): boolean {
  const declaration = getChild(node, "declaration");
  if (declaration && node.exportKind !== "type") {
    const names =
      declaration.type === "VariableDeclaration"
        ? getChildren(declaration, "declarations").flatMap((one) => getBoundNames(getChild(one, "id")))
        : getBoundNames(getChild(declaration, "id"));
    if (!wholly.has(declaration.type) && declaration.declare !== true)
      for (const name of names) exports.push([name, name]);
    signs.blank(node.start, declaration.start);
    return false;
  }
  signs.blank(node.start, node.end, true);
  if (node.exportKind === "type") return true;
  const source = getChild(node, "source")?.value;
  const names = getChildren(node, "specifiers")
    .filter((specifier) => specifier.exportKind !== "type")
    .map((one): [string, string] => [nameOf(getChild(one, "local")), nameOf(getChild(one, "exported"))]);
  if (typeof source !== "string")
    exports.push(...names.map(([inside, name]): [string, string] => [name, inside]));
  else
    imports.push({
      from: source,
      names: node.type === "ExportAllDeclaration" ? [["*", "*"]] : names,
      isPassedOn: true,
    });
  return true;
}
