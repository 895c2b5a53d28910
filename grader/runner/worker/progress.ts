/*
 * A long test says now and then how far it is. A test that says nothing for too long counts as hung, and work that is slow, or on a
 * busy machine, is not.
 */

let listener: ((soFar: string) => void) | undefined;

export function setProgressListener(next: (soFar: string) => void): void {
  listener = next;
}

/** How far a test is, as a clause: "88 of 200 runs of 12/churn were done". */
export function reportProgress(soFar: string): void {
  listener?.(soFar);
}
