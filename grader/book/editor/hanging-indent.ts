import { type Extension, RangeSetBuilder } from "@codemirror/state";
import { Decoration, EditorView } from "@codemirror/view";

/** Indents the continuation of a wrapped line: under the text of a comment, or one level deeper than code. */
export const hangingIndent: Extension = EditorView.decorations.compute(["doc"], ({ doc }) => {
  const builder = new RangeSetBuilder<Decoration>();
  for (let number = 1; number <= doc.lines; number++) {
    const { from, text } = doc.line(number);
    const [prefix = "", comment] = /^ *((?:\/\/|\/?\*+) +(?:- )?)?/.exec(text) ?? [];
    const style = `--indent: ${prefix.length + (comment ? 0 : 2)}ch`;
    builder.add(from, from, Decoration.line({ attributes: { style } }));
  }
  return builder.finish();
});
