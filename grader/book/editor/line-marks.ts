/* The CodeMirror extension that displays the marks of keyframe-marks.ts. */
import { ensureSyntaxTree } from "@codemirror/language";
import { type EditorState, type Range, StateEffect, StateField } from "@codemirror/state";
import { Decoration, type DecorationSet, EditorView } from "@codemirror/view";
import type { LineMark } from "./keyframe-marks.ts";

/** Labels are attributes that the stylesheet displays, so that they never become part of the editable content. */
function decorate({ doc }: EditorState, { kind, line, label }: LineMark): Range<Decoration>[] {
  if (line > doc.lines || kind === "ran") return [];
  const { from } = doc.line(kind === "crash-after" ? findStatementEnd(doc, line) : line);
  const isCrash = kind.startsWith("crash");
  const attributes = label ? { [isCrash ? `data-${kind}` : "data-label"]: label } : {};
  return [Decoration.line({ class: isCrash ? "crash-mark" : `${kind}-line`, attributes }).range(from)];
}

/** Returns the line that closes the parentheses which a line opens, so that a crash doesn't split a long call. */
function findStatementEnd(doc: EditorState["doc"], first: number): number {
  for (let line = first, depth = 0; line <= Math.min(doc.lines, first + 20); line++) {
    const { text } = doc.line(line);
    depth += text.split("(").length - text.split(")").length;
    if (depth <= 0) return line;
  }
  return first;
}

/**
 * Decorates the lines that ran, and dims the other statements of the functions that they are in. A run knows only the line
 * on which each statement starts, and that of each function's opening brace.
 */
function decorateExecution(state: EditorState, marks: readonly LineMark[]): Range<Decoration>[] {
  const { doc } = state;
  const ran = new Set(marks.flatMap(({ kind, line }) => (kind === "ran" ? line : [])));
  const tree = ran.size > 0 ? ensureSyntaxTree(state, doc.length, maxParseMs) : undefined;
  const hasRun = (node: SyntaxNode) => ran.has(doc.lineAt((getFunctionBody(node) ?? node).from).number);
  const decorations: Range<Decoration>[] = [];
  for (let number = 1; number <= doc.lines && ran.size > 0; number++) {
    const { from, text } = doc.line(number);
    const start = tree && /\S/.test(text) ? tree.resolveInner(from + text.search(/\S/), 1) : undefined;
    const statement = findAncestor(
      start,
      (node) => getFunctionBody(node) !== null || /(Statement|Declaration|Block|Comment)$/.test(node.name),
    );
    const isCode = statement && !/Block$|Comment$|SwitchStatement|TryStatement/.test(statement.name);
    const owner = isCode
      ? findAncestor(statement.parent, (node) => getFunctionBody(node) !== null)
      : undefined;
    if (ran.has(number) || (isCode && hasRun(statement))) decorations.push(ranLine.range(from));
    else if (owner && hasRun(owner)) decorations.push(unreachedLine.range(from));
  }
  return decorations;
}

type SyntaxNode = NonNullable<ReturnType<typeof ensureSyntaxTree>>["topNode"];

/** Without a syntax tree, only the first line of each statement is marked. */
const maxParseMs = 200;
const ranLine = Decoration.line({ class: "ran-line" });
const unreachedLine = Decoration.line({ class: "skipped-line" });

function getFunctionBody(node: SyntaxNode): SyntaxNode | null {
  return /^(FunctionDeclaration|FunctionExpression|MethodDeclaration|ArrowFunction)$/.test(node.name)
    ? node.getChild("Block")
    : null;
}

function findAncestor(
  node: SyntaxNode | null | undefined,
  isWanted: (node: SyntaxNode) => boolean,
): SyntaxNode | undefined {
  if (!node) return undefined;
  return isWanted(node) ? node : findAncestor(node.parent, isWanted);
}

/** Replaces the marks of the open file. */
export const setLineMarks = StateEffect.define<readonly LineMark[]>();

/** Holds the marks. They move with an edit until the workbench, which knows the graded text, replaces them. */
export const lineMarks = StateField.define<DecorationSet>({
  create: () => Decoration.none,
  update(decorations, { changes, effects, state }) {
    const marks: readonly LineMark[] | undefined = effects.find((effect) => effect.is(setLineMarks))?.value;
    if (!marks) return decorations.map(changes);
    return Decoration.set(
      [...decorateExecution(state, marks), ...marks.flatMap((mark) => decorate(state, mark))],
      true,
    );
  },
  provide: (field) => EditorView.decorations.from(field),
});
