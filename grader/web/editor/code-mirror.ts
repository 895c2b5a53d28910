import { autocompletion, closeBrackets } from "@codemirror/autocomplete";
import { defaultKeymap, history, historyKeymap, indentWithTab } from "@codemirror/commands";
import { javascript } from "@codemirror/lang-javascript";
import {
  bracketMatching,
  HighlightStyle,
  indentOnInput,
  indentUnit,
  syntaxHighlighting,
} from "@codemirror/language";
import { type Diagnostic, lintGutter, setDiagnostics } from "@codemirror/lint";
import { EditorState, Prec } from "@codemirror/state";
import { drawSelection, EditorView, highlightActiveLine, keymap, lineNumbers } from "@codemirror/view";
import { tags } from "@lezer/highlight";

const highlightStyle = HighlightStyle.define([
  { tag: [tags.keyword, tags.modifier, tags.operatorKeyword], color: "var(--code-token-keyword)" },
  { tag: [tags.string, tags.special(tags.string), tags.regexp], color: "var(--code-token-string)" },
  { tag: [tags.number, tags.bool, tags.null], color: "var(--code-token-constant)" },
  { tag: [tags.typeName, tags.className], color: "var(--code-token-constant)" },
  {
    tag: [tags.function(tags.variableName), tags.function(tags.propertyName)],
    color: "var(--code-token-function)",
  },
  { tag: tags.comment, color: "var(--quiet)", fontStyle: "italic" },
]);

/** The label of the keyboard shortcut for grading on this platform. */
export const gradeShortcut = `${/Mac|iPhone|iPad/.test(navigator.platform) ? "⌘" : "Ctrl"} ↵`;

/** An error message attached to a line of a file. Lines are numbered from 1. */
export interface LineDiagnostic {
  readonly line: number;
  readonly message: string;
}

/** A CodeMirror editor that shows one file at a time and keeps a separate undo history for each. */
export class CodeEditor {
  readonly #view: EditorView;
  readonly #states = new Map<string, EditorState>();
  #file = "";
  readonly #onChange: (file: string, text: string) => void;
  readonly #onGrade: (wholeChapter: boolean) => void;

  constructor(
    parent: HTMLElement,
    onChange: (file: string, text: string) => void,
    onGrade: (wholeChapter: boolean) => void,
  ) {
    this.#onChange = onChange;
    this.#onGrade = onGrade;
    this.#view = new EditorView({ parent });
  }

  /** Switches to a file. Its undo history is kept unless the text has changed since the file was last shown. */
  show(file: string, text: string, isReadOnly: boolean): void {
    if (this.#file !== "") this.#states.set(this.#file, this.#view.state);
    this.#file = file;
    const saved = this.#states.get(file);
    this.#view.setState(
      saved && saved.doc.toString() === text ? saved : this.#createState(file, text, isReadOnly),
    );
  }

  /** Replaces the error markers in the current file. */
  setDiagnostics(diagnostics: readonly LineDiagnostic[]): void {
    const { doc } = this.#view.state;
    const markers = diagnostics
      .filter(({ line }) => line >= 1 && line <= doc.lines)
      .map(({ line, message }): Diagnostic => {
        const { from, to, text } = doc.line(line);
        return { from: from + text.search(/\S|$/), to, severity: "error", message: message };
      });
    this.#view.dispatch(setDiagnostics(this.#view.state, markers));
  }

  /** Moves the cursor to the start of a line and scrolls it into view. */
  goTo(line: number): void {
    const { doc } = this.#view.state;
    const { from } = doc.line(Math.min(line, doc.lines));
    this.#view.dispatch({
      selection: { anchor: from },
      effects: EditorView.scrollIntoView(from, { y: "center" }),
    });
    this.#view.focus();
  }

  focus(): void {
    this.#view.focus();
  }

  #createState(file: string, text: string, isReadOnly: boolean): EditorState {
    const grade = (wholeChapter: boolean) => () => {
      this.#onGrade(wholeChapter);
      return true;
    };
    return EditorState.create({
      doc: text,
      extensions: [
        Prec.highest(
          keymap.of([
            { key: "Mod-Enter", run: grade(false) },
            { key: "Mod-Shift-Enter", run: grade(true) },
            { key: "Mod-s", run: grade(false), preventDefault: true },
          ]),
        ),
        lineNumbers(),
        history(),
        drawSelection(),
        indentOnInput(),
        indentUnit.of("  "),
        bracketMatching(),
        closeBrackets(),
        autocompletion(),
        highlightActiveLine(),
        EditorView.lineWrapping,
        lintGutter(),
        javascript({ typescript: true }),
        syntaxHighlighting(highlightStyle),
        // Tab indents. Keyboard users can leave the editor by pressing Escape and then Tab.
        keymap.of([indentWithTab, ...defaultKeymap, ...historyKeymap]),
        EditorState.readOnly.of(isReadOnly),
        EditorView.contentAttributes.of({ "aria-label": file, tabindex: "0" }),
        EditorView.updateListener.of((update) => {
          if (update.docChanged) this.#onChange(file, update.state.doc.toString());
        }),
      ],
    });
  }
}
