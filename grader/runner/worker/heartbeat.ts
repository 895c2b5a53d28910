import { SHARE_ENV, Worker } from "node:worker_threads";
import { getHeartbeatPath } from "./heartbeat-file.ts";
import { lastLocation } from "./last-location.ts";

const beatMs = 100;
let thread: Worker | undefined;

/**
 * Starts a thread that goes on when the work never comes back. It notes the fork's pulse in a folder, and ends the fork when the grader is
 * gone, so that none is left to spin.
 */
export function startHeartbeat(folder: string): void {
  const file = getHeartbeatPath(folder, process.pid);
  lastLocation[0] = -1;
  if (thread) {
    thread.postMessage(file);
    return;
  }
  thread = new Worker(new URL("./heartbeat-thread.cjs", import.meta.url), {
    workerData: { shared: lastLocation.buffer, parent: process.ppid, file, beatMs },
    // The heap's limit is for the work, not for a thread that needs nothing.
    resourceLimits: { maxOldGenerationSizeMb: 16 },
    execArgv: [],
    env: SHARE_ENV,
  });
  thread.unref();
  // This only runs when the main thread has nothing else to do, and has a processor.
  setInterval(() => {
    lastLocation[1] = (lastLocation[1] ?? 0) + 1;
  }, beatMs).unref();
}
