/*
 * The browser's replacement for engine/runner/worker/liveness/last-location.ts. The page can't read the memory of a hung worker, so it
 * finds the hang by rerunning the test twice. A worker named "trace" posts every 4,096th location that it passes.
 * A worker named "trace:N" then posts the 4,096 locations after the Nth, and the last one posted is where it hangs.
 */

const sampleInterval = 4096;
const { name, postMessage } = globalThis as unknown as {
  name: string;
  postMessage(event: LocationEvent): void;
};

/** A message from the worker saying that the submission has entered a loop iteration or a function. */
export interface LocationEvent {
  readonly event: "location";
  /** The index into the submission's list of instrumented locations. */
  readonly index: number;
  /** The number of steps executed so far. */
  readonly count: number;
}

/** Stands in for the typed array, and turns writes to element 0 into messages. */
class LocationReporter {
  [index: number]: number;
  #count = 0;
  readonly #from = Number(name.split(":")[1] ?? Number.POSITIVE_INFINITY);
  get 0(): number {
    return -1;
  }
  set 0(index: number) {
    const count = ++this.#count;
    const isSampling = this.#from === Number.POSITIVE_INFINITY;
    if (
      isSampling ? count % sampleInterval === 0 : count > this.#from && count <= this.#from + sampleInterval
    )
      postMessage({ event: "location", index, count });
  }
}

/** Instrumented code writes the index of its current location to element 0. */
export const lastLocation: { [index: number]: number } = name.startsWith("trace")
  ? new LocationReporter()
  : new Int32Array(1);
