import type { AnyNode } from "#lib/sim";
import type { CoordinatorConfig } from "#protocol/10-two-phase-commit";
import type { CompiledSubmission } from "../../../compiler/compile-folder.ts";
import {
  instantiateSubmission,
  loadSubmission,
  setLoadingListener,
} from "../../../runner/worker/module-loader.ts";
import type { Doing } from "../../node-runtime.ts";

/** Gives, for each life, what makes a coordinator in files that were loaded for that life. */
export type NewCoordinator = (config: CoordinatorConfig) => Promise<() => AnyNode>;

/** Binds a piece of work as `npm run grade` does it with the same files, so that `realmOf` gives what it exports. */
export async function bindWork(work: CompiledSubmission, doing: Doing = () => {}): Promise<void> {
  const libraries: { [name: string]: unknown } = {};
  for (const name of work.libraries) libraries[name] = await import(name);
  setLoadingListener((file) => doing(file === undefined ? undefined : `Loading ${file}`));
  await loadSubmission(work, libraries);
}

/** The coordinator class of a piece of work. */
export async function coordinatorOf(work: CompiledSubmission, doing?: Doing): Promise<NewCoordinator> {
  await bindWork(work, doing);
  return async (config) => {
    const { Coordinator } = (await instantiateSubmission(work.slug)) as {
      Coordinator: new (config: CoordinatorConfig) => AnyNode;
    };
    return () => new Coordinator(config);
  };
}
