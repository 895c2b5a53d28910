/**
 * What `Date.now()` returns in an asynchronous node when `ctx.now` is 0, which is the start of 2030 in UTC. Real code takes a
 * timestamp of 0 to mean "never", and may reject a negative one.
 */
export const epochMs = 1_893_456_000_000;
