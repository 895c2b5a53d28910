/*
 * A test often runs several checks in a row. A safety violation matters most, so a lesser failure in one check must not
 * keep the next from finding one. The check leaves such a failure here, and the runner reports it when the test ends.
 */

/** A test ends at its next failure after this many, because a run that stalls takes longer than one that passes. */
const maxDeferredFailures = 3;

let failures: Error[] | undefined;

/** Sets the list that receives the current test's deferred failures, or removes it if given undefined. */
export function collectDeferredFailures(list: Error[] | undefined): void {
  failures = list;
}

/**
 * Fails the current test, but lets it continue.
 *
 * @throws the failure itself if there are too many, or if nothing is collecting them, as under plain Vitest.
 */
export function deferFailure(failure: Error): void {
  if (!failures || failures.length >= maxDeferredFailures) throw failure;
  failures.push(failure);
}
