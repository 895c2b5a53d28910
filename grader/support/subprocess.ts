/*
 * The one way to run a child process. `Subprocess` supervises one that the caller talks to, `runProcess` runs one to its
 * end, and `readOutput` also throws if it fails. docs/decisions/0019-child-processes.md says why this isn't a library.
 */

import { type ChildProcess, type SpawnOptions, spawn, spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { constants } from "node:os";
import type { Readable, Writable } from "node:stream";
import { StringDecoder } from "node:string_decoder";
import { attempt } from "./attempt.ts";
import { type EndCause, explainEnd, isOutsideKill, type ProcessEnd } from "./process-end.ts";

/** Where and how a process runs. The inherited fields mean what they do in Node, so the standard streams default to pipes. */
interface LaunchOptions extends Pick<SpawnOptions, "cwd" | "env" | "stdio" | "uid" | "gid"> {
  /** The time after which the process is killed. By default, there is no limit. */
  readonly timeoutMs?: number;
}

/** The options of a `Subprocess`. To exchange messages with a Node program, add "ipc" to `stdio`. */
export interface SubprocessOptions extends LaunchOptions, Pick<SpawnOptions, "serialization"> {
  /** Whether to kill the process when this one ends, even by SIGKILL. That takes an idle shell, except on Windows. */
  readonly diesWithParent?: boolean;
  /**
   * Whether to kill the process's descendants when it ends. It then runs in a session of its own, which has no
   * terminal, and so gets no Ctrl+C. Windows has no sessions, and there only a Node program takes its children along.
   */
  readonly killsDescendants?: boolean;
}

/** The options of a process that runs to its end. */
export interface RunProcessOptions extends LaunchOptions {
  /** The whole standard input, which is empty by default. */
  readonly input?: string | Uint8Array | undefined;
  /** The amount of standard output beyond which the process is killed. The default is 1 GB. */
  readonly maxOutputBytes?: number;
}

/** How a process ended, and its standard output, both as UTF-8 text and as it was written. */
export interface ProcessResult extends ProcessEnd {
  readonly stdout: string;
  readonly stdoutBytes: Buffer;
}

const isWindows = process.platform === "win32";
const defaultMaxOutputBytes = 1e9;
const maxLogLength = 1e6;
const tickMs = 100;
/** The time for reading what a dead process left in its pipes. They stay open that long only if a descendant holds them. */
const drainMs = 2_000;

/** A running child process. Writing to it or killing it is harmless once it has died, and only `ended` reports the death. */
export class Subprocess {
  /** Resolves once the process has ended and its last output and messages have arrived. It never rejects. */
  readonly ended: Promise<ProcessEnd>;
  /** What the process has printed so far on both streams. Beyond a million characters, the middle is dropped. */
  output = "";
  readonly #child: ChildProcess;
  #stderr = "";
  #stopCause: EndCause | undefined;
  #isDisconnected = false;
  #timer: NodeJS.Timeout | undefined;

  constructor(program: string, args: readonly string[], options: SubprocessOptions = {}) {
    const { timeoutMs, diesWithParent, killsDescendants = false, ...spawnOptions } = options;
    const hasGroup = killsDescendants && !isWindows;
    const child = spawn(program, args, { ...spawnOptions, detached: hasGroup });
    this.#child = child;
    this.ended = this.#waitForEnd();
    // Node creates no streams if it has run out of file descriptors.
    for (const stream of child.stdio ?? []) stream?.on("error", () => {});
    const { pid } = child;
    if (pid === undefined) return;
    for (const stream of [child.stdout, child.stderr]) this.#record(stream);
    if (hasGroup) child.once("exit", () => killProcess(-pid));
    // On Windows, Node puts its children in a job object, which already has this effect.
    if (diesWithParent && !isWindows) child.once("exit", killAfterThisProcess(hasGroup ? -pid : pid));
    if (timeoutMs !== undefined) this.setDeadline(timeoutMs);
  }

  /** The process ID, or undefined if the process couldn't be started. */
  get pid(): number | undefined {
    return this.#child.pid;
  }

  get isRunning(): boolean {
    return this.pid !== undefined && this.#child.exitCode === null && this.#child.signalCode === null;
  }

  /** The standard output, if it is piped, for a caller that reads it as it arrives. */
  get stdout(): Readable | undefined {
    return this.#child.stdout ?? undefined;
  }

  /** Returns the pipe to one of the process's file descriptors, if there is one. The default is its standard input. */
  getInput(descriptor = 0): Writable | undefined {
    return (this.#child.stdio?.[descriptor] as Writable | null) ?? undefined;
  }

  send(message: object): void {
    if (this.#child.connected) this.#child.send(message, () => {});
  }

  /** Calls `listener` with each message, even one that arrives after `kill`. Returns a function that removes it. */
  onMessage<Message>(listener: (message: Message) => void): () => void {
    this.#child.on("message", listener as (message: unknown) => void);
    return () => void this.#child.off("message", listener);
  }

  /** Closes the channel for messages, which lets a program that only waits for them exit. */
  disconnect(): void {
    if (!this.#child.connected) return;
    this.#isDisconnected = true;
    this.#child.disconnect();
  }

  /** Lets this process exit while the child is still running, provided that no pipe connects them. */
  unref(): void {
    this.#child.unref();
  }

  /**
   * Kills the process `ms` from now, instead of at any earlier deadline. Time for which this process is suspended doesn't count.
   *
   * @param getSlowdown Returns the factor by which to stretch the time. It is called only once `ms` have passed.
   */
  setDeadline(ms: number, getSlowdown = () => 1): void {
    if (!this.isRunning) return;
    let periods = 0;
    this.#repeatEvery(ms, () => {
      if (++periods >= getSlowdown()) this.#stop("timeout", "SIGKILL");
    });
  }

  /** Sends a signal at once, and returns `ended`. If the process might ignore the signal, also set a deadline. */
  kill(signal: NodeJS.Signals = "SIGKILL"): Promise<ProcessEnd> {
    this.#stop("stopped", signal);
    return this.ended;
  }

  /** Ends the standard input with `input`, and collects the standard output from now until the process ends. */
  async finish(input?: string | Uint8Array, maxOutputBytes = defaultMaxOutputBytes): Promise<ProcessResult> {
    const chunks: Buffer[] = [];
    let byteCount = 0;
    this.#child.stdout?.on("data", (chunk: Buffer) => {
      byteCount += chunk.length;
      if (byteCount <= maxOutputBytes) return void chunks.push(chunk);
      // The output is incomplete even if the process has already exited.
      this.#stopCause ??= "output";
      void this.kill();
    });
    this.getInput()?.end(input);
    const end = await this.ended;
    return addOutput(end, Buffer.concat(chunks));
  }

  /** Returns whether the process was killed from outside, for a caller on Linux that blocks and so can't await `ended`. */
  wasKilledSync(): boolean {
    const { exitCode, signalCode, pid } = this.#child;
    if (!this.isRunning) return isOutsideKill(exitCode, signalCode && constants.signals[signalCode]);
    try {
      // Until Node reaps a child, its fate is in field 52 of this file, which is set before its pipes close; see proc(5).
      const code = Number(readFileSync(`/proc/${pid}/stat`, "latin1").split(") ").at(-1)?.split(" ")[49]);
      return isOutsideKill(code >> 8, code & 0x7f);
    } catch {
      return false;
    }
  }

  #stop(cause: EndCause, signal: NodeJS.Signals): void {
    if (!this.isRunning) return;
    this.#stopCause ??= cause;
    this.#child.kill(signal);
  }

  #record(stream: Readable | null): void {
    const decoder = new StringDecoder();
    stream?.on("data", (chunk: Buffer) => {
      const text = decoder.write(chunk);
      this.output = shortenLog(this.output + text);
      if (stream === this.#child.stderr) this.#stderr = shortenLog(this.#stderr + text);
    });
  }

  /** Replaces the timer. Counting ticks leaves out a suspension, and avoids Node's limit of 31 bits on a delay. */
  #repeatEvery(ms: number, action: () => void): void {
    clearInterval(this.#timer);
    const ticksPerPeriod = Math.max(1, Math.ceil(ms / tickMs));
    let ticks = 0;
    this.#timer = setInterval(() => ++ticks % ticksPerPeriod === 0 && action(), Math.min(ms, tickMs));
  }

  async #waitForEnd(): Promise<ProcessEnd> {
    const child = this.#child;
    const startError = await new Promise<Error | undefined>((resolve) => {
      const onClose = () => resolve(undefined);
      // Any other error is a failed message or signal, which means that the process is about to be reported dead.
      child.on("error", (error) => child.pid === undefined && resolve(error));
      child.once("close", onClose);
      // Node never emits "close" if the parent was the one to disconnect.
      child.once("exit", () => (this.#isDisconnected ? onClose() : this.#repeatEvery(drainMs, onClose)));
    });
    clearInterval(this.#timer);
    for (const stream of child.stdio ?? []) stream?.destroy();
    const { exitCode: status, signalCode: signal } = child;
    return explainEnd({ status, signal, stderr: this.#stderr, startError, stopCause: this.#stopCause });
  }
}

/** Runs a program to its end. A failure doesn't throw, but is described in the result. */
export function runProcess(
  program: string,
  args: readonly string[],
  { input, maxOutputBytes, ...options }: RunProcessOptions = {},
): Promise<ProcessResult> {
  return new Subprocess(program, args, options).finish(input, maxOutputBytes);
}

/** Works like `runProcess`, but blocks. It also waits for any descendant that holds the pipes, until `timeoutMs` have passed. */
export function runProcessSync(
  program: string,
  args: readonly string[],
  { timeoutMs, maxOutputBytes = defaultMaxOutputBytes, ...options }: RunProcessOptions = {},
): ProcessResult {
  const limits = { timeout: timeoutMs, maxBuffer: maxOutputBytes, killSignal: "SIGKILL" } as const;
  const { status, signal, stdout, stderr, error } = spawnSync(program, args, { ...options, ...limits });
  const code = (error as NodeJS.ErrnoException | undefined)?.code;
  const stopCause = code === "ETIMEDOUT" ? "timeout" : code === "ENOBUFS" ? "output" : undefined;
  const startError = status === null && signal === null ? error : undefined;
  const end = explainEnd({ status, signal, stderr: String(stderr ?? ""), startError, stopCause });
  return addOutput(end, stdout ?? Buffer.alloc(0));
}

/** Runs a program, and returns its standard output. Throws an error that quotes both streams unless it exits with status 0. */
export async function readOutput(
  program: string,
  args: readonly string[],
  options?: RunProcessOptions,
): Promise<string> {
  return requireSuccess(program, await runProcess(program, args, options));
}

/** Works like `readOutput`, but blocks. */
export function readOutputSync(
  program: string,
  args: readonly string[],
  options?: RunProcessOptions,
): string {
  return requireSuccess(program, runProcessSync(program, args, options));
}

/** Sends a signal to a process for which there is no `Subprocess`, or to a group if `pid` is negative. It may have exited. */
export function killProcess(pid: number, signal: NodeJS.Signals = "SIGKILL"): void {
  attempt(() => process.kill(pid, signal));
}

function requireSuccess(program: string, { cause, summary, stdout, stderr }: ProcessResult): string {
  if (cause !== "success") throw new Error(`${program} failed (${summary}).\n${stdout}${stderr}`.trim());
  return stdout;
}

function addOutput(end: ProcessEnd, stdoutBytes: Buffer): ProcessResult {
  return {
    ...end,
    stdoutBytes,
    // Binary output can be too long for a string, so it is decoded only on request.
    get stdout() {
      return stdoutBytes.toString();
    },
  };
}

function shortenLog(text: string): string {
  if (text.length <= maxLogLength) return text;
  return `${text.slice(0, maxLogLength / 4)}\n…\n${text.slice(-maxLogLength / 4)}`;
}

/**
 * Kills a process or a group when this process ends, and returns a function that cancels that. The child can't watch for it,
 * because it may be stuck in a loop or be a program such as etcd. Instead, a shell waits for a pipe from this process to close.
 */
function killAfterThisProcess(pid: number): () => void {
  const shell = spawn("/bin/sh", ["-c", 'read -r line; kill -s KILL -- "$1"', "sh", String(pid)], {
    // Detach the shell so that closing the terminal doesn't kill it before it has done its job.
    detached: true,
    stdio: ["pipe", "ignore", "ignore"],
  });
  shell.on("error", () => {});
  shell.unref();
  return () => void (shell.pid !== undefined && shell.kill("SIGKILL"));
}
