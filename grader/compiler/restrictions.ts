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

/** Something that a submission may not do, as a sentence that says what to do instead. */
export interface RestrictionViolation {
  readonly line: number;
  readonly message: string;
}

export interface RestrictionOptions {
  /** "05-partitioning": the only protocol that may be imported. */
  readonly slug: string;
  /** Whether the submission has a file: "hash.ts". */
  hasFile(file: string): boolean;
  /** Whether there is a library: "sim". */
  hasLibrary(name: string): boolean;
}

/**
 * What would make a run that no seed can repeat, or that would join nodes which only messages may join. The simulator
 * refuses the same at run time; here it has a line before anything runs.
 */
export function findRestrictionViolations(
  text: string,
  tree: AstNode,
  options: RestrictionOptions,
): RestrictionViolation[] {
  const refusals: RestrictionViolation[] = [];
  const refuse = (node: AstNode, sentence: string) =>
    refusals.push({ line: getLineNumber(text, node.start), message: sentence });
  const declared = new Set<string>();
  walk(tree, (node) => {
    for (const name of bindings(node)) declared.add(name);
  });

  walk(tree, (node, parent) => {
    imports(node, options, refuse);
    waits(node, refuse);
    if (node.type !== "Identifier" || isLabel(node, parent)) return;
    const name = String(node.name);
    if (ofGuards.test(name)) refuse(node, `uses ${name}, a name that the grader needs; choose another`);
    const remedy = declared.has(name) ? undefined : globals(name, parent);
    if (remedy) refuse(node, remedy);
  });
  sharedState(tree, refuse);
  return refusals.sort((a, b) => a.line - b.line);
}

type Refuse = (node: AstNode, sentence: string) => void;

/** What guard.ts and prepare.ts add to the text. A work with a variable of such a name could count its own rounds. */
const ofGuards = /^__(round|enter|count\d*|import|export)$/;

function imports(
  node: AstNode,
  { slug, hasFile: has, hasLibrary }: RestrictionOptions,
  refuse: Refuse,
): void {
  if (node.type === "ImportExpression") {
    refuse(node, "imports at run time; write an `import` line at the top of the file instead");
    return;
  }
  if (node.type === "MetaProperty" && getChild(node, "meta")?.name === "import") {
    refuse(node, "uses import.meta, which a node does not have; leave it out");
    return;
  }
  const from = getChild(node, "source")?.value;
  if (typeof from !== "string" || !/^(Import|Export)/.test(node.type)) return;
  const library = /^#lib\/([a-z]+)$/.exec(from)?.[1];
  if (from === `#protocol/${slug}` || (library !== undefined && hasLibrary(library))) return;
  if (/^\.\/[a-z0-9-]+\.ts$/i.test(from) && has(from.slice(2))) return;
  if (/^\.\/[a-z0-9-]+$/i.test(from) && has(`${from.slice(2)}.ts`)) {
    refuse(node, `imports "${from}"; write "${from}.ts"`);
  } else if (library !== undefined || /^\.\/[a-z0-9-]+\.ts$/i.test(from)) {
    refuse(
      node,
      `imports "${from}", but there is no such ${library === undefined ? "file" : "library"}; check its name`,
    );
  } else {
    refuse(
      node,
      `imports "${from}"; an exercise may import only #lib/…, #protocol/${slug} and its own ./files.ts`,
    );
  }
}

function waits(node: AstNode, refuse: Refuse): void {
  if (node.async === true) {
    refuse(
      node,
      "has an async function; handlers run to completion, so send a message or set a timer instead",
    );
  } else if (node.type === "AwaitExpression" || (node.type === "ForOfStatement" && node.await === true)) {
    refuse(node, "awaits; handlers run to completion, so send a message or set a timer instead");
  }
}

const virtualTime = "a run has virtual time";
const clocks = "measure time with ctx.setTimer, and read a clock with ctx.now";
const remedies: { readonly [name: string]: string } = {
  performance: `uses performance, but ${virtualTime}; ${clocks}`,
  setTimeout: `uses setTimeout; use ctx.setTimer, because ${virtualTime}`,
  setInterval: `uses setInterval; use ctx.setTimer, because ${virtualTime}`,
  setImmediate: `uses setImmediate; use ctx.setTimer, because ${virtualTime}`,
  queueMicrotask:
    "uses queueMicrotask; use ctx.send or ctx.setTimer, because a handler must finish all that it starts",
  Promise: "uses Promise; handlers run to completion, so send a message or set a timer instead",
  process: "uses process; a node knows only its ctx, so leave it out",
  globalThis:
    "uses globalThis; keep state in the fields of a node, and what must survive a crash on ctx.disk",
  global: "uses global; keep state in the fields of a node, and what must survive a crash on ctx.disk",
  eval: "uses eval; write the code itself",
  Function: "uses Function; write the code itself",
  require: "uses require; write an `import` line at the top of the file instead",
  crypto: "uses crypto; use ctx.random, so that the same seed gives the same run",
  fetch: "uses fetch; use ctx.send, because a node has only the simulated network",
  WeakRef: "uses WeakRef; when memory is freed differs from run to run, so hold the value itself",
  FinalizationRegistry:
    "uses FinalizationRegistry; when memory is freed differs from run to run, so leave it out",
  SharedArrayBuffer: "uses SharedArrayBuffer; nodes share nothing but messages",
};

function globals(name: string, parent: AstNode | undefined): string | undefined {
  if (name === "Date") return `uses Date, but ${virtualTime}; ${clocks}`;
  if (name === "Math" && parent?.type === "MemberExpression" && propertyOf(parent) === "random") {
    return "uses Math.random; use ctx.random, so that the same seed gives the same run";
  }
  return Object.hasOwn(remedies, name) ? remedies[name] : undefined;
}

function propertyOf(member: AstNode): string | undefined {
  const property = getChild(member, "property");
  if (!property) return undefined;
  return String(member.computed ? property.value : property.name);
}

/** Whether an identifier is a name of a field or an export, and no use of a variable. */
function isLabel(node: AstNode, parent: AstNode | undefined): boolean {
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

/** The names that a node brings into being. */
function bindings(node: AstNode): string[] {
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

/** What to do with state that belongs to the module. A file of plain functions has no node whose field it could be. */
function stateRemedy(tree: AstNode): string {
  let hasNode = false;
  walk(tree, (node) => {
    hasNode ||= /^Class/.test(node.type) || (node.type === "Identifier" && node.name === "ctx");
  });
  return hasNode
    ? "it would survive crashes and be shared by all nodes, so make it a field of the class, or keep it on ctx.disk if it must outlive a crash"
    : "the next call, or another node's call, would find what this one left there, so declare it inside the function that uses it";
}

/** State that outlives a node and joins it to others: module variables, and whatever is kept in module constants. */
function sharedState(tree: AstNode, refuse: Refuse): void {
  const remedy = stateRemedy(tree);
  const constants = new Set<string>();
  const functions = functionsIn(tree);
  const isAtLoad = (node: AstNode) =>
    !functions.some(({ start, end }) => start < node.start && node.end <= end);
  const filled = new Set<string>();
  walk(tree, (node) => {
    const changed = changedRoot(node);
    if (changed && isAtLoad(node)) filled.add(changed);
  });
  for (const statement of getChildren(tree, "body")) {
    const declaration = /^Export/.test(statement.type)
      ? (getChild(statement, "declaration") ?? statement)
      : statement;
    if (declaration.type === "VariableDeclaration" && declaration.declare !== true) {
      for (const variable of getChildren(declaration, "declarations")) {
        const names = getBoundNames(getChild(variable, "id"));
        if (declaration.kind !== "const") {
          refuse(variable, `keeps ${names.join(", ")} in a module variable; ${remedy}`);
          continue;
        }
        const made = mutable(getChild(variable, "init"));
        // A table that is filled while the file is loaded, and never again, is a constant.
        const isTable = names.some((name) => filled.has(name));
        if (made && !isTable)
          refuse(variable, `keeps ${made} in the module constant ${names.join(", ")}; ${remedy}`);
        else for (const name of names) constants.add(name);
      }
    }
    if (declaration.type === "FunctionDeclaration" || declaration.type === "ClassDeclaration") {
      for (const name of getBoundNames(getChild(declaration, "id"))) constants.add(name);
    }
  }
  walk(tree, (node) => {
    if (node.type === "PropertyDefinition" && node.static === true) {
      const made = mutable(getChild(node, "value"));
      if (node.readonly !== true || made) refuse(node, `keeps state in a static field; ${remedy}`);
    }
    const changed = changedRoot(node);
    if (changed && constants.has(changed) && !isAtLoad(node) && !isShadowed(tree, changed)) {
      refuse(node, `changes ${changed}, which belongs to the module; ${remedy}`);
    }
  });
}

function functionsIn(tree: AstNode): AstNode[] {
  const found: AstNode[] = [];
  walk(tree, (node) => {
    if (/^(ArrowFunctionExpression|Function(Declaration|Expression))$/.test(node.type)) found.push(node);
  });
  return found;
}

/** What kind of changeable thing an initial value is; a filled table is a constant until something changes it. */
function mutable(init: AstNode | undefined): string | undefined {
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

const mutators = new Set(
  "push pop shift unshift splice sort reverse fill copyWithin set add delete clear".split(" "),
);

/** The name of the variable whose contents a node changes: `table` in `table.a[1] = 2`. */
function changedRoot(node: AstNode): string | undefined {
  if (node.type === "AssignmentExpression") return rootOf(getChild(node, "left"));
  if (node.type === "UpdateExpression") return rootOf(getChild(node, "argument"));
  if (node.type === "UnaryExpression" && node.operator === "delete")
    return rootOf(getChild(node, "argument"));
  if (node.type !== "CallExpression") return undefined;
  const callee = unwrapExpression(getChild(node, "callee"));
  if (callee?.type !== "MemberExpression") return undefined;
  if (mutators.has(propertyOf(callee) ?? "")) return rootOf(callee);
  const target = unwrapExpression(getChildren(node, "arguments")[0]);
  const isAssign =
    getChild(callee, "object")?.name === "Object" && /^(assign|define)/.test(propertyOf(callee) ?? "");
  return isAssign && target?.type === "Identifier" ? String(target.name) : undefined;
}

/** The variable at the left end of a chain of fields; undefined for a variable alone, which a const cannot lose. */
function rootOf(target: AstNode | undefined): string | undefined {
  let node = unwrapExpression(target);
  if (node?.type !== "MemberExpression") return undefined;
  while (node?.type === "MemberExpression") node = unwrapExpression(getChild(node, "object"));
  return node?.type === "Identifier" ? String(node.name) : undefined;
}

/** Whether a function of the file has a variable of its own with this name: then it is not known which one is meant. */
function isShadowed(tree: AstNode, name: string): boolean {
  let count = 0;
  walk(tree, (node) => {
    if (isAstNode(node) && bindings(node).includes(name)) count++;
  });
  return count > 1;
}
