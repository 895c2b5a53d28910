/*
 * The worker's side of the sandbox boundary. The worker keeps the suites, the simulator and the results, while the
 * submission runs in other processes. Proxies stand in for its functions, classes and objects, so suites can't tell the
 * difference.
 *
 * Responses are untrusted. A node's effects are replayed through its real context, which validates them as usual.
 */

import { readFileSync } from "node:fs";
import { isLearnerPath } from "#engine/compiler/add-layers.ts";
import type { CompiledSubmission } from "#engine/compiler/submission.ts";
import { setBatchCall } from "#engine/testkit/context/batch-calls.ts";
import { getMovesCharged } from "#engine/testkit/context/cost-meter.ts";
import { registerProbes } from "#engine/testkit/context/probe-counters.ts";
import { getSettings } from "#engine/testkit/context/settings.ts";
import { insertCostProbes } from "../metering/step-counters.ts";
import { canShareProcess } from "../process-sharing.ts";
import { resetSharing } from "../sharing.ts";
import type { LoadedSubmission, SubmissionExports } from "../submission-exports.ts";
import { applyResponse, callBatch, callRemote } from "./sandbox-calls.ts";
import { RemoteNode } from "./sandbox-node.ts";
import { type SandboxCommand, SandboxPool } from "./sandbox-pool.ts";
import { sanitize } from "./sandbox-protocol.ts";

let currentPool: SandboxPool | undefined;
let currentLoadRequest = "";

/** Kills the sandboxes of the current submission. Otherwise, they last until another is loaded or the process ends. */
export function closeSandboxes(): void {
  currentPool?.close();
  currentPool = undefined;
}

/** Loads a submission into sandboxes, and returns proxies for its exports. */
export function createSandboxProxy(
  submission: CompiledSubmission,
  protocol: string,
  command: SandboxCommand,
): LoadedSubmission {
  registerProbes(submission);
  const loadRequest = JSON.stringify({
    type: "load",
    submission,
    protocol: readFileSync(protocol, "utf8"),
    // Send no other settings. With the seed, a submission could predict which faults will be injected.
    unloadableFiles: getSettings().unloadableFiles ?? {},
  });
  // Never reuse processes for another submission, or the first could leave information behind for the second.
  if (loadRequest !== currentLoadRequest) closeSandboxes();
  currentPool ??= new SandboxPool(command, loadRequest);
  resetSharing(canShareProcess(submission) ? "instance" : "nothing");
  currentLoadRequest = loadRequest;
  const { value, output, omittedLines } = currentPool.loadSubmission(
    submission.files.map(({ file }) => file),
  );
  const exports: SubmissionExports = {};
  for (const name of Object.keys(submission.exports)) exports[name] = createExportProxy(name, currentPool);
  return {
    loadErrors: new Set(Array.isArray(value) ? value.map(sanitize) : []),
    hasPath: (path) => isLearnerPath(submission, path),
    instantiate: () => {
      // Without a sandbox, each instance repeats whatever the modules log while loading. Do the same here.
      applyResponse({ ...(output && { output }), ...(omittedLines !== undefined && { omittedLines }) });
      return exports;
    },
    // Metering can't be added to a hardened process, and would slow down the other tests, so it gets its own.
    withMeteredInstance: async (use) => {
      const request = {
        ...JSON.parse(loadRequest),
        submission: insertCostProbes(submission),
        isCostTest: true,
        chargesMoves: getMovesCharged(),
      };
      const pool = new SandboxPool(command, JSON.stringify(request));
      try {
        pool.loadSubmission([]);
        use(Object.fromEntries(Object.keys(exports).map((name) => [name, createExportProxy(name, pool)])));
      } finally {
        pool.close();
      }
    },
  };
}

/**
 * Creates a proxy for one export of the submission. Calling it invokes the function in the sandbox; constructing it
 * starts a node there.
 */
function createExportProxy(name: string, pool: SandboxPool): unknown {
  function proxy(...args: unknown[]): unknown {
    return new.target ? new RemoteNode(pool, name, args) : callRemote(pool.acquireForCall(name), name, args);
  }
  Object.defineProperty(proxy, "name", { value: name });
  proxy.prototype = Object.create(RemoteNode.prototype, { constructor: { value: proxy } });
  setBatchCall(proxy, (inputs) => callBatch(pool.acquireForCall(name), name, inputs));
  return proxy;
}
