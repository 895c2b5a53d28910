import { acceptCompletion, closeBrackets } from "@codemirror/autocomplete";
import { defaultKeymap, historyKeymap } from "@codemirror/commands";
import { javascript } from "@codemirror/lang-javascript";
import { bracketMatching, indentOnInput, indentUnit, syntaxHighlighting } from "@codemirror/language";
import {
  type Diagnostic,
  forEachDiagnostic,
  lintGutter,
  nextDiagnostic,
  setDiagnostics,
} from "@codemirror/lint";
import { highlightSelectionMatches, openSearchPanel, search, searchKeymap } from "@codemirror/search";
import { EditorState, type Extension, Prec, Transaction } from "@codemirror/state";
import { drawSelection, EditorView, highlightActiveLine, keymap, lineNumbers } from "@codemirror/view";
import { isApple } from "../client/shortcut-key.ts";
import { syntaxHighlighter } from "../syntax-highlighter.ts";
import { hangingIndent } from "./hanging-indent.ts";
import type { LineMark } from "./keyframe-marks.ts";
import type { LanguageClient } from "./language/client.ts";
import { createLanguageExtensions, type LanguageContext } from "./language/extensions.ts";
import type { EditorTypeError } from "./language/service.ts";
import { lineMarks, setLineMarks } from "./line-marks.ts";
import { ruleFolding } from "./steps/step-view.ts";
import { tabKey } from "./tab-key.ts";
import { applyOutsideText, clearUndoHistory, undoHistory } from "./undo-history.ts";

/** The label of the keyboard shortcut for grading on this platform. */
export const gradeShortcut = `${isApple ? "⌘" : "Ctrl+"}Enter`;

/** An error message attached to a line of a file. Lines are numbered from 1. */
export interface LineDiagnostic {
  readonly line: number;
  readonly message: string;
}

/** A place for the cursor: the start of a line, which is numbered from 1, or an offset in the file. For `selects`, see `#startAt`. */
export type CursorTarget =
  { readonly line: number; readonly selects?: boolean | undefined } | { readonly offset: number };

/** The editor's connections to the rest of the workspace. */
export interface CodeEditorOptions extends Pick<LanguageContext, "onDefinition"> {
  readonly language: LanguageClient;
  /** Called after each edit. `isUndo` marks one from Undo or Redo. */
  onChange(file: string, text: string, isUndo: boolean): void;
  /** Called when the reader wants to undo a jump to a definition. */
  onBack(): void;
  /** Called with the errors in the open file after each type check, or with undefined if they aren't known. */
  onTypeErrors(errors: readonly EditorTypeError[] | undefined): void;
}

/** The pause in typing after which the file is type-checked. */
const checkDelayMs = 300;

/** The extensions that need no language service. A puzzle's editor has only these. */
export const sharedExtensions: Extension = [
  lineNumbers(),
  undoHistory,
  drawSelection(),
  indentOnInput(),
  indentUnit.of("  "),
  bracketMatching(),
  closeBrackets(),
  highlightActiveLine(),
  EditorView.lineWrapping,
  hangingIndent,
  lineMarks,
  search({ top: true }),
  highlightSelectionMatches(),
  EditorState.allowMultipleSelections.of(true),
  EditorView.clickAddsSelectionRange.of((event) => event.altKey),
  javascript({ typescript: true }),
  syntaxHighlighting(syntaxHighlighter),
  keymap.of([{ key: "Tab", run: acceptCompletion }]),
  tabKey,
  keymap.of([...searchKeymap, ...defaultKeymap, ...historyKeymap, { key: "F8", run: nextDiagnostic }]),
];

/** A CodeMirror editor that shows one file at a time and keeps a separate undo history for each. */
export class CodeEditor {
  readonly view: EditorView;
  readonly #states = new Map<string, EditorState>();
  readonly #options: CodeEditorOptions;
  #file = "";
  #checkTimer: ReturnType<typeof setTimeout> | undefined;

  constructor(parent: HTMLElement, options: CodeEditorOptions) {
    this.#options = options;
    this.view = new EditorView({ parent });
    this.#keepCursorInView(parent);
  }

  /** The name of the open file. */
  get file(): string {
    return this.#file;
  }

  /** Whether the code is on the screen, as opposed to covered by a panel. */
  get isVisible(): boolean {
    return getComputedStyle(this.view.dom).visibility === "visible";
  }

  /** Switches to a file, and takes over any changes that its text has had elsewhere. */
  show(file: string, text: string, isReadOnly: boolean): void {
    if (this.#file !== "") this.#states.set(this.#file, this.view.state);
    this.#file = file;
    let state = this.#states.get(file) ?? this.#createState(file, text, isReadOnly);
    if (state.readOnly !== isReadOnly) state = this.#createState(file, text, isReadOnly);
    const { view } = this;
    const isChanged = !state.doc.eq(state.toText(text));
    if (state !== view.state) {
      view.setState(state);
      view.dispatch({ effects: EditorView.scrollIntoView(state.selection.main.head, { y: "center" }) });
    } else if (!isChanged) return;
    if (isChanged) {
      applyOutsideText(view, text);
      view.dispatch(setDiagnostics(view.state, []), { effects: setLineMarks.of([]) });
    }
    this.#options.onTypeErrors(undefined);
    this.checkTypes();
  }

  /** Returns whether a file has been open, and so has a cursor to return to. */
  hasShown(file: string): boolean {
    return file === this.#file || this.#states.has(file);
  }

  /** Ends a file's Undo and Redo. If the file isn't open, it may have its old text again by the time that it is. */
  endUndo(file: string): void {
    const state = this.#states.get(file);
    if (state && file !== this.#file) this.#states.set(file, state.update(clearUndoHistory()).state);
  }

  /** Replaces the grader's error markers in the current file. */
  setDiagnostics(diagnostics: readonly LineDiagnostic[]): void {
    const { doc } = this.view.state;
    const markers = diagnostics
      .filter(({ line }) => line >= 1 && line <= doc.lines)
      .map(({ line, message }) => {
        const { from, to, text } = doc.line(line);
        return { from: from + text.search(/\S|$/), to, message };
      });
    this.#replaceMarkers("Grader", markers);
  }

  /** Replaces the marks of a failing run's keyframe with those that are in the current file. */
  setLineMarks(marks: readonly LineMark[]): void {
    const shown = marks.filter(({ file }) => file === this.#file);
    if (shown.length > 0 || this.view.state.field(lineMarks).size > 0)
      this.view.dispatch({ effects: setLineMarks.of(shown) });
  }

  /** Scrolls a line to the middle, or a function's first line to the top, unless it is comfortably in view. The cursor stays put. */
  reveal(line: number, isFunctionStart = false): void {
    const { state, scrollDOM } = this.view;
    const { from } = state.doc.line(Math.min(line, state.doc.lines));
    const fraction = (this.view.lineBlockAt(from).top - scrollDOM.scrollTop) / scrollDOM.clientHeight;
    const isInView = fraction > 0.1 && fraction < (isFunctionStart ? 0.3 : 0.75);
    const y = isInView ? "nearest" : isFunctionStart ? "start" : "center";
    this.view.dispatch({ effects: EditorView.scrollIntoView(from, { y, yMargin: 44 }) });
  }

  /** Type-checks the current file, and replaces the markers of its type errors. */
  async checkTypes(): Promise<void> {
    clearTimeout(this.#checkTimer);
    const { doc, readOnly } = this.view.state;
    const errors = await this.#options.language.request("listErrors", readOnly ? [] : [this.#file]);
    // If the text has changed in the meantime, another check follows.
    if (doc !== this.view.state.doc) return;
    this.#replaceMarkers("TypeScript", errors ?? []);
    this.#options.onTypeErrors(readOnly ? undefined : errors);
  }

  /** Moves the cursor and scrolls it into view. */
  goTo(target: CursorTarget): void {
    if ("line" in target && target.selects !== undefined) return this.#startAt(target.line, target.selects);
    const { doc } = this.view.state;
    const anchor =
      "line" in target
        ? doc.line(Math.min(target.line, doc.lines)).from
        : Math.min(target.offset, doc.length);
    this.view.dispatch({
      selection: { anchor },
      effects: EditorView.scrollIntoView(anchor, { y: "center" }),
    });
  }

  /** Puts the cursor at the start of a line's code. With `selects`, typing replaces that code. */
  #startAt(line: number, selects: boolean): void {
    // A `todo` has its contract above it, while a function that is written has its code below.
    const y = selects ? "center" : "start";
    const { from, to, text } = this.view.state.doc.line(line);
    const head = from + text.search(/\S|$/);
    this.view.dispatch({
      selection: { anchor: selects ? to : head, head },
      effects: EditorView.scrollIntoView(head, { y, yMargin: 66 }),
    });
  }

  /** The position of the cursor in the open file. */
  get offset(): number {
    return this.view.state.selection.main.head;
  }

  goToNextError(): void {
    this.focus();
    nextDiagnostic(this.view);
  }

  openSearch(): void {
    openSearchPanel(this.view);
  }

  focus(): void {
    this.view.focus();
  }

  /** Scrolls when the editor shrinks, as it does for a result below it, if that would cover the cursor or the code after it. */
  #keepCursorInView(parent: HTMLElement): void {
    let oldHeight = 0;
    new ResizeObserver(() => {
      const { state, scrollDOM } = this.view;
      const y = this.view.lineBlockAt(state.selection.main.head).bottom - scrollDOM.scrollTop;
      const height = parent.clientHeight;
      if (height < oldHeight && y > height / 2 && y <= oldHeight)
        scrollDOM.scrollTop = this.view.lineBlockAtHeight(
          scrollDOM.scrollTop + Math.min(oldHeight - height, y - height / 2),
        ).top;
      oldHeight = height;
    }).observe(parent);
  }

  /** Replaces the markers from one source, and keeps the others where editing has moved them. */
  #replaceMarkers(source: string, markers: readonly Pick<Diagnostic, "from" | "to" | "message">[]): void {
    const { state } = this.view;
    const all = markers.map(
      ({ from, to, message }): Diagnostic => ({ from, to, message, source, severity: "error" }),
    );
    forEachDiagnostic(state, (marker, from, to) => {
      if (marker.source !== source) all.push({ ...marker, from, to });
    });
    this.view.dispatch(setDiagnostics(state, all));
  }

  #createState(file: string, text: string, isReadOnly: boolean): EditorState {
    const { language, onChange, onBack, onDefinition } = this.#options;
    const goBack = () => {
      onBack();
      return true;
    };
    return EditorState.create({
      doc: text,
      extensions: [
        Prec.highest(keymap.of([{ key: "Alt-ArrowLeft", mac: "Ctrl--", run: goBack }])),
        sharedExtensions,
        ruleFolding,
        lintGutter(),
        createLanguageExtensions({ client: language, file, onDefinition }),
        EditorState.readOnly.of(isReadOnly),
        EditorView.contentAttributes.of({ "aria-label": file, tabindex: "0" }),
        // This listener runs first, so that the language extensions' listeners send the new text to their worker.
        Prec.highest(
          EditorView.updateListener.of((update) => {
            if (!update.transactions.some((each) => each.docChanged && !each.annotation(Transaction.remote)))
              return;
            const isUndo = update.transactions.some(
              (each) => each.isUserEvent("undo") || each.isUserEvent("redo"),
            );
            onChange(file, update.state.doc.toString(), isUndo);
            clearTimeout(this.#checkTimer);
            this.#checkTimer = setTimeout(() => this.checkTypes(), checkDelayMs);
          }),
        ),
      ],
    });
  }
}
