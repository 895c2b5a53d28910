import { EventExcerpt } from "#drawing/event-excerpt.tsx";
import { parseTraceText } from "#engine/replay/trace-text.ts";

/**
 * Renders a `trace=` block as its rows, which need no script. In the browser, client/runs.tsx adds the player.
 * `attributes` are those of the Markdown fence. Its `id`, such as "run3", prefixes the rows' IDs.
 */
export function TraceBlock({ text, attributes }: { text: string; attributes: ReadonlyMap<string, string> }) {
  const trace = attributes.get("trace") ?? "";
  const id = attributes.get("id") ?? "";
  const name = `${trace.slice(0, 2)}-${id.replace("run", "")}`;
  const replay = attributes.has("seed") ? `${trace}:${attributes.get("seed")}` : trace;
  const [, variant] = /\/wrong\/([\w-]+)$/.exec(attributes.get("work") ?? "") ?? [];
  const title = variant
    ? `A run of a wrong answer: ${variant.replaceAll("-", " ")}`
    : `A run of ${attributes.has("supplied") ? "a system under test" : "the reference solution"}`;
  return (
    <figure class="run" id={id} data-trace={name} data-title={title}>
      <div class="figure-card">
        <EventExcerpt lines={parseTraceText(text)} id={id} />
      </div>
      <figcaption>
        Run <code>{replay}</code>
      </figcaption>
    </figure>
  );
}
