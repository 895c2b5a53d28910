/*
 * Proposes small edits that weaken a protocol, such as dropping a sync. Stryker's mutants, with which we test the suites,
 * mostly make code crash or do nothing at all, and neither is worth a conversation.
 */
import {
  type AstNode,
  type ESTree,
  formatIdentifier,
  getLineNumber,
  getProperty,
  isCall,
  parse,
  walk,
} from "#engine/compiler/ast.ts";
import { compileFiles } from "#engine/compiler/compile-files.ts";
import type { SubmissionSource } from "#engine/compiler/submission.ts";
import { CodeMap, type MappedFunction } from "#engine/replay/diagnosis/code-map.ts";

/** What a change weakens. A "check" names a term, a version or the like, and any other condition is "other". */
export type ChangeKind = "durability" | "quorum" | "check" | "boundary" | "timer" | "other";

/** The replacement of a range of a file's text. */
interface TextEdit {
  readonly kind: ChangeKind;
  readonly start: number;
  readonly end: number;
  readonly replacement: string;
}

/** A line of a diff. An added line has no number. */
export interface DiffLine {
  readonly mark: " " | "−" | "+";
  readonly number?: number;
  readonly text: string;
}

/** One small change to a function that the student wrote. */
export interface ProposedChange extends TextEdit {
  readonly file: string;
  readonly function: string;
  /** The parts whose `todo` the function replaced or, if it is a helper, those of its callers. */
  readonly parts: readonly string[];
  /** The change with the lines around it. It has no comments, which tend to give the answer away. */
  readonly diff: readonly DiffLine[];
}

/** These bounds let two diffs fit on a page. */
const maxChangedLines = 5;
const maxDiffLines = 15;
const maxLineLength = 140;
/** This limit bounds the work for a hostile file. It is several times the count for the largest reference solution. */
const maxEditsPerFile = 400;

/** Matching names only decides what is tried first. The tests decide whether a change matters. */
const protocolWords =
  /term|epoch|ballot|version|seq|stamp|[a-z]ts\b.*[<>]|commit|vote|lock|lease|prepared|applied|session|\.(has|includes)\(/i;
const quorumWords = /quorum|majority|\/ 2\b|\b2 \*|\* 2\b|\b(w|r|acks|votes|replies|needed|required)\b/i;
const shiftedOperators: { readonly [operator: string]: string } = {
  "<": "<=",
  "<=": "<",
  ">": ">=",
  ">=": ">",
};

/**
 * Lists the changes to a submission's own files, leaving out the functions that came with the exercise. The source must
 * have `lineTracking`. The parser is native code, so a student's files must be parsed in a confined process.
 */
export function listChanges(source: SubmissionSource): ProposedChange[] {
  const code = new CodeMap(compileFiles(source).files);
  const savers = code.functions
    .filter(({ references }) => references.includes("sync") && !references.includes("send"))
    .map(({ name }) => name);
  return source.files.flatMap(({ file, text: original }) => {
    // The files of an earlier chapter are in its folder, and have an interview of their own.
    if (file.includes("/") || !code.functions.some((each) => each.file === file)) return [];
    const tree = parse(original);
    const text = blankComments(original, tree);
    const edits = new EditFinder(text, ["sync", ...savers]).find(tree);
    return edits.slice(0, maxEditsPerFile).flatMap((edit): ProposedChange[] => {
      const owner = code.findFunction({ file, line: getLineNumber(text, edit.start) });
      const diff = owner && !owner.isSupplied && buildDiff(text, edit, owner);
      return diff
        ? [{ ...edit, file, function: owner.fullName, parts: [...code.listParts(owner)], diff }]
        : [];
    });
  });
}

/** Returns a file's text with an edit. */
export function applyEdit(text: string, { start, end, replacement }: TextEdit): string {
  return text.slice(0, start) + replacement + text.slice(end);
}

/** Replaces comments with spaces, so that every position stays the same. */
function blankComments(text: string, tree: ESTree.Program): string {
  const inLiteral = new Uint8Array(text.length);
  walk(
    tree,
    ({ type, start, end }) => /^(Literal|TemplateElement)$/.test(type) && inLiteral.fill(1, start, end),
  );
  const characters = text.split("");
  const masked = characters.map((character, i) => (inLiteral[i] ? "_" : character)).join("");
  for (const { 0: comment, index } of masked.matchAll(/\/\/.*|\/\*[\s\S]*?\*\//g))
    for (let i = index; i < index + comment.length; i++) if (text[i] !== "\n") characters[i] = " ";
  return characters.join("");
}

type InfixExpression = ESTree.BinaryExpression | ESTree.PrivateInExpression | ESTree.LogicalExpression;

/** Finds the edits to one file. */
class EditFinder {
  readonly #text: string;
  /** The names of the functions that make something durable. */
  readonly #savers: readonly string[];
  /** The conditions under which a guard, which is an `if` that exits early, rejects something. */
  readonly #rejections = new Set<AstNode>();
  readonly #edits: TextEdit[] = [];

  constructor(text: string, savers: readonly string[]) {
    this.#text = text;
    this.#savers = savers;
  }

  find(tree: ESTree.Program): TextEdit[] {
    walk(tree, (node, parent) => {
      if (node.end - node.start > maxChangedLines * maxLineLength) return;
      if (node.type === "ExpressionStatement") this.#dropEffect(node, parent);
      if (node.type === "IfStatement") this.#dropCheck(node, parent);
      if (node.type === "LogicalExpression") this.#dropOperand(node);
      if (node.type === "BinaryExpression" && parent?.type !== "ForStatement") this.#shiftComparison(node);
      if (node.type === "CallExpression") this.#dropBound(node, parent);
    });
    return this.#edits;
  }

  #dropEffect(statement: ESTree.ExpressionStatement, parent: AstNode | undefined): void {
    if (!isCall(statement.expression)) return;
    const { callee } = statement.expression;
    const name = formatIdentifier(getProperty(callee) ?? callee) ?? "";
    if (this.#savers.includes(name)) this.#remove(statement, parent, "durability");
    else if (name === "setTimer") this.#remove(statement, parent, "timer");
    else if (/\bdisk\.(set|delete)$/.test(this.#quote(callee))) this.#remove(statement, parent, "other");
  }

  #dropCheck(statement: ESTree.IfStatement, parent: AstNode | undefined): void {
    const { test } = statement;
    const condition = this.#quote(test);
    const isGuard = /\b(return|continue|break)\b/.test(this.#quote(statement.consequent));
    if (isGuard) this.#rejections.add(test);
    // Removing a null check only crashes the code, and a test of the type only dispatches a message.
    if (statement.alternate || /^!?\w+( [=!]==? (undefined|null))?$|\.type ===/.test(condition)) return;
    if (!isGuard && /^![\w.#]+\.(has|includes)\([^()]*\)$/.test(condition))
      this.#replace(test, "check", "true");
    else if (test.type !== "LogicalExpression" || test.operator !== "||")
      this.#remove(statement, parent, isGuard ? classifyCondition(condition) : "other");
  }

  /** Makes a condition accept more. One that accepts less merely stops the code from doing its job. */
  #dropOperand(node: ESTree.LogicalExpression): void {
    const isRejection = this.#rejections.has(node);
    if (isRejection) this.#rejections.add(node.left).add(node.right);
    if (node.operator !== (isRejection ? "||" : "&&")) return;
    const { left, right } = splitOperands(node, this.#text);
    if (node.left.type !== "LogicalExpression" || node.left.operator !== node.operator)
      this.#replace(node, classifyCondition(left), right);
    this.#replace(node, classifyCondition(right), left);
  }

  #shiftComparison(node: InfixExpression): void {
    const operator = shiftedOperators[node.operator];
    if (!operator) return;
    const original = this.#quote(node);
    const { left, right } = splitOperands(node, this.#text);
    const shifted = `${left} ${operator} ${right}`;
    // A quorum becomes smaller, whichever way it is compared.
    if (quorumWords.test(original) && /size|length|count/i.test(left))
      this.#replace(node, "quorum", operator === ">=" || operator === "<" ? shifted : `${original} - 1`);
    else this.#replace(node, protocolWords.test(original) ? "boundary" : "other", shifted);
  }

  #dropBound(call: ESTree.CallExpression, parent: AstNode | undefined): void {
    const bounds = call.arguments;
    if (bounds.length !== 2 || !/^Math\.(min|max)$/.test(this.#quote(call.callee))) return;
    const assigned = parent?.type === "AssignmentExpression" && this.#quote(parent.left);
    // Any other expression might need parentheses.
    const simple = bounds.filter(({ type }) => /^(Identifier|Member|Call)/.test(type));
    for (const bound of simple.map((each) => this.#quote(each)))
      if (bound !== assigned) this.#replace(call, "boundary", bound);
  }

  #remove(statement: AstNode, parent: AstNode | undefined, kind: ChangeKind): void {
    this.#replace(statement, kind, /^(BlockStatement|SwitchCase)$/.test(parent?.type ?? "") ? "" : "{}");
  }

  #replace({ start, end }: AstNode, kind: ChangeKind, replacement: string): void {
    this.#edits.push({ kind, start, end, replacement });
  }

  #quote({ start, end }: AstNode): string {
    return this.#text.slice(start, end);
  }
}

function classifyCondition(condition: string): ChangeKind {
  return protocolWords.test(condition) && !/^!?[\w.#]*config\.\w+$/.test(condition) ? "check" : "other";
}

/** Returns the text on each side of an operator. Unlike the operands' own ranges, that includes their parentheses. */
function splitOperands(node: InfixExpression, text: string): { left: string; right: string } {
  const { operator } = node;
  const position = text.indexOf(operator, node.left.end);
  return {
    left: text.slice(node.start, position).trim(),
    right: text.slice(position + operator.length, node.end).trim(),
  };
}

/** Returns undefined if the change is too large to take in at a glance. */
function buildDiff(text: string, edit: TextEdit, owner: MappedFunction): DiffLine[] | undefined {
  const first = getLineNumber(text, edit.start);
  const last = getLineNumber(text, edit.end);
  const lines = text.split("\n", owner.endLine).map((line) => line.trimEnd());
  const list = (from: number, to: number, mark: DiffLine["mark"]): DiffLine[] =>
    lines.slice(from - 1, to).flatMap((line, i) => (line ? [{ mark, number: from + i, text: line }] : []));
  const added = applyEdit(text, edit)
    .split("\n", first + edit.replacement.split("\n").length - 1)
    .slice(first - 1)
    .flatMap((line): DiffLine[] => (line.trim() ? [{ mark: "+", text: line.trimEnd() }] : []));
  const changed = [...list(first, last, "−"), ...added];
  if (changed.length > maxChangedLines || changed.some((line) => line.text.length > maxLineLength))
    return undefined;
  const before = list(owner.line, first - 1, " ");
  const after = list(last + 1, owner.endLine, " ");
  const room = maxDiffLines - changed.length;
  const shownBefore = before.slice(-Math.max(Math.ceil(room / 2), room - after.length));
  return [...shownBefore, ...changed, ...after.slice(0, room - shownBefore.length)].map((line) => ({
    ...line,
    text: line.text.length > maxLineLength ? `${line.text.slice(0, maxLineLength)}…` : line.text,
  }));
}
