import { clearReachedTodos, getReachedTodos, resetStepBudget } from "#lib/exercise";
import type { CompiledSubmission } from "../../compiler/compile-files.ts";
import { loadSubmission } from "../../runner/worker/module-loader.ts";
import { record, type ScenarioTable } from "./record-run.ts";
import type { FigureRequest, RunParams } from "./worker-protocol.ts";

/** What a chapter computes for its figures beside runs: functions of the work and of what the reader chose. */
export type FigureComputations = { readonly [name: string]: (work: never, input: never) => unknown };

type Modules<Module> = { readonly [path: string]: () => Promise<Module> };
const libraries = import.meta.glob(["../../../lib/*/index.ts", "../../../exercises/*/protocol.ts"]);
const chapters = import.meta.glob("../../suites/[0-9][0-9]-*/scenarios.ts") as Modules<{
  scenarios: ScenarioTable;
}>;
const computed = import.meta.glob("./chapters/*-compute.ts") as Modules<{ computations: FigureComputations }>;

/** Brings a piece of work to life, as the grader does. */
export async function instantiate(work: CompiledSubmission): Promise<object> {
  const needed = work.libraries.map(async (id) => {
    const [, kind, name] = /^#(lib|protocol)\/(.*)$/.exec(id) ?? [];
    const path = kind === "lib" ? `lib/${name}/index.ts` : `exercises/${name}/protocol.ts`;
    return [id, await libraries[`../../../${path}`]?.()] as const;
  });
  return await loadSubmission(work, Object.fromEntries(await Promise.all(needed)));
}

/** Answers with this piece of work. Rejects with `Unwritten` if the work lacks a part that the answer needs. */
export async function computeResult(work: object, { slug, name, input }: FigureRequest): Promise<unknown> {
  const compute =
    name === "run"
      ? await runsOf(slug)
      : (await computed[`./chapters/${slug}-compute.ts`]?.())?.computations[name];
  if (!compute) throw new Error(`${slug}-compute.ts has no ${name}`);
  clearReachedTodos();
  resetStepBudget();
  try {
    return compute(work as never, input as never);
  } finally {
    const [part] = getReachedTodos();
    // biome-ignore lint/correctness/noUnsafeFinally: whatever came of it, it came of a missing part.
    if (part !== undefined) throw new NotImplementedError(part);
  }
}

async function runsOf(slug: string) {
  const { scenarios = {} } = (await chapters[`../../suites/${slug}/scenarios.ts`]?.()) ?? {};
  return (work: object, input: RunParams) => record(scenarios, work, input);
}

/** A body that the answer needs is still to be written. */
export class NotImplementedError extends Error {
  override readonly name = "Unwritten";
  constructor(part: string) {
    super(`your ${part} is not written yet`);
  }
}
