/* Tells the code that can run from the code that can't, as far as the syntax of one file shows. */
import { hashString } from "#lib/random";
import { type AstNode, getChild, getChildren, isVariableReference, unwrapExpression, walk } from "./ast.ts";

/** Returns whether a statement never completes, beyond what its syntax shows. */
type ExitTest = (statement: AstNode) => boolean;

/** Returns the truth value of a condition that is a constant, or undefined for any other. */
function evaluateCondition(condition: AstNode | undefined): boolean | undefined {
  const node = unwrapExpression(condition);
  if (node?.type === "Literal") return Boolean(node.value ?? node.regex);
  const operand = node?.operator === "!" ? evaluateCondition(getChild(node, "argument")) : undefined;
  return operand === undefined ? undefined : !operand;
}

function hasBreak(root: AstNode): boolean {
  let isFound = false;
  walk(root, ({ type }) => {
    isFound ||= type === "BreakStatement";
  });
  return isFound;
}

function alwaysExits(node: AstNode | undefined, isExit: ExitTest): boolean {
  if (!node) return false;
  if (node.type === "BlockStatement")
    return getChildren(node, "body").some((item) => alwaysExits(item, isExit));
  if (node.type === "IfStatement")
    return ["consequent", "alternate"].every((field) => alwaysExits(getChild(node, field), isExit));
  if (node.type === "TryStatement") {
    const handler = getChild(node, "handler");
    return (
      alwaysExits(getChild(node, "block"), isExit) &&
      (!handler || alwaysExits(getChild(handler, "body"), isExit))
    );
  }
  if (node.type === "SwitchStatement") {
    // Without a `break`, every case either leaves or falls through to the last one.
    const cases = getChildren(node, "cases");
    const last = cases.slice(-1).flatMap((item) => getChildren(item, "consequent"));
    return (
      cases.some(({ test }) => !test) && last.some((item) => alwaysExits(item, isExit)) && !hasBreak(node)
    );
  }
  if (node.type === "WhileStatement" || node.type === "ForStatement")
    return (!node.test || evaluateCondition(getChild(node, "test")) === true) && !hasBreak(node);
  return /^(Return|Throw|Break|Continue)Statement$/.test(node.type) || isExit(node);
}

function listDeadChildren(node: AstNode, isExit: ExitTest): (AstNode | undefined)[] {
  if (/^(IfStatement|ConditionalExpression|WhileStatement)$/.test(node.type)) {
    const value = evaluateCondition(getChild(node, "test"));
    const fields = value === undefined ? [] : value ? ["alternate"] : ["consequent", "body"];
    return fields.map((field) => getChild(node, field));
  }
  if (node.operator === "&&" || node.operator === "||")
    return evaluateCondition(getChild(node, "left")) === (node.operator === "||")
      ? [getChild(node, "right")]
      : [];
  const statements = getChildren(node, node.type === "SwitchCase" ? "consequent" : "body");
  const exit = statements.findIndex((statement) => alwaysExits(statement, isExit));
  // Function declarations are hoisted.
  return exit < 0 ? [] : statements.slice(exit + 1).filter(({ type }) => type !== "FunctionDeclaration");
}

/** Returns whether an expression only builds a value from literals and variables. */
function isPure(expression: AstNode | undefined): boolean {
  const node = unwrapExpression(expression);
  if (!node || /^(Literal|Identifier)$|FunctionExpression$/.test(node.type)) return true;
  if (!/^(TemplateLiteral|Property|(Array|Object|Unary|Binary)Expression)$/.test(node.type)) return false;
  const operands = ["argument", "left", "right", "key", "value"].map((field) => getChild(node, field));
  const items = ["expressions", "elements", "properties"].flatMap((field) => getChildren(node, field));
  return [...operands, ...items].every(isPure);
}

/** Returns whether a statement does nothing, given how often its file mentions each variable. */
function isIdle(node: AstNode, mentions: ReadonlyMap<unknown, number>): boolean {
  const isUnused = (declaration: AstNode) => mentions.get(getChild(declaration, "id")?.name) === 1;
  switch (node.type) {
    case "ExpressionStatement":
      return isPure(getChild(node, "expression"));
    case "VariableDeclaration":
      return getChildren(node, "declarations").every(
        (item) => isUnused(item) && isPure(getChild(item, "init")),
      );
    case "FunctionDeclaration":
      return isUnused(node);
    case "IfStatement":
    case "WhileStatement":
      return evaluateCondition(getChild(node, "test")) === false && !node.alternate;
    default:
      return /^(EmptyStatement|DebuggerStatement|TS(Interface|TypeAlias)Declaration)$/.test(node.type);
  }
}

/** The syntax that a formatter or a type annotation may add. Stubs also call `todo` both with and without `return`. */
const incidentalSyntax = /^(TS|Parenthesized|(Block|Expression|Return)Statement$)/;

/** A view of a module without its dead code, and without the statements in its functions that have no effect. */
export class LiveCode {
  readonly #dead = new Set<AstNode | undefined>();
  readonly #mentions = new Map<unknown, number>();

  constructor(tree: AstNode, isExit: ExitTest) {
    walk(tree, (node, parent) => {
      if (isVariableReference(node, parent))
        this.#mentions.set(node.name, (this.#mentions.get(node.name) ?? 0) + 1);
    });
    walk(tree, (node, parent) => {
      const isInBlock = parent?.type === "BlockStatement" || parent?.type === "SwitchCase";
      if (this.#dead.has(parent ?? node) || (isInBlock && isIdle(node, this.#mentions))) this.#dead.add(node);
      for (const child of listDeadChildren(node, isExit)) this.#dead.add(child);
    });
  }

  /** Visits the live nodes of a subtree in preorder. */
  walk(root: AstNode, visit: (node: AstNode, parent: AstNode | undefined) => void): void {
    walk(root, (node, parent) => this.#dead.has(node) || visit(node, parent));
  }

  /** Returns the statements of a block that would have an effect if they ran. */
  listStatements(block: AstNode): AstNode[] {
    return getChildren(block, "body").filter((statement) => !isIdle(statement, this.#mentions));
  }

  /** Returns a hash of a subtree's live code. */
  fingerprint(root: AstNode): number {
    const tokens: string[] = [];
    this.walk(root, ({ type, name, operator, value }) => {
      const text = type === "Literal" ? value : (value as { cooked?: string } | null)?.cooked;
      if (!incidentalSyntax.test(type) && type !== "TemplateLiteral")
        tokens.push(String(name ?? operator ?? text ?? type));
    });
    return hashString(tokens.join(" "));
  }
}
