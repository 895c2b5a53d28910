import type { MarkdownIt, Token } from "markdown-it";
import { findPredictions, getChoiceLetter, type PredictBox } from "../text/predictions.ts";
import { RawHtml } from "./html.ts";
import { createBlock, createText, readPlainText } from "./tokens.ts";

/**
 * Adds a markdown-it rule that renders each Predict box with its choices, or with a text field if it has none. The
 * folded answer goes into a template, which client/predict.ts reveals.
 */
export function renderPredictBoxes(md: MarkdownIt): void {
  md.core.ruler.push("predict", (state) => {
    const boxes = findPredictions(state.tokens);
    // Going backward keeps the positions of the remaining boxes valid.
    for (const box of boxes.toReversed()) {
      const render = (tokens: readonly Token[]) => md.renderer.render([...tokens], md.options, state.env);
      const question = state.tokens.slice(box.open + 1, box.questionEnd);
      removeLabel(question[1]);
      if (box.letter) removeLabel(box.answer[1]);
      for (const { children } of box.choices) {
        const [text] = children ?? [];
        if (text) text.content = text.content.replace(/^\(\w\)\s+/, "");
      }
      const choices = box.choices.flatMap((choice, i) => [
        createText(getChoiceLetter(i).toUpperCase()),
        choice,
      ]);
      const searchable = [createText("Predict"), ...question, ...choices];
      const prediction = { question: readPlainText(question[1]), answer: box.answer };
      const block = createBlock(renderBox(render(question), box, render), { searchable, prediction });
      state.tokens.splice(box.open, box.close + 1 - box.open, block);
    }
  });
}

/** Removes the bold label with which a paragraph starts, and the space after it. */
function removeLabel(inline: Token | undefined): void {
  const children = inline?.children ?? [];
  children.splice(0, children.findIndex(({ type }) => type === "strong_close") + 1);
  while (children[0]?.type === "softbreak" || (children[0]?.type === "text" && !children[0].content))
    children.shift();
  if (children[0]?.type === "text") children[0].content = children[0].content.trimStart();
}

function renderBox(
  question: string,
  { choices, answer, letter }: PredictBox,
  render: (tokens: readonly Token[]) => string,
) {
  const buttons = choices.map((choice, i) => {
    const text = render([choice]);
    return (
      <li>
        <button type="button">
          <i>{getChoiceLetter(i).toUpperCase()}</i>
          <span dangerouslySetInnerHTML={{ __html: text }} />
        </button>
      </li>
    );
  });
  const input =
    choices.length > 0 ? (
      <ol class="answer-choices">{buttons}</ol>
    ) : (
      <form>
        <textarea
          rows={2}
          required
          aria-label="Your prediction"
          placeholder="Your prediction, in a few words"
        />
        <button type="submit" class="button">
          Check my prediction
        </button>
      </form>
    );
  const explanation = render(answer);
  const right = choices.findIndex((_, i) => getChoiceLetter(i) === letter);
  return (
    <div class="predict" role="group" aria-label="Predict" data-right={right}>
      <p class="eyebrow">Predict</p>
      <RawHtml html={question} />
      {input}
      <div class="explanation" tabindex={-1} />
      <template dangerouslySetInnerHTML={{ __html: explanation }} />
    </div>
  );
}
