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

const colours = HighlightStyle.define([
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

/** The keys that grade, as they are written on a button. */
export const gradeKeys = `${/Mac|iPhone|iPad/.test(navigator.platform) ? "⌘" : "Ctrl"} ↵`;

export interface Note {
  readonly line: number;
  readonly sentence: string;
}

/** One text at a time, each with its own undo. */
export class Editor {
  readonly #view: EditorView;
  readonly #states = new Map<string, EditorState>();
  #file = "";
  readonly #onChange: (file: string, text: string) => void;
  readonly #grade: (all: boolean) => void;

  constructor(
    parent: HTMLElement,
    onChange: (file: string, text: string) => void,
    grade: (all: boolean) => void,
  ) {
    this.#onChange = onChange;
    this.#grade = grade;
    this.#view = new EditorView({ parent });
  }

  show(file: string, text: string, isReadOnly: boolean): void {
    if (this.#file !== "") this.#states.set(this.#file, this.#view.state);
    this.#file = file;
    const known = this.#states.get(file);
    this.#view.setState(known && known.doc.toString() === text ? known : this.#fresh(file, text, isReadOnly));
  }

  mark(notes: readonly Note[]): void {
    const { doc } = this.#view.state;
    const found = notes
      .filter(({ line }) => line >= 1 && line <= doc.lines)
      .map(({ line, sentence }): Diagnostic => {
        const { from, to, text } = doc.line(line);
        return { from: from + text.search(/\S|$/), to, severity: "error", message: sentence };
      });
    this.#view.dispatch(setDiagnostics(this.#view.state, found));
  }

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

  #fresh(file: string, text: string, isReadOnly: boolean): EditorState {
    const grade = (all: boolean) => () => {
      this.#grade(all);
      return true;
    };
    return EditorState.create({
      doc: text,
      extensions: [
        Prec.highest(
          keymap.of([
            { key: "Mod-Enter", run: grade(false) },
            { key: "Mod-Shift-Enter", run: grade(true) },
            // A page that is left by Tab must be left by Tab: Escape first, as in other editors.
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
        syntaxHighlighting(colours),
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
