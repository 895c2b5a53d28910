/*
 * Runs where there are no suites: loads the work, and runs the examples that its chapter prints.
 */

import { format } from "node:util";
import { test } from "vitest";
import { describeOutputMismatch } from "../course/doc-example.ts";
import { loadScript } from "../runner/worker/chapter-modules.ts";
import { getLoadErrors } from "../runner/worker/module-loader.ts";
import { getSettings } from "../runner/worker/settings.ts";
import { AssertionFailure } from "./index.ts";

const { tried } = getSettings();

test("load", async () => {
  const [fault] = getLoadErrors(tried?.slug ?? "");
  if (fault !== undefined) throw new AssertionFailure(fault);
});

for (const { place, file, prints } of tried?.examples ?? []) {
  test(place, async () => {
    const wrong = describeOutputMismatch({ expectedOutput: prints }, await printedBy(file));
    if (wrong !== undefined) throw new AssertionFailure(wrong);
  });
}

/** The lines that a module prints as it is loaded. The work has a console of its own. */
async function printedBy(file: string): Promise<string[]> {
  const printed: string[] = [];
  const before = console.log;
  console.log = (...values) => {
    printed.push(...format(...values).split("\n"));
  };
  try {
    await loadScript(file);
  } finally {
    console.log = before;
  }
  return printed;
}
