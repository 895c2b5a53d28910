/* An undo history that has only what was typed in this editor, whatever else changes its text. */
import { history } from "@codemirror/commands";
import {
  ChangeSet,
  Compartment,
  type EditorState,
  type Extension,
  StateField,
  Transaction,
  type TransactionSpec,
} from "@codemirror/state";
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

const historySlot = new Compartment();

/** Takes the place of CodeMirror's `history`. */
export const undoHistory: Extension = [typedMask, historySlot.of(history())];

/** Brings an editor to a text that came from elsewhere, by small edits that Undo leaves alone. They are marked as remote. */
export function applyOutsideText(
  editor: { readonly state: EditorState; dispatch(spec: TransactionSpec): void },
  text: string,
): void {
  const before = editor.state.doc.toString();
  const mask = editor.state.field(typedMask);
  const all = listTextChanges(before, editor.state.toText(text).toString());
  if (all.length === 0) return;
  const isTyped = (i: number) => mask[i] === "t" && before[i] !== "\n";
  const isFormatting = ({ from, to, insert }: TextChange) =>
    isLayout(before.slice(from, to) + insert) &&
    (isTyped(from - 1) || (isTyped(to) && !insert.endsWith("\n")));
  const remote = Transaction.remote.of(true);
  // A formatter's quotes must go with the typing that they are part of. This kind of event always joins the latest one.
  const formatting = ChangeSet.of(all.filter(isFormatting), before.length);
  editor.dispatch({
    changes: formatting,
    annotations: remote,
    userEvent: "input.type.compose",
    filter: false,
  });
  const others = all
    .filter((change) => !isFormatting(change))
    .map((change) => placeLines(change, before, mask));
  const changes = ChangeSet.of(others, before.length).map(formatting);
  editor.dispatch({ changes, annotations: [remote, Transaction.addToHistory.of(false)], filter: false });
  // If all the typing is gone, as after a reset, Undo could only bring back the text that it replaced, a second time.
  if (!mask.includes("t") || editor.state.field(typedMask).includes("t")) return;
  for (const extension of [[], history()]) editor.dispatch({ effects: historySlot.reconfigure(extension) });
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
