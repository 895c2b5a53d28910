/*
 * Runs before each test file. Files share a process, and which ones do depends on timing, so this resets the module
 * state that a worker would reset between suites. Otherwise, a replay in one file changes the seeds of the next.
 */

import { mkdtempSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { configureGlobal } from "fast-check";
import { afterAll, expect, inject, vi } from "vitest";
import { installTraps } from "#lib/sim";
import { removeTestFolders } from "#support/test-folder.ts";
import { prepareTestFolders } from "./engine/build/state-folders.ts";
import { isCall, listNodes, parse } from "./engine/compiler/ast.ts";
import { resetOutput } from "./engine/runner/worker/console.ts";
import { stopGuardingBuiltIns } from "./engine/runner/worker/guard-built-ins.ts";
import { resetSharing } from "./engine/runner/worker/sharing.ts";
import { beginTest } from "./engine/runner/worker/test-outcome.ts";
import { resetProbes } from "./engine/testkit/context/probe-counters.ts";
import { defaultRuns, defaultSeed, setSettings } from "./engine/testkit/context/settings.ts";

// Each file has its own state folder, which the commands that it starts inherit.
process.env.WORKBOOK_TEST_FOLDERS = prepareTestFolders(mkdtempSync(join(inject("sharedFolder"), "state-")));

// This wraps the console and the timers once per process. If a simulation did that while a test had mocked them,
// restoring the mock would remove the wrappers for every later file.
installTraps();

// A property test would otherwise draw a new seed each time, and fail only now and then.
configureGlobal({ seed: inject("baseSeed") });
setSettings({ seed: defaultSeed, runs: defaultRuns });
resetProbes();
resetOutput();
resetSharing("process");
stopGuardingBuiltIns();
beginTest();
afterAll(removeTestFolders);

const source = readFileSync(expect.getState().testPath as string, "utf8");
const hasMocks = listNodes(parse(source)).some(
  (node) => isCall(node) && source.slice(node.callee.start, node.callee.end) === "vi.mock",
);
// A mock would miss a module that an earlier file has loaded, and stay in the modules that later files get.
if (hasMocks) {
  vi.resetModules();
  afterAll(() => void vi.resetModules());
}
