/*
 * A generated test normally runs its own check on many seeds. To replay one run, a task intercepts the check instead.
 * The suite and the task are separate bundles, so they meet here.
 */

type CheckInterceptor = (check: unknown, series: string | undefined) => void;

let interceptor: CheckInterceptor | undefined;

/** Sets the function that receives the checks of generated tests, or restores normal grading if given undefined. */
export function setCheckInterceptor(newInterceptor: CheckInterceptor | undefined): void {
  interceptor = newInterceptor;
}

/** Passes a check to the interceptor, and returns whether there was one. */
export function interceptCheck(check: unknown, series?: string): boolean {
  interceptor?.(check, series);
  return interceptor !== undefined;
}
