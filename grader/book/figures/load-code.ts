import { listLackingLayers, replaceLayers } from "#engine/compiler/add-layers.ts";
import type { CompiledSubmission, SubmissionSource } from "#engine/compiler/submission.ts";
import { loadSubmission } from "#engine/runner/worker/module-loader.ts";
import { toCompiledPath } from "./worker-protocol.ts";

const libraries = import.meta.glob(["../../../lib/*/index.ts", "../../../exercises/*/protocol.ts"]);

/** Loads a compiled submission with the libraries that it imports, and returns its exports. */
export async function instantiate(submission: CompiledSubmission, load = loadSubmission): Promise<object> {
  const modules = submission.libraries.map(async (id) => {
    const [, kind, name] = /^#(lib|protocol)\/(.*)$/.exec(id) ?? [];
    const path = kind === "lib" ? `lib/${name}/index.ts` : `exercises/${name}/protocol.ts`;
    return [id, await libraries[`../../../${path}`]?.()] as const;
  });
  return await load(submission, Object.fromEntries(await Promise.all(modules)));
}

/** Loads the editor's code, or else a target from the server. Returns undefined if there is no such code. */
export async function loadCode(
  slug: string,
  target: string,
  serverUrl: string | undefined,
  editorSource?: SubmissionSource,
): Promise<object | undefined> {
  if (editorSource && target === "exercises") {
    const { compileFiles } = await import("#engine/compiler/compile-files.ts");
    const compiled = compileFiles(editorSource);
    const lacking = listLackingLayers(compiled);
    return await instantiate(
      lacking.length === 0 ? compiled : compileFiles(replaceLayers(editorSource, lacking)),
    );
  }
  if (serverUrl === undefined) return undefined;
  const response = await fetch(new URL(toCompiledPath(slug, target), serverUrl));
  if (!response.ok) throw new Error(`The code couldn't be downloaded (status ${response.status}).`);
  const submission: CompiledSubmission | null = await response.json();
  return submission ? await instantiate(submission) : undefined;
}
