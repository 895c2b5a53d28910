/* Arranges the editor for a step, without changing its text: other steps' rules are folded, and the step's own are in sight. */
import { codeFolding, foldEffect, foldKeymap, unfoldAll } from "@codemirror/language";
import { type Extension, type Line, type Range, StateEffect, StateField, type Text } from "@codemirror/state";
import {
  Decoration,
  type DecorationSet,
  EditorView,
  keymap,
  scrollPastEnd,
  WidgetType,
} from "@codemirror/view";
import { createElement } from "#book/client/create-element.ts";
import { linesInSight } from "../step-place.ts";
import { locateRule, type StepRule } from "./step-rules.ts";

/** Repeats rules above the line to edit, since their comment is too far from it. */
class RuleQuote extends WidgetType {
  readonly #text: string;

  constructor(rules: readonly StepRule[]) {
    super();
    const unwrap = ({ lines }: StepRule) =>
      lines
        .join("\n")
        .trim()
        .replace(/\n+(?! *- |\d\. |Safety) */g, " ");
    // A rule leaves out its subject, which needn't be the function that it is quoted in.
    const introduce = ({ owner }: StepRule, i: number) =>
      owner && owner !== rules[i - 1]?.owner ? `On \`${owner}\`. ` : "";
    this.#text = rules.map((rule, i) => introduce(rule, i) + unwrap(rule)).join("\n");
  }

  toDOM(): HTMLElement {
    const pieces = this.#text
      .split("`")
      .map((piece, i) => (i % 2 ? createElement("code", {}, piece) : piece));
    return createElement("div", { className: "rule-quote", role: "note" }, ...pieces);
  }
}

const ruleMark = Decoration.mark({ class: "step-rule" });
const setRuleMarks = StateEffect.define<DecorationSet>();
const ruleMarks = StateField.define<DecorationSet>({
  create: () => Decoration.none,
  update: (marks, { changes, effects }) =>
    effects.find((each) => each.is(setRuleMarks))?.value ?? marks.map(changes),
  provide: (field) => EditorView.decorations.from(field),
});

function createPlaceholder(_: EditorView, onclick: (event: Event) => void): HTMLElement {
  const textContent = "Show the rules of other steps";
  return createElement("button", { type: "button", className: "later-rules", textContent, onclick });
}

/** What the functions below need. Scrolling past the end lets any line be the top one. */
export const ruleFolding: Extension = [
  codeFolding({ placeholderDOM: createPlaceholder }),
  keymap.of(foldKeymap.filter(({ run }) => run === unfoldAll)),
  ruleMarks,
  scrollPastEnd(),
];

/** Folds exactly these rules, with one fold for those that follow each other. */
export function foldRules(view: EditorView, rules: readonly StepRule[]): void {
  const text = view.state.doc.toString();
  const folds: { from: number; to: number }[] = [];
  for (const range of rules.flatMap((rule) => locateRule(rule, text)).sort((a, b) => a.from - b.from)) {
    const last = folds.at(-1);
    if (last && /^[\s*]*$/.test(text.slice(last.to, range.from))) last.to = range.to;
    else folds.push(range);
  }
  unfoldAll(view);
  view.dispatch({ effects: [setRuleMarks.of(Decoration.none), ...folds.map((fold) => foldEffect.of(fold))] });
}

/** Returns a position on the last line that should be in sight: the one after a `todo`, or else the end of the cursor's function. */
function findLastWanted(doc: Text, { number, text }: Line): number {
  const last = Math.min(doc.lines, text.includes("todo(") ? number + 1 : Infinity);
  const closing = text.startsWith(" ") ? /^ {0,2}\};?$/ : /^\};?$/;
  let end = Math.min(last, number + 1);
  while (end < last && !closing.test(doc.line(end).text)) end++;
  return doc.line(end).from;
}

/** Scrolls to a whole line from which the nearest of these rules and the cursor are both in sight, or else quotes the rules. */
export async function showStepStart(view: EditorView, rules: readonly StepRule[]): Promise<void> {
  const { doc, selection } = view.state;
  const text = doc.toString();
  const line = doc.lineAt(selection.main.head);
  const places = rules.flatMap((rule) => locateRule(rule, text).map((range) => ({ rule, ...range })));
  const marks = places.map(({ from, to }) => ruleMark.range(from, to));
  /** Heights are estimates until their lines have been drawn. Resolves to whether the reader has left everything alone. */
  const measure = async (...quote: Range<Decoration>[]) => {
    const decorations = Decoration.set([...marks, ...quote], true);
    view.dispatch({
      effects: [setRuleMarks.of(decorations), EditorView.scrollIntoView(line.from, { y: "end" })],
    });
    await new Promise((resolve) => view.requestMeasure({ read: () => setTimeout(resolve) }));
    return view.state.doc === doc && view.state.selection.eq(selection);
  };
  if (!(await measure())) return;
  const { clientHeight } = view.scrollDOM;
  const isWritten = !line.text.includes("todo(");
  // A function that is written starts in the upper part of the view, so that most of that is code.
  const findHighestTop = () =>
    Math.max(
      view.lineBlockAt(findLastWanted(doc, line)).bottom - clientHeight,
      isWritten ? view.lineBlockAt(line.from).top - 0.4 * clientHeight : 0,
    );
  const isInReach = (position: number) => view.lineBlockAt(position).top >= findHighestTop();
  const commentStart = Math.max(0, text.lastIndexOf("/**", line.from));
  const above = places.filter(({ from }) => from < line.from);
  // The rules in the function's own comment are the ones that this edit is about.
  const own = above.filter(({ from }) => from >= commentStart);
  const wanted = own.length > 0 ? own : above;
  let start = [commentStart, wanted[0]?.from ?? commentStart]
    .filter((from) => from <= (wanted[0]?.from ?? from))
    .find(isInReach);
  if (rules.length > 0 && (start === undefined || wanted.length === 0)) {
    const widget = new RuleQuote(wanted.length > 0 ? wanted.map(({ rule }) => rule) : rules);
    if (!(await measure(Decoration.widget({ widget, block: true, side: -1 }).range(line.from)))) return;
    start = [commentStart].find(isInReach);
  }
  // Failing a start, this shows as much as fits of what comes before the line.
  const block = view.lineBlockAtHeight(Math.max(0, findHighestTop()));
  const fallback = findHighestTop() <= block.top ? block.top : block.bottom;
  // A function that is written needs no piece of a comment, but a line in its middle needs those that lead up to it.
  const lead = isWritten && line.text.startsWith("    ") ? linesInSight / 2 : 0;
  const latest = view.lineBlockAt(doc.line(Math.max(1, line.number - lead)).from).top;
  const top = isWritten && !lead ? latest : Math.min(fallback, latest);
  view.scrollDOM.scrollTop = start === undefined ? top : view.lineBlockAt(start).top;
}
