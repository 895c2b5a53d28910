/*
 * Compares the marks of executed code with V8's block coverage, handler by handler, on designs that aren't ours. Each run
 * happens twice: once with our probes, and once under V8's profiler with none.
 */
import { readFileSync } from "node:fs";
import { type Profiler, Session } from "node:inspector";
import { setFlagsFromString } from "node:v8";
import { runInThisContext } from "node:vm";
import { afterAll, beforeAll, expect, test } from "vitest";
import { markExecution } from "#book/editor/keyframe-marks.ts";
import {
  type AstNode,
  canHaveSource,
  getLineNumber,
  hasStatements,
  isFunction,
  parse,
  readExportName,
  unwrapExport,
  walk,
} from "#engine/compiler/ast.ts";
import { findFile, listOverlayFiles } from "#engine/compiler/overlay.ts";
import { stripTypes } from "#engine/compiler/transforms/strip-types.ts";
import { trackLines } from "#engine/compiler/transforms/track-lines.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { buildVariantOverlay, listVariants } from "#engine/variants/variants.ts";
import { run as runScenario, type Scenario } from "#lib/nemesis";
import { callStack, watchBlocks } from "#lib/sim";
import { BlockLog, type ExecutedCode } from "#lib/trace";

const variants = ["04-quorum-store", "10-two-phase-commit", "12-raft"]
  .flatMap((slug) => listVariants(projectRoot, slug))
  .filter(({ kind }) => kind === "right");
const session = new Session();

beforeAll(() => {
  // V8 doesn't count the calls of a function that it has inlined, and both of its optimizing compilers inline.
  setFlagsFromString("--no-turbofan --no-maglev");
  session.connect();
  session.post("Profiler.enable");
  session.post("Profiler.startPreciseCoverage", { callCount: true, detailed: true });
});
afterAll(() => {
  session.post("Profiler.stopPreciseCoverage");
  session.disconnect();
  setFlagsFromString("--turbofan --maglev");
});

/** Returns what has run since the last call. */
function takeCoverage(): Profiler.ScriptCoverage[] {
  let scripts: Profiler.ScriptCoverage[] = [];
  session.post("Profiler.takePreciseCoverage", (_, { result }) => {
    scripts = result;
  });
  return scripts;
}

type Lookup = (name: string) => unknown;
const prefix = "(function (scope) { with (scope) { ";

/** Loads modules without moving any of their code, so that V8's offsets are those of the source, and returns what the index exports. */
async function loadModules(files: ReadonlyMap<string, string>, label: string): Promise<Lookup> {
  const modules = new Map<string, Lookup>();
  for (const [, specifier = ""] of [...files.values()].join().matchAll(/from "(#.+?)"/g)) {
    const library = await import(specifier);
    modules.set(specifier, (name) => library[name]);
  }
  const load = (specifier: string): Lookup => {
    if (modules.has(specifier)) return modules.get(specifier) as Lookup;
    let code = stripTypes(files.get(specifier.slice(2)) as string);
    const scope = { __stack: callStack };
    for (const statement of parse(code).body.filter(canHaveSource)) {
      const from = statement.source?.value;
      for (const item of from && statement.type !== "ExportAllDeclaration" ? statement.specifiers : []) {
        const inner = readExportName(item.type === "ImportSpecifier" ? item.imported : item.local);
        const outer = readExportName(item.type === "ExportSpecifier" ? item.exported : item.local);
        let value: unknown;
        const namespace = new Proxy({}, { get: (_, name) => load(String(from))(String(name)) });
        const get = () =>
          (value ??= item.type === "ImportNamespaceSpecifier" ? namespace : Reflect.get(namespace, inner));
        Object.defineProperty(scope, outer, { get, configurable: true });
      }
      const declaration = unwrapExport(statement);
      const end = declaration === statement ? statement.end : declaration.start;
      code = code.slice(0, statement.start).padEnd(end) + code.slice(end);
    }
    const script = `${prefix}${code}\nreturn (name) => eval(name); } })`;
    modules.set(specifier, runInThisContext(script, `${label}:${specifier.slice(2)}`)(scope));
    return load(specifier);
  };
  // Loading a module in the middle of a handler would count as running its code.
  for (const file of files.keys()) load(`./${file}`);
  return load("./index.ts");
}

/** Runs some scenarios, and passes each handler to `observe`, along with its position among all of them. */
function runHandlers(
  scenarios: readonly Scenario<unknown>[],
  lookUp: Lookup,
  observe: (position: number, run: () => void) => void,
): void {
  let position = 0;
  const wrapNode = (node: object) =>
    new Proxy(node, {
      get(_, name) {
        const value = Reflect.get(node, name);
        if (typeof value !== "function" || !/^on[A-Z]/.test(String(name))) return value;
        return (...args: unknown[]) => observe(position++, () => value.apply(node, args));
      },
    });
  const wrapExport = (value: unknown) =>
    typeof value === "function"
      ? new Proxy(value, { construct: (_, args) => wrapNode(Reflect.construct(value, args)) })
      : value;
  const work = new Proxy({}, { get: (_, name) => wrapExport(lookUp(String(name))) });
  for (const scenario of scenarios) runScenario(scenario, work, { seed: 1 });
}

/**
 * Lists the names, literals and jumps in functions, except where V8 or we don't look: in default values, in the update of a
 * `for`, after `??=` and its like, and in a chain with `?.`.
 *
 * V8's range for the code after a `return` ends at the next `&&`, `||` or function, so each
 * token comes with the offsets of the statements that must have started before it.
 */
function listTokens(text: string) {
  const tokens: { offset: number; earlier: number[]; line: number; column: number }[] = [];
  const compared = new Map<AstNode | undefined, number[]>();
  walk(parse(text), (node, parent) => {
    const outer = isFunction(parent) && parent.body === node ? [] : compared.get(parent);
    if (
      !parent ||
      !outer ||
      (parent.type === "ForStatement" && parent.update === node) ||
      (parent.type === "AssignmentExpression" &&
        parent.right === node &&
        /^[&|?]{2}=$/.test(parent.operator)) ||
      /^(ChainExpression|AssignmentPattern)$/.test(node.type)
    )
      return;
    const hasList = hasStatements(parent) || parent.type === "ClassBody";
    const statements = hasList ? parent.body : parent.type === "SwitchCase" ? parent.consequent : [];
    const starts = statements.flatMap((each) =>
      each.start <= node.start && !isFunction(each) ? each.start : [],
    );
    const earlier = [...outer, ...starts];
    compared.set(node, earlier);
    if (!/^(Identifier|Literal|ThisExpression|(Return|Break|Continue)Statement)$/.test(node.type)) return;
    const column = node.start - text.lastIndexOf("\n", node.start) - 1;
    tokens.push({ offset: node.start, earlier, line: getLineNumber(text, node.start), column });
  });
  return tokens;
}

test.each(variants)("the marks on $slug/right/$name agree with V8", async ({ slug, name }) => {
  const overlay = buildVariantOverlay(projectRoot, slug, name);
  const files = new Map(
    [...listOverlayFiles(overlay), "index.ts"].map((file) => [
      file,
      readFileSync(findFile(overlay, file) as string, "utf8"),
    ]),
  );
  const all: Scenario<unknown>[] = Object.values(
    (await import(`#suites/${slug}/scenarios/index.ts`)).scenarios,
  );
  const scenarios = all.filter((_, i) => i % Math.ceil(all.length / 5) === 0);
  const tracked = new Map([...files].map(([file, text]) => [file, trackLines(text, file, "")]));
  // Asking V8 is slow, so we ask only about handlers that run some block for the first time.
  const chosen = new Map<number, ExecutedCode>();
  const seen = new Set<string>();
  runHandlers(scenarios, await loadModules(tracked, "tracked"), (position, run) => {
    const log = new BlockLog();
    const { size } = seen;
    const stop = watchBlocks((block) => {
      log.add(block);
      seen.add(block);
    });
    run();
    stop();
    if (seen.size > size) chosen.set(position, log.summarize() as ExecutedCode);
  });
  const tokens = [...files].map(([file, text]) => [file, listTokens(text)] as const);
  const disagreements = new Set<string>();
  let handlerCount = 0;
  runHandlers(scenarios, await loadModules(files, name), (position, run) => {
    if (!chosen.has(position)) return run();
    takeCoverage();
    run();
    const scripts = takeCoverage();
    handlerCount++;
    const marks = markExecution(chosen.get(position));
    for (const [file, own] of tokens) {
      const ranges = (scripts.find(({ url }) => url === `${name}:${file}`)?.functions ?? [])
        .flatMap((each) => each.ranges)
        .sort((a, b) => a.endOffset - a.startOffset - (b.endOffset - b.startOffset));
      const isCounted = (at: number) =>
        ranges.find((range) => range.startOffset <= at && at < range.endOffset)?.count;
      for (const { offset, earlier, line, column } of own) {
        const hasRun = [offset, ...earlier].every((at) => isCounted(at + prefix.length));
        const onLine = marks.filter((mark) => mark.file === file && mark.line === line);
        const isStruck = onLine.some(({ columns }) => columns && columns[0] <= column && column < columns[1]);
        if (hasRun !== (onLine.some(({ kind }) => kind === "ran") && !isStruck))
          disagreements.add(
            `${file}:${line} ${hasRun ? "ran" : "didn't run"}: ${files.get(file)?.slice(offset).split("\n", 1)}`,
          );
      }
    }
  });
  expect([...disagreements]).toEqual([]);
  expect(handlerCount).toBeGreaterThan(10);
});
