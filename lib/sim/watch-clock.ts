import type { RecordingContext } from "./context.ts";

/** Calls `onRead` whenever a handler reads a clock of this context. Contexts that aren't watched pay nothing for it. */
export function watchClock(ctx: RecordingContext, onRead: () => void): void {
  for (const name of ["now", "monotonicNow"] as const) {
    let readingMs = ctx[name];
    Object.defineProperty(ctx, name, {
      get() {
        onRead();
        return readingMs;
      },
      set(ms: number) {
        readingMs = ms;
      },
    });
  }
}
