/* Support for the tests that run the command itself. */

import { expect, onTestFinished, vi } from "vitest";
import { projectRoot } from "#engine/course/paths.ts";
import { killProcess, readOutputSync, Subprocess } from "#support/subprocess.ts";
import { waitForOutput } from "#support/test-children.ts";

/** Matches the status of a cluster whose clients are getting responses. */
export const clientsAreServed = /clients, [1-9][\d,]* responses? in/;

/** Runs `npm run cluster` on the reference solutions, with three nodes, and collects its output. It never opens the user's data. */
export class ClusterProcess {
  readonly child: Subprocess;

  constructor(chapter: string, ...options: string[]) {
    const args = ["grader/cli.mjs", "cluster", chapter, "--nodes", "3", "--against", "solutions", ...options];
    if (!options.some((option) => option.startsWith("--data="))) args.push("--temporary");
    this.child = new Subprocess(process.execPath, args, {
      cwd: projectRoot,
      env: { ...process.env, NO_COLOR: "1" },
    });
    onTestFinished(() => void this.child.kill("SIGKILL"));
  }

  get output(): string {
    return this.child.output;
  }

  /** The port that the banner suggests. */
  get port(): number {
    return Number(/ -p (\d+)/.exec(this.output)?.[1]);
  }

  /** The password in the banner. */
  get password(): string {
    return /workbook:(\w+)/.exec(this.output)![1]!;
  }

  type(...lines: string[]): void {
    this.child.getInput()?.write(lines.map((line) => `${line}\n`).join(""));
  }

  async waitForOutput(pattern: RegExp): Promise<void> {
    await waitForOutput(this.child, pattern);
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
    for (const pid of children) killProcess(pid);
    await this.exitCode();
  }

  async exitCode(): Promise<number | null> {
    return (await this.child.ended).status;
  }
}

/** Returns the process IDs of a process's children. */
export function listChildren({ pid }: Subprocess): number[] {
  const table = readOutputSync("ps", ["-eo", "pid=,ppid="]).trim().split("\n");
  return table
    .map((line) => line.trim().split(/\s+/).map(Number))
    .flatMap(([id = 0, parent]) => (parent === pid ? [id] : []));
}
