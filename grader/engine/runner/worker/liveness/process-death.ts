/*
 * Tells a process that the machine killed from one that its own code brought down. A submission can't fake the former:
 * it is process 1 of its namespace, which can't kill itself, and the seccomp filter denies it the exit statuses with
 * which bubblewrap reports a signal.
 */

import type { ChildProcess } from "node:child_process";
import { readFileSync } from "node:fs";
import { constants } from "node:os";

/** The number of times that work is tried if the machine keeps killing it. */
export const maxKilledAttempts = 3;

/** The signals of the OOM killer and of administrators. A crash raises others, such as SIGABRT. */
const outsideSignals = ["SIGKILL", "SIGTERM", "SIGINT", "SIGHUP"] as const;

/** Returns whether a process, or the one that bubblewrap ran in it, was killed from outside. It may still be running. */
export function isKilledFromOutside(child: ChildProcess): boolean {
  const { exitCode, signalCode } = child;
  const [status, signal] =
    exitCode === null && signalCode === null
      ? readPendingStatus(child.pid ?? 0)
      : [exitCode, signalCode && constants.signals[signalCode]];
  return outsideSignals.some(
    (name) => signal === constants.signals[name] || status === 128 + constants.signals[name],
  );
}

/**
 * Reads the exit status and the signal of a child that Node hasn't reaped, since a worker that waits for a sandbox
 * blocks its event loop. They are in field 52 of the child's status, which is set before its pipes close; see proc(5).
 */
function readPendingStatus(pid: number): [status: number, signal: number] {
  try {
    const code = Number(readFileSync(`/proc/${pid}/stat`, "latin1").split(") ").at(-1)?.split(" ")[49]);
    return [code >> 8, code & 0x7f];
  } catch {
    return [0, 0];
  }
}

/** Ends a worker that has lost a sandbox, in the way in which it would have died of the same cause itself. */
export function endWorker(cause: "machine" | "crash"): never {
  // Unlike the signals of a real crash, SIGUSR2 doesn't dump core.
  process.kill(process.pid, cause === "machine" ? "SIGKILL" : "SIGUSR2");
  throw new Error("The sandbox died.");
}
