import type { FailureReport } from "../../replay/failure-report.ts";
import type { Answer, Request } from "../runtime/worker.ts";

/**
 * How long a test may say nothing, in ms: before any has hung, and after one has. A page knows only the clock and not the processor's
 * time, so a test is not blamed before a second run of it has been as silent: see `#locate` in runner.ts.
 */
export const testMs = [4000, 2000];
const retellMs = 60_000;

/** A worker, and the words that it says one after another. */
export class WorkerClient {
  readonly #worker: Worker;
  /** What was asked before the worker could hear: its modules wait for WebAssembly, and messages do not wait for them. */
  #early: Request[] | undefined = [];
  #timer: ReturnType<typeof setTimeout> | undefined;
  #limitMs = testMs[0] as number;
  hear: (answer: Answer) => void = () => {};
  /** Called when the worker has said nothing for too long. */
  onSilence: () => void = () => {};
  onCrash: (message: string) => void = () => {};

  constructor(name = "") {
    this.#worker = new Worker(new URL("../runtime/worker.ts", import.meta.url), {
      type: "module",
      name,
    });
    this.#worker.onmessage = ({ data }: { data: Answer }) => {
      for (const request of this.#early ?? []) this.#worker.postMessage(request);
      this.#early = undefined;
      if (data.event === "ready") return;
      this.#listen();
      this.hear(data);
    };
    this.#worker.onerror = (event) => this.onCrash(event.message);
  }
  ask(request: Request): void {
    if (this.#early) {
      this.#early.push(request);
      return;
    }
    this.#worker.postMessage(request);
    this.#listen();
  }
  /** How long it may say nothing from now on. */
  set limitMs(ms: number) {
    this.#limitMs = ms;
    this.#listen();
  }
  #listen(): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.onSilence(), this.#limitMs);
  }
  /** Has a failing run made short and told. The run has come to an end before, so only a busy machine is slow here. */
  retell(replay: string): Promise<FailureReport | undefined> {
    return new Promise((done) => {
      this.#limitMs = retellMs;
      this.onSilence = () => done(undefined);
      this.hear = (entry) => entry.event === "retold" && done(entry.retold);
      this.ask({ ask: "retell", replay });
    });
  }

  rest(): void {
    clearTimeout(this.#timer);
  }
  end(): void {
    this.rest();
    this.#worker.terminate();
  }
}
