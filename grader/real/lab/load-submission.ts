import type { AnyNode } from "#lib/sim";
import type { CoordinatorConfig } from "#protocol/10-two-phase-commit";
import type { CompiledSubmission } from "../../compiler/compile-folder.ts";
import {
  instantiateSubmission,
  loadSubmission,
  setLoadingListener,
} from "../../runner/worker/module-loader.ts";
import type { ActivityListener } from "../node-runtime.ts";

/** Gives, for each life, what makes a coordinator in files that were loaded for that life. */
export type CoordinatorLoader = (config: CoordinatorConfig) => Promise<() => AnyNode>;

/** Binds a piece of work as `npm run grade` does it with the same files, so that `realmOf` gives what it exports. */
export async function loadForLab(
  submission: CompiledSubmission,
  onActivity: ActivityListener = () => {},
): Promise<void> {
  const libraries: { [name: string]: unknown } = {};
  for (const name of submission.libraries) libraries[name] = await import(name);
  setLoadingListener((file) => onActivity(file === undefined ? undefined : `Loading ${file}`));
  await loadSubmission(submission, libraries);
}

/** The coordinator class of a piece of work. */
export async function createCoordinatorLoader(
  submission: CompiledSubmission,
  onActivity?: ActivityListener,
): Promise<CoordinatorLoader> {
  await loadForLab(submission, onActivity);
  return async (config) => {
    const { Coordinator } = (await instantiateSubmission(submission.slug)) as {
      Coordinator: new (config: CoordinatorConfig) => AnyNode;
    };
    return () => new Coordinator(config);
  };
}
