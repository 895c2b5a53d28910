/* An undo history that ends whenever the text is changed by anything but this editor. */
import { history, historyField } from "@codemirror/commands";
import {
  Compartment,
  EditorState,
  type Extension,
  Transaction,
  type TransactionSpec,
} from "@codemirror/state";
import { diffIndices } from "node-diff3";

const historySlot = new Compartment();

/** Takes the place of CodeMirror's `history`. */
export const undoHistory: Extension = [history(), historySlot.of([])];

/** An editor's view, or anything that acts like one. */
type Editor = { readonly state: EditorState; dispatch(spec: TransactionSpec): void };

/** Returns a transaction that leaves nothing to undo or redo. */
export function clearUndoHistory(): TransactionSpec {
  const empty = EditorState.create({ extensions: history() }).field(historyField);
  return { effects: historySlot.reconfigure(historyField.init(() => empty)) };
}

/** Brings an editor to a text that came from elsewhere, and ends its Undo and Redo. The change is marked as remote. */
export function applyOutsideText(editor: Editor, text: string): void {
  const [before = [], after = []] = [editor.state.doc, editor.state.toText(text)].map((doc) =>
    doc.toString().split(/(?<=\n)/),
  );
  // Only the lines that differ are replaced, so that the cursor and the folds stay in place.
  const changes = diffIndices(before, after).map(({ buffer1: [start], buffer1Content, buffer2Content }) => {
    const from = before.slice(0, start).join("").length;
    return { from, to: from + buffer1Content.join("").length, insert: buffer2Content.join("") };
  });
  if (changes.length === 0) return;
  editor.dispatch({ changes, annotations: Transaction.remote.of(true), filter: false });
  editor.dispatch(clearUndoHistory());
}
