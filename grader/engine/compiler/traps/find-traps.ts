import ts from "typescript-js";
import { collectionRules } from "./collections.ts";
import { loopRules } from "./loops.ts";
import { numberRules } from "./numbers.ts";
import { objectRules } from "./objects.ts";
import { isFromProtocol, listNodes, type TrapRule } from "./syntax.ts";
import type { TrapWarning } from "./warning.ts";

const rules = [...collectionRules, ...loopRules, ...objectRules, ...numberRules];
const maxCodeLength = 160;

/** The options that a program needs besides the learner's. The rules must know that `table[key]` can be undefined. */
export const trapOptions: ts.CompilerOptions = { noUncheckedIndexedAccess: true };

/**
 * Returns the traps in the given files of a program, and then in the chapter's files that they import, with at most one
 * for each line. Files that are missing or don't parse are skipped. It does no I/O, so the workbench uses it too.
 */
export function findTraps(program: ts.Program, paths: readonly string[]): TrapWarning[] {
  const checker = program.getTypeChecker();
  const files = new Set(paths.flatMap((path) => program.getSourceFile(path) ?? []));
  for (const file of files) {
    for (const { moduleSpecifier } of file.statements.filter(ts.isImportDeclaration)) {
      const imported = checker.getSymbolAtLocation(moduleSpecifier)?.valueDeclaration;
      if (imported && moduleSpecifier.getText().startsWith("./", 1) && !isFromProtocol(imported))
        files.add(imported.getSourceFile());
    }
  }
  return [...files]
    .filter((file) => program.getSyntacticDiagnostics(file).length === 0)
    .flatMap((file) => inspectFile(file, checker));
}

function inspectFile(file: ts.SourceFile, checker: ts.TypeChecker): TrapWarning[] {
  const warnings = new Map<number, TrapWarning>();
  for (const node of listNodes(file).filter(
    (node) => ts.isExpression(node) || ts.isForInStatement(node) || ts.isSpreadAssignment(node),
  )) {
    for (const rule of rules) {
      const message = applyRule(rule, node, checker);
      if (message === undefined) continue;
      // A chain of calls may start several lines above the method in question.
      const position = ts.isCallExpression(node) ? node.expression.end : node.getStart();
      const { line, character } = file.getLineAndCharacterOfPosition(position);
      const text = file.text.slice(position - character, file.getLineEndOfPosition(position)).trim();
      const code = text.length > maxCodeLength ? `${text.slice(0, maxCodeLength)}…` : text;
      if (!warnings.has(line)) warnings.set(line, { file: file.fileName, line: line + 1, code, message });
    }
  }
  return [...warnings.values()];
}

function applyRule(rule: TrapRule, node: ts.Node, checker: ts.TypeChecker): string | undefined {
  try {
    return rule(node, checker);
  } catch {
    // Half-written code can surprise a rule or the checker. That must not cost the other warnings, or the editor's worker.
    return undefined;
  }
}
