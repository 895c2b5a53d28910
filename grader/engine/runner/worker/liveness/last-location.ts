const shared = typeof SharedArrayBuffer === "undefined" ? new ArrayBuffer(16) : new SharedArrayBuffer(16);

/**
 * Four integers that the main thread shares with the heartbeat thread. Slot 0 is the index of the submission's loop or
 * function that ran last, or -1. Slot 1 counts the intervals in which the worker was idle. Slot 2 is the pid of the
 * sandbox that the worker is waiting for, or 0. Slot 3 is the time, in ms, that is allowed for all crossings into sandboxes.
 */
export const lastLocation = new Int32Array(shared).fill(-1, 0, 1);
