import { createContext } from "preact";
import { useContext, useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";

/** Returns whether the reader has asked for less animation. */
export function prefersReducedMotion(): boolean {
  return typeof matchMedia === "function" && matchMedia("(prefers-reduced-motion: reduce)").matches;
}

const minDrawingWidth = 160;

/** The width of a card until it has been measured, which in Node is never. */
export const InitialWidth = createContext(1000);

/**
 * Tracks the width of the element that `ref` is attached to, and whether enough of it is on screen to animate it.
 * Drawings are laid out again for each width instead of being scaled, so that their text never shrinks.
 */
export function useViewport(initialWidth?: number, minWidth = minDrawingWidth) {
  const ref = useRef<HTMLDivElement>(null);
  const cardWidth = useContext(InitialWidth);
  const [width, setWidth] = useState(initialWidth ?? cardWidth);
  const [isVisible, setVisible] = useState(false);
  useLayoutEffect(() => {
    const element = ref.current;
    if (!element) return;
    // An element that is hidden or collapsed keeps its last layout, instead of getting shapes of negative width.
    const measure = () =>
      setWidth((previous) => (element.clientWidth < minWidth ? previous : element.clientWidth));
    const resizes = new ResizeObserver(measure);
    // A margin, unlike a threshold, also works for an element that is taller than the screen.
    const intersections = new IntersectionObserver(
      (entries) => setVisible(entries.at(-1)?.isIntersecting ?? false),
      { rootMargin: "-25% 0px" },
    );
    measure();
    resizes.observe(element);
    intersections.observe(element);
    return () => {
      resizes.disconnect();
      intersections.disconnect();
    };
  }, []);
  return { ref, width, isVisible };
}

interface PlayheadOptions {
  /** The length of the animation, in seconds. */
  readonly duration: number;
  readonly isVisible: boolean;
  /** The time of the frame that makes the point, on which the animation opens and rests. */
  readonly initialTime: number;
  /** Whether to play from the start instead, unless the reader prefers reduced motion. @default false */
  readonly autoplay?: boolean | undefined;
}

interface Motion {
  readonly to: number;
  readonly speed: number;
  readonly isPlayback: boolean;
}

/** The longest duration of one frame, in seconds. A stalled tab then slows the animation down instead of skipping part of it. */
const maxFrameSeconds = 0.1;

/** Provides a playhead in seconds. It rests at the initial time until it is asked to play, and advances only while visible. */
export function usePlayhead({ duration, isVisible, initialTime, autoplay = false }: PlayheadOptions) {
  const playback: Motion = { to: duration, speed: 1, isPlayback: true };
  const startsPlaying = autoplay && !prefersReducedMotion();
  const [time, setTime] = useState(startsPlaying ? 0 : initialTime);
  const [motion, storeMotion] = useState(startsPlaying ? playback : undefined);
  // An effect is cleaned up only after the next paint, by which time one more frame would have undone a seek.
  const latest = useRef(motion);
  const setMotion = (next: Motion | undefined) => {
    latest.current = next;
    storeMotion(next);
  };
  useEffect(() => {
    if (!motion || (motion.isPlayback && !isVisible)) return;
    let now = time;
    let lastFrame = performance.now();
    let frame = requestAnimationFrame(function advance() {
      if (latest.current !== motion) return;
      const stride = Math.min(maxFrameSeconds, (performance.now() - lastFrame) / 1000) * motion.speed;
      lastFrame = performance.now();
      const hasArrived = Math.abs(motion.to - now) <= stride;
      now = hasArrived ? motion.to : now + Math.sign(motion.to - now) * stride;
      setTime(now);
      if (hasArrived) setMotion(undefined);
      else frame = requestAnimationFrame(advance);
    });
    return () => cancelAnimationFrame(frame);
  }, [motion, isVisible]);

  const isPlaying = motion?.isPlayback ?? false;
  /** Jumps to a time, and stops. */
  const seek = (to: number) => {
    setMotion(undefined);
    setTime(to);
  };
  /** Moves to a time within 0.8 seconds, and stops. */
  const glide = (to: number) => {
    if (prefersReducedMotion()) seek(to);
    else setMotion({ to, speed: Math.max(2, Math.abs(to - time) / 0.8), isPlayback: false });
  };
  /** Plays from a time to the end. */
  const play = (from: number) => {
    setTime(from);
    setMotion(playback);
  };
  /** Shows the effect of a change by playing from the start, or under reduced motion by resting at the initial time. */
  const replay = () => (prefersReducedMotion() ? seek(initialTime) : play(0));
  const toggle = () => (isPlaying ? setMotion(undefined) : play(time >= duration ? 0 : time));
  /** The time at which the current glide will end, or else the current time. */
  const destination = motion && !motion.isPlayback ? motion.to : time;
  return {
    time,
    destination,
    isPlaying,
    isGliding: motion !== undefined && !isPlaying,
    seek,
    glide,
    play,
    replay,
    toggle,
  };
}
