import { compile } from "../../compiler/compile-folder.ts";
import { layersOf } from "../server/local-api.ts";
import { answerWith, instantiate } from "./compute.ts";
import type { Figure } from "./frame.tsx";
import { type Ask, keyOf } from "./worker-protocol.ts";

const chapters = import.meta.glob("./chapters/*.tsx") as {
  readonly [path: string]: () => Promise<{ readonly figures: { readonly [name: string]: Figure } }>;
};

/** What the solutions answer to all that a reader can ask with one click, by the figures' names in the text. */
export async function recordings(root: string): Promise<{ readonly [figure: string]: object }> {
  const found: { [figure: string]: { [question: string]: unknown } } = {};
  for (const [path, load] of Object.entries(chapters)) {
    const slug = path.slice("./chapters/".length, -".tsx".length);
    const works = new Map<string, Promise<object>>();
    for (const [name, { questions, next }] of Object.entries((await load()).figures)) {
      const figure = `${slug.slice(0, 2)}/${name}`;
      const answers: { [question: string]: unknown } = {};
      found[figure] = answers;
      const answer = async (ask: Ask) => {
        const whose = ask.wrong ? `wrong/${ask.wrong}` : "solutions";
        const work = works.get(whose) ?? instantiate(compile(slug, layersOf(root, slug, whose) ?? []));
        works.set(whose, work);
        answers[keyOf(ask)] ??= await answerWith(await work, { ...ask, slug, figure });
        return answers[keyOf(ask)];
      };
      for (const question of questions) {
        const value = await answer(question);
        for (const other of next?.(question, value) ?? []) await answer(other);
      }
    }
  }
  return found;
}
