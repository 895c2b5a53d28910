/** Returns the clickable elements of a drawing. */
const listItems = (root: Element) => [...root.querySelectorAll<SVGGElement>("[data-press]")];
const directions: { readonly [key: string]: number } = {
  ArrowRight: 1,
  ArrowDown: 1,
  ArrowLeft: -1,
  ArrowUp: -1,
};

/**
 * Props that make a drawing a single tab stop. The arrow keys move the focus between its clickable elements, and Enter
 * or Space clicks the focused one.
 */
export const rovingFocusProps = {
  // SVG attribute names are case-sensitive, so `tabIndex` would have no effect.
  tabindex: 0,
  onKeyDown(event: KeyboardEvent): void {
    const items = listItems(event.currentTarget as Element);
    const index = items.indexOf(document.activeElement as SVGGElement);
    const direction = directions[event.key];
    if (direction !== undefined)
      items[index < 0 ? 0 : (index + direction + items.length) % items.length]?.focus();
    else if (index >= 0 && (event.key === "Enter" || event.key === " "))
      items[index]?.dispatchEvent(new MouseEvent("click", { bubbles: true }));
    else return;
    event.preventDefault();
  },
};

/** Returns the props for an element of a drawing: a button if it has an action, and a labeled image otherwise. */
export function getButtonProps(label: string, action: (() => void) | undefined): object {
  return action
    ? { "data-press": "", role: "button", tabindex: -1, "aria-label": label, onClick: action }
    : { role: "img", "aria-label": label };
}
