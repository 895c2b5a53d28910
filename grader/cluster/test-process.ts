/* Support for the tests that run the command itself. */

import { type ChildProcessWithoutNullStreams, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { setTimeout as pause } from "node:timers/promises";
import { expect, onTestFinished, vi } from "vitest";
import { projectRoot } from "#engine/course/paths.ts";

/** Matches the status of a cluster whose clients are getting responses. */
export const clientsAreServed = /clients, [1-9][\d,]* responses? in/;

/** Runs `npm run cluster` on the reference solutions, with three nodes, and collects its output. It never opens the user's data. */
export class ClusterProcess {
  readonly child: ChildProcessWithoutNullStreams;
  output = "";
  /** Whether all of the output has been read, which happens some time after the process exits. */
  #isClosed = false;

  constructor(chapter: string, ...options: string[]) {
    const args = ["grader/cli.mjs", "cluster", chapter, "--nodes", "3", "--against", "solutions", ...options];
    if (!options.some((option) => option.startsWith("--data="))) args.push("--temporary");
    this.child = spawn(process.execPath, args, { cwd: projectRoot, env: { ...process.env, NO_COLOR: "1" } });
    onTestFinished(() => void this.child.kill("SIGKILL"));
    this.child.once("close", () => {
      this.#isClosed = true;
    });
    // Typing into a console that has just died fails, and its output says more than that error.
    this.child.stdin.on("error", () => {});
    for (const stream of [this.child.stdout, this.child.stderr]) {
      stream.on("data", (text) => {
        this.output += text;
      });
    }
  }

  type(...lines: string[]): void {
    this.child.stdin.write(lines.map((line) => `${line}\n`).join(""));
  }

  async waitForOutput(pattern: RegExp): Promise<void> {
    while (!pattern.test(this.output)) {
      if (this.#isClosed)
        throw new Error(`The cluster command exited early with this output: ${this.output}`);
      await pause(50);
    }
  }

  /** Types `status` until the output since this call matches. */
  async waitForStatus(pattern: RegExp): Promise<void> {
    const start = this.output.length;
    const checkStatus = () => {
      this.type("status");
      expect(this.output.slice(start)).toMatch(pattern);
    };
    await vi.waitFor(checkStatus, { timeout: 120_000, interval: 200 });
  }

  /** Kills the console, the nodes and the SQL engine with SIGKILL. */
  async killEverything(): Promise<void> {
    const children = listChildren(this.child);
    this.child.kill("SIGKILL");
    killProcesses(children);
    await this.exitCode();
  }

  async exitCode(): Promise<number | null> {
    if (!this.#isClosed) await once(this.child, "close");
    return this.child.exitCode;
  }
}

/** Sends SIGKILL to each process that still exists. */
export function killProcesses(pids: readonly number[]): void {
  for (const pid of pids) {
    try {
      process.kill(pid, "SIGKILL");
    } catch {
      // The process has already exited, along with one that was killed before it.
    }
  }
}

/** Returns the process IDs of a process's children. */
export function listChildren({ pid }: ChildProcessWithoutNullStreams): number[] {
  const table = execFileSync("ps", ["-eo", "pid=,ppid="], { encoding: "utf8" }).trim().split("\n");
  return table
    .map((line) => line.trim().split(/\s+/).map(Number))
    .flatMap(([id = 0, parent]) => (parent === pid ? [id] : []));
}
