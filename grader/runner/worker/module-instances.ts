import { instantiateSubmission } from "./module-loader.ts";

/**
 * Loads `count` instances of the submission, each with its own module variables. Giving every node its own instance
 * exposes submissions whose nodes share state through a module variable.
 */
export async function loadModuleInstances(slug: string, count: number): Promise<unknown[]> {
  const instances: unknown[] = [];
  for (let i = 0; i < count; i++) instances.push(await instantiateSubmission(slug));
  return instances;
}
