import { useLayoutEffect, useRef, useState } from "preact/hooks";

/** How wide a drawing may be, in pixels: its letters then have the size of all others, on a phone too. */
export function useWidth<E extends Element>(): readonly [root: { current: E | null }, width: number] {
  const root = useRef<E>(null);
  const [width, setWidth] = useState(680);
  useLayoutEffect(() => {
    const measured = new ResizeObserver(([entry]) => {
      if (entry && entry.contentRect.width > 0) setWidth(Math.round(entry.contentRect.width));
    });
    if (root.current) measured.observe(root.current);
    return () => measured.disconnect();
  }, []);
  return [root, width];
}
