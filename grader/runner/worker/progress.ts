/*
 * Long tests report their progress periodically. Each report resets the watchdog's timer for the test, so that a slow
 * submission isn't mistaken for one that hangs.
 */

let listener: ((progress: string) => void) | undefined;

/** Sets the function that receives progress reports. */
export function setProgressListener(newListener: (progress: string) => void): void {
  listener = newListener;
}

/**
 * Reports progress. The text should be a clause, such as "88 of 200 runs of 12/churn were done", because timeout
 * messages quote it.
 */
export function reportProgress(progress: string): void {
  listener?.(progress);
}
