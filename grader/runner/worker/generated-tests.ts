/*
 * A generated test normally runs its own check on many seeds. To replay one run, a task intercepts the check instead.
 * The suite and the task are separate bundles, so they meet here.
 */

let interceptor: ((check: unknown) => void) | undefined;

/** Sets the function that receives the checks of generated tests, or restores normal grading if given undefined. */
export function setCheckInterceptor(newInterceptor: ((check: unknown) => void) | undefined): void {
  interceptor = newInterceptor;
}

/** Passes a check to the interceptor, and returns whether there was one. */
export function interceptCheck(check: unknown): boolean {
  interceptor?.(check);
  return interceptor !== undefined;
}
