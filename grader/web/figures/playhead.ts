import { useEffect, useState } from "preact/hooks";

const prefersReducedMotion = () => matchMedia("(prefers-reduced-motion: reduce)").matches;

/**
 * The virtual time that a figure displays. Animated elements subscribe to it, which avoids rerendering on every frame.
 */
export class Playhead {
  ms: number;
  isPlaying = false;
  readonly #listeners = new Set<() => void>();
  #frame = 0;

  constructor(ms: number) {
    this.ms = ms;
  }

  /** Calls the listener on every change. Returns a function that unsubscribes. */
  listen(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  set(ms: number): void {
    this.ms = ms;
    for (const listener of this.#listeners) listener();
  }

  stop(): void {
    cancelAnimationFrame(this.#frame);
    this.isPlaying = false;
    this.set(this.ms);
  }

  /**
   * Plays until `endMs`. `rate` returns the speed at a given time, in virtual ms per second. If the reader prefers
   * reduced motion, the playhead instead jumps between the event times that `next` returns.
   */
  play(endMs: number, rate: (ms: number) => number, next: (ms: number) => number): void {
    cancelAnimationFrame(this.#frame);
    this.isPlaying = true;
    const pauseMs = prefersReducedMotion() ? 500 : 0;
    let last = performance.now();
    const tick = (time: number) => {
      this.#frame = requestAnimationFrame(tick);
      if (time - last < pauseMs) return;
      const elapsedMs = Math.min(50, time - last);
      last = time;
      const to = pauseMs > 0 ? next(this.ms) : this.ms + (elapsedMs / 1000) * rate(this.ms);
      if (to >= endMs) {
        this.ms = endMs;
        this.stop();
      } else this.set(to);
    };
    this.#frame = requestAnimationFrame(tick);
  }
}

/** Returns a value derived from the playhead, and rerenders the component only when that value changes. */
export function usePlayheadValue<Value extends string | number | boolean>(
  playhead: Playhead,
  read: (playhead: Playhead) => Value,
): Value {
  const value = read(playhead);
  const [, setValue] = useState(value);
  useEffect(() => {
    setValue(read(playhead));
    return playhead.listen(() => setValue(read(playhead)));
  });
  return value;
}
