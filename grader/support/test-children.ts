import type { ChildProcess } from "node:child_process";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { onTestFinished } from "vitest";

/** Returns a list that receives each child process that starts during the rest of the current test. */
export function recordChildProcesses(): readonly ChildProcess[] {
  const children: ChildProcess[] = [];
  const onSpawn = (message: unknown) => children.push((message as { process: ChildProcess }).process);
  subscribe("child_process", onSpawn);
  onTestFinished(() => void unsubscribe("child_process", onSpawn));
  return children;
}
