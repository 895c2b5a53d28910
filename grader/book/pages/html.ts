/* Passes HTML between markdown-it, which works with strings, and JSX, which escapes them. */
import type { VNode } from "preact";
import { jsxTemplate } from "preact/jsx-runtime";
import { renderToString } from "preact-render-to-string";

/**
 * Inserts HTML that has been rendered already, without escaping it. Unlike `dangerouslySetInnerHTML`, it needs no element
 * of its own, but works only with `renderToString`.
 */
export function RawHtml({ html }: { html: string }): VNode {
  return jsxTemplate([html]);
}

/** Renders an element for markdown-it, whose blocks end with a newline. */
export function renderBlock(element: VNode): string {
  return `${renderToString(element)}\n`;
}
