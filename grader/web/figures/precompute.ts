import { compile } from "../../compiler/compile-folder.ts";
import { findOverlay } from "../server/local-api.ts";
import { computeResult, instantiate } from "./compute.ts";
import type { Figure } from "./frame.tsx";
import { type FigureQuery, toRecordingKey } from "./worker-protocol.ts";

const chapters = import.meta.glob("./chapters/*.tsx") as {
  readonly [path: string]: () => Promise<{ readonly figures: { readonly [name: string]: Figure } }>;
};

/** What the solutions answer to all that a reader can ask with one click, by the figures' names in the text. */
export async function recordings(root: string): Promise<{ readonly [figure: string]: object }> {
  const found: { [figure: string]: { [request: string]: unknown } } = {};
  for (const [path, load] of Object.entries(chapters)) {
    const slug = path.slice("./chapters/".length, -".tsx".length);
    const works = new Map<string, Promise<object>>();
    for (const [name, { queries, next }] of Object.entries((await load()).figures)) {
      const figure = `${slug.slice(0, 2)}/${name}`;
      const answers: { [request: string]: unknown } = {};
      found[figure] = answers;
      const answer = async (ask: FigureQuery) => {
        const whose = ask.wrong ? `wrong/${ask.wrong}` : "solutions";
        const work = works.get(whose) ?? instantiate(compile(slug, findOverlay(root, slug, whose) ?? []));
        works.set(whose, work);
        answers[toRecordingKey(ask)] ??= await computeResult(await work, { ...ask, slug, figure });
        return answers[toRecordingKey(ask)];
      };
      for (const request of queries) {
        const value = await answer(request);
        for (const other of next?.(request, value) ?? []) await answer(other);
      }
    }
  }
  return found;
}
