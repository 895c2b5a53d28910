/* These helpers build the page's DOM. They insert strings as text and never parse them as HTML. */

type Child = Node | string | undefined | false;

interface Attributes {
  readonly [name: string]: string | number | boolean | undefined | ((event: Event) => void);
}

/** Creates an element. Function-valued attributes become event listeners, and `undefined` and `false` are omitted. */
export function el<K extends keyof HTMLElementTagNameMap>(
  tag: K,
  attributes: Attributes = {},
  ...children: readonly Child[]
): HTMLElementTagNameMap[K] {
  return fill(document.createElement(tag), attributes, children);
}

export function svg<K extends keyof SVGElementTagNameMap>(
  tag: K,
  attributes: Attributes = {},
  ...children: readonly Child[]
): SVGElementTagNameMap[K] {
  return fill(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);
}

function fill<E extends Element>(element: E, attributes: Attributes, children: readonly Child[]): E {
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === "function") element.addEventListener(name, value);
    else if (value !== undefined && value !== false)
      element.setAttribute(name, value === true ? "" : String(value));
  }
  for (const child of children) {
    if (child !== undefined && child !== false)
      element.append(typeof child === "string" ? visible(child) : child);
  }
  return element;
}

/** Replaces invisible and bidirectional control characters with Unicode escapes. Newlines are preserved. */
export function visible(text: string): string {
  return text.replace(hidden, (sign) => `\\u{${(sign.codePointAt(0) as number).toString(16)}}`);
}

const hidden =
  /(?!\n)[\p{Cc}\u00ad\u061c\u180e\u200b\u200e\u200f\u2028-\u202e\u2060-\u2069\ufeff\p{Surrogate}]/gu;

/** Collapses text to a single line and truncates it to `longest` characters. */
export function short(text: string, longest = 400): string {
  const line = text.replaceAll("\n", "⏎");
  return line.length <= longest ? line : `${line.slice(0, longest - 1)}…`;
}

/** Formats a count with a singular or plural noun, as in "1 event" or "3 events". */
export function counted(count: number, noun: string): string {
  return `${grouped(count)} ${noun}${count === 1 ? "" : "s"}`;
}

/** Formats a number with thousands separators, as in "12,345". */
export function grouped(count: number): string {
  return String(count).replace(/\B(?=(\d{3})+$)/g, ",");
}
