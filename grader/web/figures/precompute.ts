import { compile } from "../../compiler/compile-folder.ts";
import { findOverlay } from "../server/local-api.ts";
import { computeResult, instantiate } from "./compute.ts";
import type { Figure } from "./frame.tsx";
import { type FigureQuery, toRecordingKey } from "./worker-protocol.ts";

const chapters = import.meta.glob("./chapters/*.tsx") as {
  readonly [path: string]: () => Promise<{ readonly figures: { readonly [name: string]: Figure } }>;
};

/** Runs every figure's queries and their follow-ups against the solutions. Returns the results keyed by figure name. */
export async function precomputeFigures(root: string): Promise<{ readonly [figure: string]: object }> {
  const byFigure: { [figure: string]: { [request: string]: unknown } } = {};
  for (const [path, load] of Object.entries(chapters)) {
    const slug = path.slice("./chapters/".length, -".tsx".length);
    const submissions = new Map<string, Promise<object>>();
    for (const [name, { queries, listFollowUps }] of Object.entries((await load()).figures)) {
      const figure = `${slug.slice(0, 2)}/${name}`;
      const results: { [request: string]: unknown } = {};
      byFigure[figure] = results;
      const compute = async (query: FigureQuery) => {
        const target = query.wrong ? `wrong/${query.wrong}` : "solutions";
        const submission =
          submissions.get(target) ?? instantiate(compile(slug, findOverlay(root, slug, target) ?? []));
        submissions.set(target, submission);
        results[toRecordingKey(query)] ??= await computeResult(await submission, { ...query, slug, figure });
        return results[toRecordingKey(query)];
      };
      for (const request of queries) {
        const value = await compute(request);
        for (const other of listFollowUps?.(request, value) ?? []) await compute(other);
      }
    }
  }
  return byFigure;
}
