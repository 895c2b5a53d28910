import type { ScenariosModule } from "../../runner/worker/chapter-modules.ts";
import { workOf as boundWork } from "./submission.ts";

const suites = import.meta.glob("../../suites/[0-9][0-9]-*/[0-9]-*.test.ts");
const scenarios = import.meta.glob("../../suites/[0-9][0-9]-*/scenarios.ts");

export async function workOf(_slug: string): Promise<unknown> {
  return boundWork();
}

export async function runsOf(slug: string): Promise<ScenariosModule> {
  return (await scenarios[`../../suites/${slug}/scenarios.ts`]?.()) as ScenariosModule;
}

/** Loads the suite of a part: "05.2" is `2-ring.test.ts`. */
export async function loadSuite(slug: string, part: string): Promise<void> {
  const start = `../../suites/${slug}/${part.slice(3)}-`;
  const found = Object.keys(suites).find((path) => path.startsWith(start));
  if (!found) throw new Error(`There is no suite for ${part}`);
  await suites[found]?.();
}
