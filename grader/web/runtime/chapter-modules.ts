/* The browser's replacement for runner/worker/chapter-modules.ts. Vite bundles the suites as lazy imports. */
import type { ScenariosModule } from "../../runner/worker/chapter-modules.ts";
import { getSubmission } from "./submission.ts";

const suites = import.meta.glob("../../suites/[0-9][0-9]-*/[0-9]-*.test.ts");
const scenarios = import.meta.glob("../../suites/[0-9][0-9]-*/scenarios.ts");

/** Returns the exports of the submission that this worker has loaded. */
export async function importSubmission(_slug: string): Promise<unknown> {
  return getSubmission();
}

/** Imports a chapter's scenarios.ts. */
export async function importScenarios(slug: string): Promise<ScenariosModule> {
  return (await scenarios[`../../suites/${slug}/scenarios.ts`]?.()) as ScenariosModule;
}

/** Imports the test file of a part, which registers its tests. For part "05.2", that is `2-ring.test.ts`. */
export async function loadSuite(slug: string, part: string): Promise<void> {
  const prefix = `../../suites/${slug}/${part.slice(3)}-`;
  const found = Object.keys(suites).find((path) => path.startsWith(prefix));
  if (!found) throw new Error(`No test file found for part ${part} of ${slug}`);
  await suites[found]?.();
}
