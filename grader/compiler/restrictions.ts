import {
  type AstNode,
  getBoundNames,
  getChild,
  getChildren,
  getLineNumber,
  isAstNode,
  unwrapExpression,
  walk,
} from "./ast.ts";

/** A forbidden construct in a submission. The message says what to write instead. */
export interface RestrictionViolation {
  readonly line: number;
  readonly message: string;
}

/** The modules that a submission is allowed to import. */
export interface RestrictionOptions {
  /** The chapter's slug, such as "05-partitioning". Only this chapter's protocol may be imported. */
  readonly slug: string;
  /** Returns whether the submission has a file, such as "hash.ts". */
  hasFile(file: string): boolean;
  /** Returns whether a library, such as "sim", exists. */
  hasLibrary(name: string): boolean;
}

/**
 * Finds constructs that would make a run nondeterministic or let nodes share state, and returns them in line order. The
 * simulator traps some of these at run time, but a static check can name the line before anything runs. This catches
 * honest mistakes and is not a security boundary.
 */
export function findRestrictionViolations(
  text: string,
  tree: AstNode,
  options: RestrictionOptions,
): RestrictionViolation[] {
  const violations: RestrictionViolation[] = [];
  const report = (node: AstNode, message: string) =>
    violations.push({ line: getLineNumber(text, node.start), message });
  const declared = new Set<string>();
  walk(tree, (node) => {
    for (const name of getDeclaredNames(node)) declared.add(name);
  });

  walk(tree, (node, parent) => {
    checkImport(node, options, report);
    checkAsync(node, report);
    if (node.type !== "Identifier" || isNonVariableName(node, parent)) return;
    const name = String(node.name);
    if (reservedNames.test(name))
      report(node, `uses ${name}, a name that is reserved for the grader; choose another`);
    const advice = declared.has(name) ? undefined : checkGlobal(name, parent);
    if (advice) report(node, advice);
  });
  checkSharedState(tree, report);
  return violations.sort((a, b) => a.line - b.line);
}

type ReportViolation = (node: AstNode, message: string) => void;

/** The identifiers that the compiler inserts. A submission that shadowed one of them could disable step counting. */
const reservedNames = /^__(iterate|enter|count\d*|import|export)$/;

function checkImport(
  node: AstNode,
  { slug, hasFile, hasLibrary }: RestrictionOptions,
  report: ReportViolation,
): void {
  if (node.type === "ImportExpression") {
    report(node, "imports dynamically; write an `import` line at the top of the file instead");
    return;
  }
  if (node.type === "MetaProperty" && getChild(node, "meta")?.name === "import") {
    report(node, "uses import.meta, which is not available to a node; remove it");
    return;
  }
  const from = getChild(node, "source")?.value;
  if (typeof from !== "string" || !/^(Import|Export)/.test(node.type)) return;
  const library = /^#lib\/([a-z]+)$/.exec(from)?.[1];
  if (from === `#protocol/${slug}` || (library !== undefined && hasLibrary(library))) return;
  if (/^\.\/[a-z0-9-]+\.ts$/i.test(from) && hasFile(from.slice(2))) return;
  const fixed = /^\.\/protocol(\.ts)?$/.test(from) ? `#protocol/${slug}` : `${from}.ts`;
  if (fixed === `#protocol/${slug}` || (/^\.\/[a-z0-9-]+$/i.test(from) && hasFile(fixed.slice(2)))) {
    report(node, `imports "${from}"; write "${fixed}"`);
  } else if (library !== undefined || /^\.\/[a-z0-9-]+\.ts$/i.test(from)) {
    const kind = library === undefined ? "file" : "library";
    report(node, `imports "${from}", but there is no such ${kind}; check its name`);
  } else {
    report(
      node,
      `imports "${from}"; an exercise may import only #lib/…, #protocol/${slug} and its own ./files.ts`,
    );
  }
}

function checkAsync(node: AstNode, report: ReportViolation): void {
  if (node.async === true) {
    report(
      node,
      "has an async function; handlers run to completion, so send a message or set a timer instead",
    );
  } else if (node.type === "AwaitExpression" || (node.type === "ForOfStatement" && node.await === true)) {
    report(node, "uses await; handlers run to completion, so send a message or set a timer instead");
  }
}

const virtualTime = "the simulation uses virtual time";
const clockAdvice = "measure time with ctx.setTimer, and read a clock with ctx.now";
const forbiddenGlobals: { readonly [name: string]: string } = {
  performance: `uses performance, but ${virtualTime}; ${clockAdvice}`,
  setTimeout: `uses setTimeout; use ctx.setTimer, because ${virtualTime}`,
  setInterval: `uses setInterval; use ctx.setTimer, because ${virtualTime}`,
  setImmediate: `uses setImmediate; use ctx.setTimer, because ${virtualTime}`,
  queueMicrotask:
    "uses queueMicrotask; use ctx.send or ctx.setTimer, because a handler must not leave work pending",
  Promise: "uses Promise; handlers run to completion, so send a message or set a timer instead",
  process: "uses process; a node can access only its ctx, so remove it",
  globalThis:
    "uses globalThis; keep state in the fields of a node, and what must survive a crash on ctx.disk",
  global: "uses global; keep state in the fields of a node, and what must survive a crash on ctx.disk",
  eval: "uses eval; write the code directly instead of generating it from a string",
  Function: "uses Function; write the code directly instead of generating it from a string",
  require: "uses require; write an `import` line at the top of the file instead",
  crypto: "uses crypto; use ctx.random, so that the same seed gives the same run",
  fetch: "uses fetch; use ctx.send, because a node has only the simulated network",
  WeakRef: "uses WeakRef; garbage collection is nondeterministic, so use an ordinary reference",
  FinalizationRegistry: "uses FinalizationRegistry; garbage collection is nondeterministic, so remove it",
  SharedArrayBuffer: "uses SharedArrayBuffer; nodes may communicate only through messages",
};

function checkGlobal(name: string, parent: AstNode | undefined): string | undefined {
  if (name === "Date") return `uses Date, but ${virtualTime}; ${clockAdvice}`;
  if (name === "Math" && parent?.type === "MemberExpression" && getPropertyName(parent) === "random") {
    return "uses Math.random; use ctx.random, so that the same seed gives the same run";
  }
  return Object.hasOwn(forbiddenGlobals, name) ? forbiddenGlobals[name] : undefined;
}

function getPropertyName(member: AstNode): string | undefined {
  const property = getChild(member, "property");
  if (!property) return undefined;
  return String(member.computed ? property.value : property.name);
}

/** Returns whether an identifier names a property, a label, an import or an export instead of reading a variable. */
function isNonVariableName(node: AstNode, parent: AstNode | undefined): boolean {
  if (!parent) return false;
  if (parent.type === "MemberExpression") return parent.property === node && parent.computed !== true;
  if (parent.type === "Property")
    return parent.key === node && parent.computed !== true && parent.shorthand !== true;
  if (/^(Method|Property|Accessor)Definition$/.test(parent.type))
    return parent.key === node && parent.computed !== true;
  return (
    /^(Import|Export)|^TS|Label|Break|Continue|MetaProperty/.test(parent.type) &&
    !parent.type.endsWith("Expression")
  );
}

/** Returns the variables that an AST node declares, including a function's parameters. */
function getDeclaredNames(node: AstNode): string[] {
  switch (node.type) {
    case "VariableDeclarator":
      return getBoundNames(getChild(node, "id"));
    case "FunctionDeclaration":
    case "FunctionExpression":
    case "ArrowFunctionExpression":
      return [...getBoundNames(getChild(node, "id")), ...getChildren(node, "params").flatMap(getBoundNames)];
    case "ClassDeclaration":
      return getBoundNames(getChild(node, "id"));
    case "CatchClause":
      return getBoundNames(getChild(node, "param"));
    case "ImportSpecifier":
    case "ImportDefaultSpecifier":
    case "ImportNamespaceSpecifier":
      return getBoundNames(getChild(node, "local"));
    default:
      return [];
  }
}

/** Returns advice on where to move module-level state. A field is only suggested if the file seems to define a node. */
function getSharedStateAdvice(tree: AstNode): string {
  let hasNode = false;
  walk(tree, (node) => {
    hasNode ||= /^Class/.test(node.type) || (node.type === "Identifier" && node.name === "ctx");
  });
  return hasNode
    ? "it would survive crashes and be shared by all nodes, so make it a field of the class, or keep it on ctx.disk if it must outlive a crash"
    : "the next call, or another node's call, would see the value that this call left behind, so declare it inside the function that uses it";
}

/** Reports mutable module-level state, which would survive crashes and be visible to every node. */
function checkSharedState(tree: AstNode, report: ReportViolation): void {
  const advice = getSharedStateAdvice(tree);
  const constants = new Set<string>();
  const functions = findFunctions(tree);
  const isAtLoad = (node: AstNode) =>
    !functions.some(({ start, end }) => start < node.start && node.end <= end);
  const filledAtLoad = new Set<string>();
  walk(tree, (node) => {
    const mutated = getMutatedVariable(node);
    if (mutated && isAtLoad(node)) filledAtLoad.add(mutated);
  });
  for (const statement of getChildren(tree, "body")) {
    const declaration = /^Export/.test(statement.type)
      ? (getChild(statement, "declaration") ?? statement)
      : statement;
    if (declaration.type === "VariableDeclaration" && declaration.declare !== true) {
      for (const variable of getChildren(declaration, "declarations")) {
        const names = getBoundNames(getChild(variable, "id"));
        if (declaration.kind !== "const") {
          report(variable, `keeps ${names.join(", ")} in a module variable; ${advice}`);
          continue;
        }
        const mutableValue = describeMutableValue(getChild(variable, "init"));
        // Allow lookup tables that are filled at load time. Later mutations are reported below.
        const isTable = names.some((name) => filledAtLoad.has(name));
        if (mutableValue && !isTable)
          report(variable, `keeps ${mutableValue} in the module constant ${names.join(", ")}; ${advice}`);
        else for (const name of names) constants.add(name);
      }
    }
    if (declaration.type === "FunctionDeclaration" || declaration.type === "ClassDeclaration") {
      for (const name of getBoundNames(getChild(declaration, "id"))) constants.add(name);
    }
  }
  walk(tree, (node) => {
    if (node.type === "PropertyDefinition" && node.static === true) {
      const mutableValue = describeMutableValue(getChild(node, "value"));
      if (node.readonly !== true || mutableValue) report(node, `keeps state in a static field; ${advice}`);
    }
    const mutated = getMutatedVariable(node);
    if (mutated && constants.has(mutated) && !isAtLoad(node) && !isShadowed(tree, mutated)) {
      report(node, `mutates ${mutated}, which is module-level state; ${advice}`);
    }
  });
}

function findFunctions(tree: AstNode): AstNode[] {
  const found: AstNode[] = [];
  walk(tree, (node) => {
    if (/^(ArrowFunctionExpression|Function(Declaration|Expression))$/.test(node.type)) found.push(node);
  });
  return found;
}

/**
 * Describes an initializer that is evidently meant to be mutated, such as "a Map" or "an empty array". Returns
 * undefined for anything else, including non-empty literals.
 */
function describeMutableValue(init: AstNode | undefined): string | undefined {
  const value = unwrapExpression(init);
  if (value?.type === "NewExpression") {
    const callee = getChild(value, "callee");
    const name = callee?.type === "Identifier" ? String(callee.name) : "class";
    return name === "RegExp" || name.endsWith("Error")
      ? undefined
      : `${/^[AEIOU]/.test(name) ? "an" : "a"} ${name}`;
  }
  if (value?.type === "ArrayExpression" && getChildren(value, "elements").length === 0)
    return "an empty array";
  if (value?.type === "ObjectExpression" && getChildren(value, "properties").length === 0)
    return "an empty object";
  return undefined;
}

const mutatingMethods = new Set(
  "push pop shift unshift splice sort reverse fill copyWithin set add delete clear".split(" "),
);

/** Returns the variable whose contents an AST node mutates: `table` for `table.a[1] = 2`. */
function getMutatedVariable(node: AstNode): string | undefined {
  if (node.type === "AssignmentExpression") return getRootVariable(getChild(node, "left"));
  if (node.type === "UpdateExpression") return getRootVariable(getChild(node, "argument"));
  if (node.type === "UnaryExpression" && node.operator === "delete")
    return getRootVariable(getChild(node, "argument"));
  if (node.type !== "CallExpression") return undefined;
  const callee = unwrapExpression(getChild(node, "callee"));
  if (callee?.type !== "MemberExpression") return undefined;
  if (mutatingMethods.has(getPropertyName(callee) ?? "")) return getRootVariable(callee);
  const target = unwrapExpression(getChildren(node, "arguments")[0]);
  const isAssign =
    getChild(callee, "object")?.name === "Object" && /^(assign|define)/.test(getPropertyName(callee) ?? "");
  return isAssign && target?.type === "Identifier" ? String(target.name) : undefined;
}

/**
 * Returns the variable at the start of a member chain. A bare identifier yields undefined, since a const can't be
 * reassigned.
 */
function getRootVariable(target: AstNode | undefined): string | undefined {
  let node = unwrapExpression(target);
  if (node?.type !== "MemberExpression") return undefined;
  while (node?.type === "MemberExpression") node = unwrapExpression(getChild(node, "object"));
  return node?.type === "Identifier" ? String(node.name) : undefined;
}

/** Returns whether a name is declared more than once. Without scope analysis, its uses are then ambiguous. */
function isShadowed(tree: AstNode, name: string): boolean {
  let count = 0;
  walk(tree, (node) => {
    if (isAstNode(node) && getDeclaredNames(node).includes(name)) count++;
  });
  return count > 1;
}
