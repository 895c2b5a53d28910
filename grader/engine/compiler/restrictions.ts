import { getChapterImports, listChapterImports } from "../course/layers.ts";
import {
  type AstNode,
  canHaveSource,
  type ESTree,
  getDeclaredNames,
  getLineNumber,
  getLiteralValue,
  getName,
  getProperty,
  hasKey,
  isFunction,
  isTypeOnly,
  isVariableReference,
  unwrapExpression,
  walk,
} from "./ast.ts";
import { engineGlobals, getMemberAdvice } from "./built-ins.ts";
import { checkSharedState, getMutatedVariable, type ReportViolation } from "./shared-state.ts";

/** A forbidden construct in a submission. The message says what to write instead. */
export interface RestrictionViolation {
  readonly line: number;
  readonly message: string;
}

/** The modules that a submission is allowed to import. */
export interface RestrictionOptions {
  /** The chapter's slug, such as "05-partitioning". It determines which protocols and layers may be imported. */
  readonly slug: string;
  /** The files that may be imported, such as "hash.ts". */
  readonly files: readonly string[];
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
  tree: ESTree.Program,
  options: RestrictionOptions,
): RestrictionViolation[] {
  const violations: RestrictionViolation[] = [];
  const report = (node: AstNode, message: string) =>
    violations.push({ line: getLineNumber(text, node.start), message });
  const declared = new Set<string>();
  walk(tree, (node) => {
    for (const name of getDeclaredNames(node)) declared.add(name);
    if (node.type === "ClassExpression" && node.id) declared.add(node.id.name);
  });

  walk(tree, (node, parent) => {
    checkImport(node, options, report);
    checkAsync(node, report);
    checkBuiltInUse(node, declared, report);
    const unsupported = describeUnsupportedSyntax(node);
    if (unsupported) report(node, unsupported);
    if (node.type !== "Identifier") return;
    const { name } = node;
    const isVariable = isVariableReference(node, parent);
    const isProperty =
      !isVariable &&
      (getProperty(parent) === node ||
        ((hasKey(parent) || parent?.type === "ImportAttribute") && parent.key === node));
    if (reservedNames.test(name) && !isProperty)
      report(node, `uses ${name}, a name that is reserved for the grader; choose another`);
    if (!isVariable) return;
    const advice = declared.has(name) ? undefined : checkGlobal(name);
    if (advice) report(node, advice);
  });
  checkSharedState(tree, report);
  return violations.sort((a, b) => a.line - b.line);
}

/** The identifiers that the compiler inserts. A submission that shadowed one of them could disable step counting. */
export const reservedNames = new RegExp(
  "^__(iterate|enter|stack|probes|step|spread(Items|Properties)|count\\d*|import\\d*|export|default|unbound|" +
    "privateFields|hasCaught|write(Target|Key))$",
);

function checkImport(
  node: AstNode,
  { slug, files, hasLibrary }: RestrictionOptions,
  report: ReportViolation,
): void {
  if (node.type === "ImportExpression") {
    report(node, "imports dynamically; write an `import` line at the top of the file instead");
    return;
  }
  if (node.type === "MetaProperty" && node.meta.name === "import") {
    report(node, "uses import.meta, which is not available to a node; remove it");
    return;
  }
  if (!canHaveSource(node) || !node.source) return;
  const from = node.source.value;
  const library = /^#lib\/([a-z]+)$/.exec(from)?.[1];
  const forbidden = Object.entries(getChapterImports(slug).forbiddenLibraries ?? {});
  const [, reason] = forbidden.find(([name]) => name === library) ?? [];
  if (reason !== undefined && !(node.type === "ImportDeclaration" && isTypeOnly(node))) {
    report(node, `imports "${from}", but ${reason}`);
    return;
  }
  if (listChapterImports(slug).includes(from) || (library !== undefined && hasLibrary(library))) return;
  const stem = /^\.\/([a-z0-9-]+)(\.[jt]s)?$/i.exec(from)?.[1]?.toLowerCase();
  if (stem !== undefined && files.includes(from.slice(2))) return;
  const intended = stem && files.find((file) => file.toLowerCase() === `${stem}.ts`);
  if (stem === "protocol" || intended) {
    report(node, `imports "${from}"; write "${stem === "protocol" ? `#protocol/${slug}` : `./${intended}`}"`);
  } else if (library !== undefined || stem !== undefined) {
    const kind = library === undefined ? "file" : "library";
    report(node, `imports "${from}", but there is no such ${kind}; check its name`);
  } else {
    report(
      node,
      `imports "${from}"; an exercise may import only #lib/…, ${listChapterImports(slug).join(", ")} and its own ./files.ts`,
    );
  }
}

/** Describes syntax that TypeScript accepts but the grader can't run, and says what to write instead. */
function describeUnsupportedSyntax(node: AstNode): string | undefined {
  const { type } = node;
  if (type === "Decorator") return "has a decorator, which Node can't run; call the function directly";
  if (type === "AccessorProperty") return "has an `accessor` field, which Node can't run; use a plain field";
  if (type === "VariableDeclaration" && (node.kind === "using" || node.kind === "await using"))
    return "has a `using` declaration, which the grader doesn't support; use try and finally";
  if (type === "TSExportAssignment") return "uses `export =`; write `export` before each declaration instead";
  return type === "TSExternalModuleReference" ? "uses require; write `import { … } from` instead" : undefined;
}

function checkAsync(node: AstNode, report: ReportViolation): void {
  if ((isFunction(node) || node.type === "TSEmptyBodyFunctionExpression") && node.async) {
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
  performance: `uses performance, but ${virtualTime}; measure a duration with ctx.monotonicNow`,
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
  Buffer: "uses Buffer, which only Node has; use a Uint8Array, and TextEncoder to get the bytes of a string",
  URL: "uses URL, which is not available to a node; use strings",
  URLSearchParams: "uses URLSearchParams, which is not available to a node; use a Map",
  WeakRef: "uses WeakRef; garbage collection is nondeterministic, so use an ordinary reference",
  FinalizationRegistry: "uses FinalizationRegistry; garbage collection is nondeterministic, so remove it",
  SharedArrayBuffer: "uses SharedArrayBuffer; nodes may communicate only through messages",
  Atomics: "uses Atomics; a node has one thread, so use ordinary reads and writes",
  WebAssembly: "uses WebAssembly, which is not available to a node; write the code in TypeScript",
};

function checkGlobal(name: string): string | undefined {
  if (name === "Date") return `uses Date, but ${virtualTime}; ${clockAdvice}`;
  return Object.hasOwn(forbiddenGlobals, name) ? forbiddenGlobals[name] : undefined;
}

/** Reports what would fail in class: reading a member that is removed there, and changing a built-in, which is frozen. */
function checkBuiltInUse(node: AstNode, declared: ReadonlySet<string>, report: ReportViolation): void {
  const mutated = getMutatedVariable(node);
  if (
    mutated !== undefined &&
    engineGlobals.has(mutated) &&
    mutated !== "globalThis" &&
    !declared.has(mutated)
  )
    report(
      node,
      `changes the built-in ${mutated}, which all nodes share; write a function of your own instead`,
    );
  if (node.type !== "MemberExpression" && node.type !== "VariableDeclarator") return;
  const owner = unwrapExpression(node.type === "MemberExpression" ? node.object : node.init);
  if (owner?.type !== "Identifier" || declared.has(owner.name)) return;
  for (const member of listAccessedMembers(node)) {
    const advice = getMemberAdvice(owner.name, member);
    if (advice) report(node, `uses ${owner.name}.${member}; ${advice}`);
  }
}

/** Returns `b` for `a.b`, `a["b"]` and `const { b } = a`. */
function listAccessedMembers(node: ESTree.MemberExpression | ESTree.VariableDeclarator): string[] {
  const readKey = (key: AstNode, isComputed: boolean) => {
    const name = key.type === "Literal" || isComputed ? getLiteralValue(key) : getName(key);
    return typeof name === "string" ? [name] : [];
  };
  if (node.type === "MemberExpression") return readKey(node.property, node.computed);
  if (node.id.type !== "ObjectPattern") return [];
  return node.id.properties.flatMap((item) =>
    item.type === "Property" ? readKey(item.key, item.computed) : [],
  );
}
