/** The parts of a drawing that can be pressed. Each has this attribute, a label and an `onClick`. */
const items = (root: Element) => [...root.querySelectorAll<SVGGElement>("[data-press]")];
const ways: { readonly [key: string]: number } = { ArrowRight: 1, ArrowDown: 1, ArrowLeft: -1, ArrowUp: -1 };

/**
 * For the element around the parts: a drawing is one stop of the Tab key. Inside it the arrow keys go from part to part, and Enter or Space
 * presses.
 */
export const rovingFocusProps = {
  // In SVG a name's letters matter: tabIndex would be nothing.
  tabindex: 0,
  onKeyDown(event: KeyboardEvent): void {
    const all = items(event.currentTarget as Element);
    const at = all.indexOf(document.activeElement as SVGGElement);
    const way = ways[event.key];
    if (way !== undefined) all[at < 0 ? 0 : (at + way + all.length) % all.length]?.focus();
    else if (at >= 0 && (event.key === "Enter" || event.key === " "))
      all[at]?.dispatchEvent(new MouseEvent("click", { bubbles: true }));
    else return;
    event.preventDefault();
  },
};

/** For a part that can be pressed. */
export function press(label: string, action: (() => void) | undefined): object {
  return action
    ? { "data-press": "", role: "button", tabindex: -1, "aria-label": label, onClick: action }
    : { role: "img", "aria-label": label };
}
