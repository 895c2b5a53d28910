import { useEffect, useRef } from "preact/hooks";
import { prefersReducedMotion } from "#drawing/hooks.ts";

function reveal(element: HTMLElement, behavior: ScrollBehavior): void {
  const controls = element.closest(".puzzle:not(.slide *)")?.querySelector(".card-footer");
  if (!controls) return;
  element.style.scrollMarginBottom = `${controls.clientHeight + 8}px`;
  element.scrollIntoView({ block: "nearest", behavior });
}

/** Scrolls a button that the keyboard has reached out from under the sticky controls, which a browser doesn't. */
export function keepFocusClear({ target }: FocusEvent): void {
  if (target instanceof HTMLElement && target.matches(":is(button, a, pre):focus-visible"))
    reveal(target, "instant");
}

/**
 * Returns a ref for a part of a puzzle's card, which is scrolled into view whenever `isNews` becomes true. On a narrow card,
 * results appear below the stage, where the sticky controls would cover them.
 */
export function useReveal(isNews = true) {
  const ref = useRef<HTMLDivElement>(null);
  useEffect(() => {
    if (isNews && ref.current) reveal(ref.current, prefersReducedMotion() ? "instant" : "smooth");
  }, [isNews]);
  return ref;
}
