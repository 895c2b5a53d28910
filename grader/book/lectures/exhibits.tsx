import { renderToString } from "preact-render-to-string";
import { readChapterText } from "#engine/course/chapter-text.ts";
import { listLiveFigures } from "#engine/course/live-figures.ts";
import { listPuzzles } from "#puzzles/puzzle-files.ts";
import { renderStill } from "../stills/still-file.tsx";

/** Returns the HTML of the figures and puzzles that a chapter's slides can embed, by names such as "figure:10/crash". */
export function listExhibits(root: string, slug: string): Map<string, () => string> {
  const text = readChapterText(root, slug);
  const puzzles = listPuzzles(root, slug);
  const exhibits = new Map<string, () => string>();
  for (const figure of listLiveFigures(text)) {
    const kind = puzzles.includes(figure.slice("NN/".length)) ? "puzzle" : "figure";
    const render = () =>
      renderToString(<figure data-live={figure}>{renderStill(root, slug, figure)}</figure>);
    exhibits.set(`${kind}:${figure}`, render);
  }
  return exhibits;
}
