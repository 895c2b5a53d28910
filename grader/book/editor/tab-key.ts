/*
 * Tab indents only for someone who is editing, which they show by typing or clicking in the code. For anyone who is just
 * passing through, and after Escape, it moves the focus as it does everywhere else.
 */
import { indentLess, indentMore } from "@codemirror/commands";
import type { Extension } from "@codemirror/state";
import { type Command, EditorView, keymap, ViewPlugin } from "@codemirror/view";

const advice = "To leave the editor, press Escape and then Tab.";

const tabState = ViewPlugin.define(
  (view) => ({
    indents: false,
    setIndents(indents: boolean) {
      this.indents = indents;
      // The style sheet shows this attribute.
      delete view.dom.dataset.advice;
    },
    destroy() {
      this.setIndents(false);
    },
  }),
  {
    eventObservers: {
      mousedown() {
        this.setIndents(true);
      },
      blur(_event, view) {
        // Switching to another window leaves the editor as this page's active element.
        if (document.activeElement !== view.contentDOM) this.setIndents(false);
      },
    },
  },
);

const indentIfEditing =
  (indent: Command): Command =>
  (view) => {
    if (!view.plugin(tabState)?.indents || !indent(view)) return false;
    view.dom.dataset.advice = advice;
    return true;
  };

/** Handles Tab and Shift+Tab. It must come after any other use of Tab, and before the default use of Escape. */
export const tabKey: Extension = [
  tabState,
  EditorView.contentAttributes.of({ "aria-description": advice }),
  EditorView.updateListener.of(({ view, transactions }) => {
    const isTyped = transactions.some((each) => each.isUserEvent("input") || each.isUserEvent("delete"));
    if (isTyped && view.hasFocus) view.plugin(tabState)?.setIndents(true);
  }),
  keymap.of([
    { key: "Tab", run: indentIfEditing(indentMore), shift: indentIfEditing(indentLess) },
    {
      key: "Escape",
      run: (view) => {
        view.plugin(tabState)?.setIndents(false);
        return false;
      },
    },
  ]),
];
