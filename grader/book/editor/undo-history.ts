/* An undo history that has only what was typed in this editor, whatever else changes its text. */
import { history, historyField, isolateHistory, undo } from "@codemirror/commands";
import {
  type ChangeSet,
  Compartment,
  EditorState,
  type Extension,
  StateField,
  Transaction,
  type TransactionSpec,
} from "@codemirror/state";
import { normalizeLayout } from "#engine/course/backups/overwritten.ts";
import { isLayout, listTextChanges, type TextChange } from "./text-changes.ts";

/** A string as long as the text, with "t" for each character that was typed here and "-" for any other. */
const typedMask = StateField.define<string>({
  create: ({ doc }) => "-".repeat(doc.length),
  update(mask, transaction) {
    const symbol =
      transaction.annotation(Transaction.addToHistory) === false || transaction.isUserEvent("undo")
        ? "-"
        : "t";
    let updated = mask;
    transaction.changes.iterChangedRanges((fromA, toA, fromB, toB) => {
      updated = updated.slice(0, fromB) + symbol.repeat(toB - fromB) + updated.slice(fromB + toA - fromA);
    });
    return updated;
  },
});

/** The lines from which something was deleted here, as they were before that. */
const deletedLines = StateField.define<readonly string[]>({
  create: () => [],
  update(lines, transaction) {
    const { doc } = transaction.startState;
    if (!transaction.docChanged || transaction.annotation(Transaction.remote)) return lines;
    const added: string[] = [];
    transaction.changes.iterChangedRanges((from, to) => {
      if (from < to) added.push(...doc.iterLines(doc.lineAt(from).number, doc.lineAt(to).number + 1));
    });
    return [...new Set([...lines, ...added.map(normalizeLayout).filter(Boolean)])];
  },
});

const historySlot = new Compartment();

/** Takes the place of CodeMirror's `history`. */
export const undoHistory: Extension = [typedMask, historySlot.of([history(), deletedLines])];

/** An editor's view, or anything that acts like one. */
type Editor = { readonly state: EditorState; dispatch(spec: TransactionSpec): void };

/** Leaves nothing to undo or redo. */
export function clearUndoHistory(editor: Editor): void {
  for (const extension of [[], [history(), deletedLines]])
    editor.dispatch({ effects: historySlot.reconfigure(extension) });
}

/** Brings an editor to a text that came from elsewhere, by small edits that Undo leaves alone. They are marked as remote. */
export function applyOutsideText(editor: Editor, text: string): void {
  const { state } = editor;
  const before = state.doc.toString();
  const mask = state.field(typedMask);
  const all = listTextChanges(before, state.toText(text).toString());
  if (all.length === 0) return;
  const isTyped = (i: number) => mask[i] === "t";
  const groups = Object.groupBy(all, (change) =>
    isFormatting(change, before, isTyped) ? "joined" : "others",
  );
  const formatting = state.changes(groups.joined);
  // The past is replayed in a state of its own, so that the editor's cursor, folds and marks stay in place.
  const past = EditorState.create({ doc: before, extensions: copyHistory(state) });
  const effects = historySlot.reconfigure([copyHistory(joinEvents(past, formatting)), deletedLines]);
  const remote = Transaction.remote.of(true);
  editor.dispatch({ changes: formatting, annotations: remote, filter: false });
  editor.dispatch({ effects });
  const others = groups.others?.map((change) => placeLines(change, before, mask));
  const changes = state.changes(others).map(formatting);
  editor.dispatch({ changes, annotations: [remote, Transaction.addToHistory.of(false)], filter: false });
  // If deleted text is back, or all the typing is gone, Undo could only insert what the file already has or doesn't need.
  const count = (code: string, line: string) => code.split(line).length;
  const [oldCode = "", newCode = ""] = [before, text].map(normalizeLayout);
  const isBack = state.field(deletedLines).some((line) => count(newCode, line) > count(oldCode, line));
  if (isBack || (mask.includes("t") && !editor.state.field(typedMask).includes("t")))
    clearUndoHistory(editor);
}

const copyHistory = (state: EditorState) => [history(), historyField.init(() => state.field(historyField))];

/** Returns whether a change is only to the layout of some typing. */
function isFormatting(
  { from, to, insert }: TextChange,
  text: string,
  isTyped: (i: number) => boolean,
): boolean {
  const isInLine = (i: number) => isTyped(i) && text[i] !== "\n";
  return (
    isLayout(text.slice(from, to) + insert) &&
    (isInLine(from - 1) || (isInLine(to) && !insert.endsWith("\n")))
  );
}

/** Makes each change a part of the event that typed the text around it, so that no Undo leaves a formatter's quotes behind. */
function joinEvents(state: EditorState, changes: ChangeSet): EditorState {
  let undone: Transaction | undefined;
  if (!changes.empty) undo({ state, dispatch: (transaction) => (undone = transaction) });
  if (!undone) return state.update({ changes, annotations: Transaction.addToHistory.of(false) }).state;
  const ranges: [number, number][] = [];
  undone.changes.iterChangedRanges((from, to) => ranges.push([from, to]));
  const inside: TextChange[] = [];
  const outside: TextChange[] = [];
  const text = state.doc.toString();
  changes.iterChanges((from, to, _fromB, _toB, inserted) => {
    const change = { from, to, insert: inserted.toString() };
    const isInside = ranges.some(
      ([a, b]) => a <= from && to <= b && isFormatting(change, text, (i) => a <= i && i < b),
    );
    (isInside ? inside : outside).push(change);
  }, true);
  const earlier = state.changes(outside);
  const redo = undone.changes.map(earlier).invert(earlier.apply(state.doc));
  const older = joinEvents(undone.state, earlier.map(undone.changes, true));
  const replayed = redo.compose(state.changes(inside).map(earlier));
  return older.update({ changes: replayed, annotations: isolateHistory.of("full") }).state;
}

/**
 * Typing that began at the end of a line owns the line break before each of its lines. Whole lines from elsewhere must
 * then bring their own in front, or Undo would join them to the line above.
 */
function placeLines(change: TextChange, before: string, mask: string): TextChange {
  const { from, to, insert } = change;
  const isWholeLines = before[from - 1] === "\n" && before[to - 1] === "\n" && /(^|\n)$/.test(insert);
  const typingStart = mask.lastIndexOf("-", from - 1) + 1;
  if (!isWholeLines || typingStart >= from || before[typingStart] !== "\n") return change;
  return { from: from - 1, to: to - 1, insert: `\n${insert}`.slice(0, -1) };
}
