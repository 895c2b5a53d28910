import {
  type AstNode,
  canHaveSource,
  parse,
  unwrapExport,
  unwrapExpression,
  walk,
} from "#engine/compiler/ast.ts";

/** The structure of a source file, without its names, literals, types, comments and layout. */
export interface FileTokens {
  readonly tokens: readonly string[];
  /** The 1-based line of each token. */
  readonly lines: readonly number[];
}

/** The nodes that a plagiarist can swap for each other without any thought share one token. */
const synonyms: { readonly [type: string]: string } = {
  PrivateIdentifier: "Identifier",
  FunctionExpression: "Function",
  FunctionDeclaration: "Function",
  ArrowFunctionExpression: "Function",
};

/** These nodes only group or decorate their children, and formatters add and remove some of them. */
const transparentTypes = new Set([
  "Program",
  "BlockStatement",
  "EmptyStatement",
  "ExpressionStatement",
  "VariableDeclaration",
  "ExportNamedDeclaration",
  "ChainExpression",
  "TemplateElement",
]);

/**
 * Converts a TypeScript module to the node types of its syntax tree, in preorder, with ")" after the children of a node.
 * The parser is native code, so a student's file must be tokenized in a confined process.
 *
 * @throws ParseError if the text has a syntax error.
 */
export function tokenize(text: string): FileTokens {
  const lineAt = new Uint32Array(text.length + 1);
  for (let i = 0, line = 1; i <= text.length; i++) lineAt[i] = text[i] === "\n" ? line++ : line;
  const tokens: string[] = [];
  const lines: number[] = [];
  const emit = (token: string, position: number) => {
    tokens.push(token);
    lines.push(lineAt[position] ?? 1);
  };
  const open: AstNode[] = [];
  const closeUntil = (parent: AstNode | undefined) => {
    while (open.length > 0 && open.at(-1) !== parent) {
      const node = open.pop() as AstNode;
      if (!isTransparent(node) && !isLeaf(node)) emit(")", node.end - 1);
    }
  };
  for (const statement of parse(text).body.filter((node) => !isImportOrExportList(node)))
    walk(statement, (node, parent) => {
      closeUntil(parent);
      open.push(node);
      if (isTransparent(node)) return;
      emit(isLiteral(node) ? "Literal" : (synonyms[node.type] ?? node.type), node.start);
    });
  closeUntil(undefined);
  return { tokens, lines };
}

function isTransparent(node: AstNode): boolean {
  return transparentTypes.has(node.type) || unwrapExpression(node) !== node;
}

function isLeaf(node: AstNode): boolean {
  return isLiteral(node) || /Identifier$|^(ThisExpression|Super)$/.test(node.type);
}

/** A template without placeholders is just a string in other quotes. */
function isLiteral(node: AstNode): boolean {
  return node.type === "Literal" || (node.type === "TemplateLiteral" && node.expressions.length === 0);
}

function isImportOrExportList(node: AstNode): boolean {
  return canHaveSource(node) && unwrapExport(node) === node;
}
