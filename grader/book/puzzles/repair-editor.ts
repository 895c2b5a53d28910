/* The workbench's editor without its language service. It is large, so repair-pane.tsx loads it on demand. */

import { Prec, Transaction } from "@codemirror/state";
import { EditorView, keymap } from "@codemirror/view";
import { puzzleCodeFile, splitPuzzleCode } from "#puzzles/puzzle.ts";
import { sharedExtensions } from "../editor/code-mirror.ts";
import { setLineMarks } from "../editor/line-marks.ts";
import { applyOutsideText } from "../editor/undo-history.ts";
import "../editor/code-mirror.css";

interface RepairEditorOptions {
  readonly text: string;
  /** Called after the reader's own edits. */
  onChange(text: string): void;
  onCheck(): void;
}

/** Edits a puzzle's code.ts. */
export class RepairEditor {
  readonly #view: EditorView;

  /** Takes the focus, and starts below the imports and types. */
  constructor(parent: HTMLElement, { text, onChange, onCheck }: RepairEditorOptions) {
    const run = () => {
      onCheck();
      return true;
    };
    const extensions = [
      Prec.highest(keymap.of(["Mod-Enter", "Mod-s"].map((key) => ({ key, run })))),
      sharedExtensions,
      // The bar at the top of the page is sticky.
      EditorView.scrollMargins.of(() => ({ top: document.querySelector(".top-bar")?.clientHeight ?? 0 })),
      EditorView.contentAttributes.of({ "aria-label": "Your repair", tabindex: "0" }),
      EditorView.updateListener.of(({ transactions, state }) => {
        if (transactions.some((each) => each.docChanged && !each.annotation(Transaction.remote)))
          onChange(state.doc.toString());
      }),
    ];
    this.#view = new EditorView({ parent, doc: text, extensions });
    const { doc } = this.#view.state;
    const first = Math.min(doc.lines, splitPuzzleCode(text).hiddenLineCount + 1);
    this.#view.dispatch({ selection: { anchor: doc.line(first).from } });
    this.#view.focus();
    this.#reveal(first, doc.lines);
  }

  /** Replaces the text if it differs, and marks the lines that have just run. */
  show(text: string, lines: readonly number[]): void {
    applyOutsideText(this.#view, text);
    const marks = lines.map((line) => ({ file: puzzleCodeFile, line, kind: "current" as const, label: "" }));
    this.#view.dispatch({ effects: setLineMarks.of(marks) });
    if (lines.length > 0) this.#reveal(Math.min(...lines), Math.max(...lines));
  }

  destroy(): void {
    this.#view.destroy();
  }

  /** CodeMirror's `scrollIntoView` would also scroll the page, and take the stage out of sight. */
  #reveal(first: number, last: number): void {
    const { scrollDOM } = this.#view;
    this.#view.requestMeasure({
      read: (view) => {
        const { doc } = view.state;
        const getBlock = (line: number) => view.lineBlockAt(doc.line(Math.min(line, doc.lines)).from);
        return { top: getBlock(first).top, bottom: getBlock(last).bottom };
      },
      write: ({ top, bottom }) => {
        if (top < scrollDOM.scrollTop || bottom > scrollDOM.scrollTop + scrollDOM.clientHeight)
          scrollDOM.scrollTop = top;
      },
    });
  }
}
