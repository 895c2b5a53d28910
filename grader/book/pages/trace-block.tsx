import { h } from "preact";
import { renderToString } from "preact-render-to-string";
import { EventExcerpt } from "#drawing/event-list.tsx";
import { parseTraceText } from "#engine/replay/trace-text.ts";
import { escapeHtml } from "#support/escape-html.ts";

/**
 * Renders a `trace=` block as its rows, which need no script. In the browser, client/runs.tsx adds the player.
 * `attributes` are those of the Markdown fence. Its `id`, such as "run3", prefixes the rows' IDs.
 */
export function renderTraceBlock(text: string, attributes: ReadonlyMap<string, string>): string {
  const trace = attributes.get("trace") ?? "";
  const id = attributes.get("id") ?? "";
  const rows = renderToString(h(EventExcerpt, { lines: parseTraceText(text), id }));
  const name = escapeHtml(`${trace.slice(0, 2)}-${id.replace("run", "")}`);
  const replay = attributes.has("seed") ? `${trace}:${attributes.get("seed")}` : trace;
  const [, variant] = /\/wrong\/([\w-]+)$/.exec(attributes.get("work") ?? "") ?? [];
  const title = variant
    ? `A run of a wrong answer: ${variant.replaceAll("-", " ")}`
    : "A run of the reference solution";
  return `<figure class="run" id="${id}" data-trace="${name}" data-title="${title}"><div class="figure-card">${rows}</div>
<figcaption>Run <code>${escapeHtml(replay)}</code></figcaption></figure>\n`;
}
