import type { CompiledSubmission, SubmissionSource } from "../../compiler/compile-files.ts";
import { computeResult, instantiate, NotImplementedError } from "./compute.ts";
import { type FigureRequest, type FigureResult, toRecordingKey } from "./worker-protocol.ts";

/** A question with a number, where the book lies, whether the reader's files are there too, and what the reader has written in the page. */
export type Asked = FigureRequest & {
  readonly id: number;
  readonly book: string;
  readonly isHome: boolean;
  readonly written?: SubmissionSource | undefined;
};
/** First `running`, because loading may take long and is no fault of the reader's code; then the answer, or what went wrong. */
export type Said = { readonly id: number } & (
  | { readonly running: true }
  | { readonly answer: FigureResult }
  | { readonly error: string }
);

const scope = globalThis as unknown as {
  onmessage: (event: { data: Asked }) => void;
  postMessage(said: Said): void;
};

scope.onmessage = async ({ data }) => {
  const { id } = data;
  try {
    scope.postMessage({ id, answer: await answer(data) });
  } catch (error) {
    scope.postMessage({ id, error: (error as Error).message });
  }
};

const works = new Map<string, Promise<object | undefined>>();

/** The reader's own work answers if it can, then the solution. A book without either has recordings. */
async function answer(asked: Asked): Promise<FigureResult> {
  const { id, figure, wrong } = asked;
  let why = "";
  for (const whose of wrong === undefined ? ["exercises", "solutions"] : [`wrong/${wrong}`]) {
    const work = await workOf(asked, whose);
    if (!work) continue;
    scope.postMessage({ id, running: true });
    try {
      const by = whose === "exercises" ? "yours" : "solution";
      return { value: await computeResult(work, asked), by, why };
    } catch (error) {
      if (!(error instanceof NotImplementedError) || whose !== "exercises") throw error;
      why = error.message;
    }
  }
  const recordings = await (await fetch(new URL(`figures/${figure}.json`, asked.book))).json();
  const value = recordings[toRecordingKey(asked)];
  if (value === undefined)
    throw new Error("This was not recorded. Start the workbook on your machine to try it.");
  return { value, by: "recording", why };
}

/** What was written in the page comes first. Only `npm start` has files besides. */
function workOf({ slug, book, isHome, written }: Asked, whose: string): Promise<object | undefined> {
  const key = `${slug} ${whose}`;
  const work = works.get(key) ?? load(slug, whose, isHome ? book : undefined, written);
  works.set(key, work);
  return work;
}

async function load(
  slug: string,
  whose: string,
  home: string | undefined,
  written?: SubmissionSource,
): Promise<object | undefined> {
  if (written && whose === "exercises") {
    const { compileFiles } = await import("../../compiler/compile-files.ts");
    return await instantiate(compileFiles(written));
  }
  if (home === undefined) return undefined;
  const work = (await (
    await fetch(new URL(`compiled/${slug}/${whose}.json`, home))
  ).json()) as CompiledSubmission | null;
  return work ? await instantiate(work) : undefined;
}
