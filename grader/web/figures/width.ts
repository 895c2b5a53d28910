import { useLayoutEffect, useRef, useState } from "preact/hooks";

/** Returns a ref and the width of its element in pixels. Drawing at that width keeps SVG text at its normal size. */
export function useWidth<E extends Element>(): readonly [root: { current: E | null }, width: number] {
  const root = useRef<E>(null);
  const [width, setWidth] = useState(680);
  useLayoutEffect(() => {
    const observer = new ResizeObserver(([entry]) => {
      if (entry && entry.contentRect.width > 0) setWidth(Math.round(entry.contentRect.width));
    });
    if (root.current) observer.observe(root.current);
    return () => observer.disconnect();
  }, []);
  return [root, width];
}
