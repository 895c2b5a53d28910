const shared = typeof SharedArrayBuffer === "undefined" ? new ArrayBuffer(12) : new SharedArrayBuffer(12);

/**
 * The number of the loop or function of the work that ran last, how often the fork was found with nothing to do, and the sandbox that it
 * waits for: a process's number, or 0. In Node the lifeline reads them while the main thread is busy.
 */
export const lastLocation = new Int32Array(shared).fill(-1, 0, 1);
