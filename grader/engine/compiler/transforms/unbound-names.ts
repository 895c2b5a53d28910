/*
 * Decides at compile time what every name in a file means. JavaScript would look up an undeclared one in the host, where
 * `name` and `self` exist in a browser, `Buffer` in Node, and none of them in a sandbox. Each use of
 * such a name therefore becomes a call that throws, with advice. The rest of the file still runs and earns its points.
 */
import type MagicString from "magic-string";
import {
  type AstNode,
  createTypeGuard,
  type ESTree,
  getBoundNames,
  getDeclaredNames,
  getId,
  getLineNumber,
  getName,
  getProperty,
  isCall,
  isClass,
  isFunction,
  isLoop,
  isPlainKey,
  isShorthand,
  isTypeOnly,
  isVariableReference,
  walk,
} from "../ast.ts";
import { getAbsenceReason, isNodeGlobal, isSubmissionGlobal } from "../built-ins.ts";
import { reservedNames } from "../restrictions.ts";

/** The reason why a name has no value. */
export interface UnboundName {
  /** The rest of the sentence that starts with "x is not defined". */
  readonly advice: string;
  /** Whether the name reads as undefined, so that only a use that needs a value throws. */
  readonly isUndefined?: boolean;
}

/** The parent of every node in a tree. */
type ParentMap = ReadonlyMap<AstNode, AstNode | undefined>;

/** The library of each value that exercises import. A test compares it with the solutions. */
export const commonImports: { readonly [name: string]: string } = {
  agreement: "#lib/testing",
  app: "#lib/sim",
  canonical: "#lib/sim",
  Component: "#lib/component",
  compareCells: "#lib/query",
  faultKinds: "#lib/testing",
  never: "#lib/testing",
  parse: "#lib/sql",
  precedence: "#lib/testing",
  select: "#lib/query",
  todo: "#lib/exercise",
};

/** Returns the names that a TypeScript module imports in a way that yields no value. */
export function findValuelessImports(source: string, tree: ESTree.Program): Map<string, UnboundName> {
  const found = new Map<string, UnboundName>();
  for (const statement of tree.body.filter((node) => node.type === "ImportDeclaration")) {
    const from = statement.source.value;
    for (const specifier of statement.specifiers) {
      const { name } = specifier.local;
      const line = getLineNumber(source, specifier.start);
      const imported = source.slice(specifier.start, specifier.end).replace(/^type\s+/, "");
      const clause = specifier.type === "ImportNamespaceSpecifier" ? imported : `{ ${imported} }`;
      const fixed = `\`import ${clause} from "${from}"\``;
      if (isTypeOnly(statement) || isTypeOnly(specifier)) {
        const form = isTypeOnly(statement) ? "`import type`" : "`type`";
        found.set(name, {
          advice:
            `, because line ${line} imports it with ${form}, which is erased before the code runs. ` +
            `Import it without \`type\`: ${fixed}`,
        });
      } else if (specifier.type === "ImportDefaultSpecifier" && /^#(lib|protocol)\//.test(from)) {
        const advice = `, because ${from} has no default export. On line ${line}, name what you need in braces, as in ${fixed}`;
        found.set(name, { advice, isUndefined: true });
      }
    }
  }
  return found;
}

/** Rewrites each use of a name that neither the JavaScript module nor built-ins.ts gives a value. Lines are preserved. */
export function rewriteUnboundNames(
  code: MagicString,
  tree: ESTree.Program,
  valueless: ReadonlyMap<string, UnboundName>,
): void {
  const parents = new Map<AstNode, AstNode | undefined>();
  walk(tree, (node, parent) => parents.set(node, parent));
  const scopes = collectScopes(parents);
  for (const [node, parent] of parents) {
    if (node.type !== "Identifier" || !parent || !isVariableReference(node, parent)) continue;
    // The key of a shorthand property is a second node for the same text.
    if (isPlainKey(node, parent)) continue;
    const { name } = node;
    let scope = getEnclosingNode(node, parents);
    while (scope && !scopes.get(scope)?.has(name)) scope = getEnclosingNode(scope, parents);
    const imported = valueless.get(name);
    const isBound = scope ? scope !== tree || !imported?.isUndefined : isSubmissionGlobal(name);
    if (isBound || reservedNames.test(name)) continue;
    const { advice, isUndefined } = imported ?? describeUndeclared(name);
    const mayBeUndefined = !needsValue(node, parent) && !isAssigned(node, parent, parents.get(parent));
    const isHarmless =
      (parent.type === "UnaryExpression" && parent.operator === "typeof") || (isUndefined && mayBeUndefined);
    // A property is valid wherever a variable is, including after `new` and on the left of an assignment.
    const message = JSON.stringify(`${name} is not defined${advice}`);
    const text = isHarmless ? "__unbound.value" : `__unbound(${message}).value`;
    const property =
      parent.type === "AssignmentPattern" && parent.left === node ? parents.get(parent) : parent;
    code.update(node.start, node.end, isShorthand(property) ? `${name}:${text}` : text);
  }
}

function describeUndeclared(name: string): UnboundName {
  if (Object.hasOwn(commonImports, name))
    return {
      advice: `. Import it at the top of the file: \`import { ${name} } from "${commonImports[name]}"\``,
    };
  const reason = getAbsenceReason(name);
  if (reason) return { advice: ` in a node: ${reason}`, isUndefined: isNodeGlobal(name) };
  return {
    advice:
      ". Check its spelling, and declare or import it. A field or a method needs `this.` before it, " +
      "and the globals of Node and of browsers aren't available",
    isUndefined: isNodeGlobal(name),
  };
}

/** Returns whether an expression is used in a way that would throw if it were undefined. */
function needsValue(node: AstNode, parent: AstNode): boolean {
  if (parent.type === "MemberExpression") return !parent.optional && parent.object === node;
  if (parent.type === "TaggedTemplateExpression") return parent.tag === node;
  if (isClass(parent)) return parent.superClass === node;
  if (!isCall(parent) || (parent.type === "CallExpression" && parent.optional)) return false;
  const isSend = getName(getProperty(parent.callee)) === "send";
  return parent.callee === node || (isSend && parent.arguments[0] === node);
}

const assignsToLeft = createTypeGuard(
  "AssignmentExpression",
  "AssignmentPattern",
  "ForInStatement",
  "ForOfStatement",
);

/** Returns whether an expression is the target of an assignment, an update, a destructuring pattern or a loop. */
export function isAssigned(node: AstNode, parent: AstNode, grandparent: AstNode | undefined): boolean {
  if (parent.type === "Property") return grandparent?.type === "ObjectPattern" && parent.value === node;
  if (assignsToLeft(parent)) return parent.left === node;
  return /^(UpdateExpression|ArrayPattern|RestElement)$/.test(parent.type);
}

/** Returns the next node outward whose declarations `node` can see. A discriminant is evaluated outside its `switch`. */
function getEnclosingNode(node: AstNode, parents: ParentMap): AstNode | undefined {
  const parent = parents.get(node);
  return parent?.type === "SwitchStatement" && parent.discriminant === node ? parents.get(parent) : parent;
}

/** Returns the names that each scope of a strict module declares. */
function collectScopes(parents: ParentMap): Map<AstNode, Set<string>> {
  const scopes = new Map<AstNode, Set<string>>();
  const declare = (
    from: AstNode | undefined,
    isScope: (node: AstNode) => boolean,
    names: readonly string[],
  ) => {
    let scope = from;
    while (scope && !isScope(scope)) scope = parents.get(scope);
    if (!scope) return;
    const declared = scopes.get(scope) ?? new Set();
    for (const name of names) declared.add(name);
    scopes.set(scope, declared);
  };
  // A `var` belongs to a function's body and not to the function, since the defaults of parameters can't see it.
  const isVarScope = (node: AstNode) =>
    isFunction(parents.get(node)) || /^(Program|StaticBlock)$/.test(node.type);
  const isBlock = (node: AstNode) =>
    isVarScope(node) || isLoop(node) || /^(Block|Switch)Statement$/.test(node.type);
  for (const [node, parent] of parents) {
    const id = getBoundNames(getId(node));
    if (isFunction(node) || node.type === "CatchClause" || node.type === "ClassExpression") {
      const hasArguments = node.type.startsWith("Function");
      declare(node, () => true, [...id, ...getDeclaredNames(node), ...(hasArguments ? ["arguments"] : [])]);
    }
    if (/^(Function|Class)Declaration$/.test(node.type)) declare(parent, isBlock, id);
    else if (node.type === "VariableDeclarator")
      declare(
        parent,
        parent?.type === "VariableDeclaration" && parent.kind === "var" ? isVarScope : isBlock,
        id,
      );
    else if (/^Import.*Specifier$/.test(node.type)) declare(parent, isBlock, getDeclaredNames(node));
  }
  return scopes;
}
