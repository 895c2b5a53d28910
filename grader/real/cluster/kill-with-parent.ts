import { type ChildProcess, spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { isAlive } from "../../runner/is-alive.ts";

/**
 * Ends a process as soon as this one is gone, even if this one gets SIGKILL. The process can't always see to that itself: it may stand
 * still, or run another program. So a shell waits for the end of a pipe whose other end is here.
 */
export function killWithParent(child: ChildProcess): void {
  // Windows has no such shell, and can't make a process stand still either.
  if (process.platform === "win32" || child.pid === undefined) return;
  const shell = spawn("sh", ["-c", 'read -r line; kill -9 "$0"', String(child.pid)], {
    // A closed terminal must not end the shell first.
    detached: true,
    stdio: ["pipe", "ignore", "ignore"],
  });
  shell.on("error", () => {});
  shell.unref();
  child.once("exit", () => shell.kill("SIGKILL"));
}

const pollMs = 500;

/**
 * Ends this process when the program that started it is gone. npm puts a shell between the two. If npm gets SIGTERM, it passes the signal
 * on only to this shell. If npm gets SIGKILL, the shell lives on with another parent.
 */
export function exitWithParent(): void {
  const parent = process.ppid;
  const launcher = findShellParent(parent);
  setInterval(() => {
    // On Windows, a process keeps the number of a parent that has ended.
    const isOrphaned = process.ppid !== parent || !isAlive(parent) || findShellParent(parent) !== launcher;
    if (isOrphaned) process.kill(process.pid, "SIGTERM");
  }, pollMs).unref();
}

/** The parent of an `sh -c`, and undefined for any other process. Only Linux tells it, but on macOS the shell doesn't stay between. */
function findShellParent(pid: number): string | undefined {
  try {
    const [, flag] = readFileSync(`/proc/${pid}/cmdline`, "utf8").split("\0");
    if (flag !== "-c") return undefined;
    return /^PPid:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1];
  } catch {
    return undefined;
  }
}
