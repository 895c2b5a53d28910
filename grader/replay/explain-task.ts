/*
 * Runs like a suite when a verdict is there: makes each failing run again, as short as it can be made, and leaves its story and what a
 * picture shows of it.
 */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "vitest";
import { getSettings } from "../runner/worker/settings.ts";
import { minimizeFailure } from "./minimize.ts";

const { retell } = getSettings();

for (const [i, line] of (retell?.runs ?? []).entries()) {
  test(String(i), async () => {
    if (!retell) return;
    const path = join(retell.folder, `${i}.json`);
    for await (const retold of minimizeFailure(line, retell.slug))
      writeFileSync(path, JSON.stringify(retold));
  });
}
