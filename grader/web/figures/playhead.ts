import { useEffect, useState } from "preact/hooks";

const isCalm = () => matchMedia("(prefers-reduced-motion: reduce)").matches;

/** The moment that a figure shows. What moves listens to it, and is not drawn anew with everything else. */
export class Playhead {
  ms: number;
  isPlaying = false;
  readonly #listeners = new Set<() => void>();
  #frame = 0;

  constructor(ms: number) {
    this.ms = ms;
  }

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
   * Goes on to the end. `rate` says how much virtual time passes in a second now, and `next` where something happens next: a reader who
   * wants no motion is taken there in single steps.
   */
  play(endMs: number, rate: (ms: number) => number, next: (ms: number) => number): void {
    cancelAnimationFrame(this.#frame);
    this.isPlaying = true;
    const pauseMs = isCalm() ? 500 : 0;
    let last = performance.now();
    const go = (time: number) => {
      this.#frame = requestAnimationFrame(go);
      if (time - last < pauseMs) return;
      const passedMs = Math.min(50, time - last);
      last = time;
      const to = pauseMs > 0 ? next(this.ms) : this.ms + (passedMs / 1000) * rate(this.ms);
      if (to >= endMs) {
        this.ms = endMs;
        this.stop();
      } else this.set(to);
    };
    this.#frame = requestAnimationFrame(go);
  }
}

/** What is read off at the playhead. The component is drawn anew only when that has changed. */
export function usePlayheadValue<Value extends string | number | boolean>(
  playhead: Playhead,
  read: (playhead: Playhead) => Value,
): Value {
  const now = read(playhead);
  const [, setSeen] = useState(now);
  useEffect(() => {
    setSeen(read(playhead));
    return playhead.listen(() => setSeen(read(playhead)));
  });
  return now;
}
