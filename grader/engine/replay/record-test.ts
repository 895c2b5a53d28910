/*
 * Records tests that take no trace of their own, by watching the harnesses and simulations that they create. Such a test
 * often starts over many times, as it does for each crash point. It stops at its first failure, so the run that was
 * active last is the failing one.
 */
import {
  type HandlerObserver,
  type NodeId,
  type ObservedEvent,
  type ObservedHarness,
  setHandlerObserver,
} from "#lib/sim";
import { pluralize } from "#lib/text";
import { Trace } from "#lib/trace";
import { NodeRecorder } from "../testkit/node-recorder.ts";
import { hashInput } from "./past-failure.ts";
import { startRecordingOutput } from "./record-output.ts";

/** The numbers of handler calls beyond which a run is recorded without the nodes' memory, and not at all. */
const maxHandlersWithMemory = 500;
const maxHandlers = 10_000;
const maxValues = 300_000;

/**
 * Executes a test once to find its failing run, and again to record it. The trace is empty if no node ran, or if the run
 * is too long to draw, or if `isWanted` rejects it given its number of handler calls.
 *
 * @param inputs Selects the run that receives the most of these (see `listInputs`), for a test that now passes.
 */
export async function recordFailingRun(
  test: () => unknown,
  isWanted = (_handlerCount: number) => true,
  inputs: readonly string[] = [],
): Promise<Trace> {
  const watch = async (recorder: TestRecorder) => {
    setHandlerObserver(recorder);
    const stopRecordingOutput = startRecordingOutput(() => recorder.activeTrace);
    try {
      await test();
    } finally {
      stopRecordingOutput();
      setHandlerObserver(undefined);
    }
    return recorder;
  };
  const first = await watch(new TestRecorder(undefined, new Trace(), inputs));
  const second = first.createSecondPass(isWanted);
  const { trace } = second ? await watch(second) : first;
  return isTooLarge(trace) ? new Trace() : trace;
}

/** Returns whether a trace holds more than `maxValues`, as it does if a node rewrites a growing table in every handler. */
function isTooLarge(trace: Trace): boolean {
  const count = (value: unknown): number =>
    typeof value === "object" && value !== null
      ? Object.values(value).reduce((sum: number, item) => sum + count(item), 1)
      : 1;
  let total = 0;
  for (let row = 0; row < trace.length && total <= maxValues; row++) total += count(trace.row(row).payload);
  return total > maxValues;
}

/** Tells the runs of a test apart, and records one of them. */
export class TestRecorder implements HandlerObserver {
  /** The number of handler calls in each run. */
  readonly #sizes: number[] = [];
  readonly #harnesses = new WeakMap<ObservedHarness, { run: number; recorder: NodeRecorder | undefined }>();
  /** The nodes of the latest run, or undefined if it is a simulation, which no harness can join. */
  #nodes: Set<NodeId> | undefined;
  /** The position of the run whose node acted last. */
  #activeRun = -1;
  #nowMs = 0;
  /** The position of the run to record. */
  readonly #target: number | undefined;
  /** The trace of the failing run. It stays empty in the first execution. */
  readonly trace: Trace;

  readonly #inputs: readonly string[];
  /** For each run, the number of `#inputs` that it has received in order. */
  readonly #matches: number[] = [];

  constructor(target: number | undefined, trace: Trace, inputs: readonly string[] = []) {
    this.#inputs = inputs;
    this.#target = target;
    this.trace = trace;
  }

  /** The trace, while the run that it records is the active one. */
  get activeTrace(): Trace | undefined {
    return this.#activeRun === this.#target ? this.trace : undefined;
  }

  /** Returns the recorder for the second execution, or undefined if there was no run or it is too long to draw. */
  createSecondPass(isWanted: (handlerCount: number) => boolean): TestRecorder | undefined {
    const run = this.#findClosestRun() ?? this.#activeRun;
    const size = this.#sizes[run];
    if (!size || size > maxHandlers || !isWanted(size)) return undefined;
    return new TestRecorder(run, new Trace({ states: size <= maxHandlersWithMemory }));
  }

  /** Returns the run that received the most of the inputs. Among those, it is the last of the shortest. */
  #findClosestRun(): number | undefined {
    const runs = this.#matches.flatMap((count, run) => ({ run, count, size: this.#sizes[run] ?? 0 }));
    return runs.sort((a, b) => b.count - a.count || a.size - b.size || b.run - a.run)[0]?.run;
  }

  onSimulation(): Trace | undefined {
    this.#nodes = undefined;
    this.#activeRun = this.#sizes.push(0) - 1;
    return this.activeTrace;
  }

  onEnter({ kind, node, from, message, timer }: ObservedEvent, _ms: number, harness?: ObservedHarness): void {
    const recorder = harness && this.#activate(harness);
    this.#sizes[this.#activeRun] = (this.#sizes[this.#activeRun] ?? 0) + 1;
    const matches = this.#matches[this.#activeRun] ?? 0;
    if (
      kind === "message" &&
      matches < this.#inputs.length &&
      this.#inputs[matches] === hashInput(node, from, message)
    )
      this.#matches[this.#activeRun] = matches + 1;
    if (kind === "message") recorder?.addDelivery(from as NodeId, message);
    else recorder?.addEvent(kind, timer);
  }

  onApply(harness: ObservedHarness, node: object): void {
    const recorder = this.#activate(harness);
    if (!recorder) return;
    recorder.addState(node, harness.disk);
    recorder.beginEffects(harness);
    for (const effect of harness.effects) recorder.addEffect(effect, false);
  }

  onCrash(harness: ObservedHarness, lostWrites: number): void {
    const { effects, skippedEffects } = harness;
    const total = pluralize(effects.length + skippedEffects.length, "effect");
    const notes = [
      skippedEffects.length > 0 && `after ${effects.length} of ${total}`,
      lostWrites > 0 && `losing ${pluralize(lostWrites, "unsynced write")}`,
    ];
    this.#activate(harness)?.addCrash(notes.filter(Boolean).join(", "), harness.lostWrites, harness.disk);
  }

  /** Makes a harness's run the active one. A new harness joins the latest run, unless it replaces one of its nodes. */
  #activate(harness: ObservedHarness): NodeRecorder | undefined {
    let entry = this.#harnesses.get(harness);
    if (!entry) {
      if (!this.#nodes || this.#nodes.has(harness.self)) {
        this.#nodes = new Set();
        this.#sizes.push(0);
      }
      this.#nodes.add(harness.self);
      const run = this.#sizes.length - 1;
      const recorder =
        run === this.#target ? new NodeRecorder(this.trace, harness.self, () => this.#nowMs) : undefined;
      entry = { run, recorder };
      this.#harnesses.set(harness, entry);
    }
    this.#activeRun = entry.run;
    // Each harness has its own clock, but the times in a trace must not decrease.
    if (entry.recorder) this.#nowMs = Math.max(this.#nowMs, harness.nowMs);
    return entry.recorder;
  }
}
