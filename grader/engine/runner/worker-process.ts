import type { ProcessEnd } from "#support/process-end.ts";
import { Subprocess } from "#support/subprocess.ts";
import { type WorkerDeath, workerNodeFlags } from "./pool.ts";
import type { SerializedError } from "./worker/explain-error.ts";
import { findFullFolder } from "./worker/liveness/disk-failure.ts";
import { type Heartbeat, readHeartbeat } from "./worker/liveness/heartbeat-file.ts";
import type { WorkerMessage, WorkerRequest, WorkerResponse } from "./worker/main.ts";

interface RequestResult {
  /** The worker's response, or undefined if the worker died first. */
  readonly response: WorkerResponse | undefined;
  readonly uncaughtErrors: readonly SerializedError[];
  readonly rawOutput: string;
}

/** A handle on one worker process, which serves one request at a time. */
export class WorkerProcess {
  readonly #process: Subprocess;
  #uncaughtErrors: SerializedError[] = [];
  #resolve: ((result: RequestResult) => void) | undefined;
  #end: ProcessEnd | undefined;
  /** The folder that the worker found full, if that is why it died. */
  fullFolder: string | undefined;

  constructor(program: readonly string[]) {
    this.#process = new Subprocess(process.execPath, [...workerNodeFlags, ...program], {
      stdio: ["ignore", "pipe", "pipe", "ipc"],
      // Workers open no connections, and loading a corporate proxy's certificates can slow Node's startup.
      env: { ...process.env, NODE_EXTRA_CA_CERTS: undefined },
    });
    this.#process.onMessage((message: WorkerMessage) => {
      if ("uncaughtError" in message) this.#uncaughtErrors.push(message.uncaughtError);
      else this.#resolveRequest(message.response);
    });
    void this.#process.ended.then((end) => {
      this.#end = end;
      this.fullFolder = findFullFolder(end.stderr);
      this.#resolveRequest(undefined);
    });
  }

  get isIdle(): boolean {
    return this.#resolve === undefined && this.#process.isRunning;
  }

  /** How the worker died, once it has. */
  get death(): WorkerDeath {
    return this.#end?.cause === "killed" ? "killed" : "crashed";
  }

  get pid(): number {
    return this.#process.pid ?? 0;
  }

  /** Returns the worker's latest heartbeat in `folder`. */
  readHeartbeat(folder = ""): Heartbeat | undefined {
    return readHeartbeat(folder, this.pid);
  }

  run(request: WorkerRequest): Promise<RequestResult> {
    this.#uncaughtErrors = [];
    return new Promise((resolve) => {
      this.#resolve = resolve;
      if (this.#end) this.#resolveRequest(undefined);
      else this.#process.send(request);
    });
  }

  /** Closes the IPC channel, which makes the worker exit. */
  close(): void {
    this.#process.disconnect();
  }

  kill(): void {
    void this.#process.kill();
  }

  #resolveRequest(response: WorkerResponse | undefined): void {
    const resolve = this.#resolve;
    this.#resolve = undefined;
    resolve?.({
      response,
      uncaughtErrors: this.#uncaughtErrors,
      rawOutput: this.#process.output.slice(0, 20_000),
    });
  }
}
