/* What a submission printed or logged during a run. */

import { isEffect, type RecordedEvent } from "#lib/trace";
import { shorten } from "./summarize.ts";
import { toVisibleText } from "./visible-text.ts";

/** A longer line of output is folded. */
const maxOutputLength = 160;

/** Shows what the handlers of some events printed to the console, and what any of the events logs with `ctx.log`. */
export function EventOutput({ events }: { events: readonly RecordedEvent[] }) {
  const lines = events.flatMap((event) => {
    const logged = event.kind === "log" && isEffect(event) ? [event.note] : [];
    return [...(event.printed ?? []), ...logged].map((line) => `${event.actor} » ${line}`);
  });
  return <OutputLines lines={lines} />;
}

/** Shows lines that the submission printed. */
export function OutputLines({ lines }: { lines: readonly string[] }) {
  if (lines.length === 0) return null;
  return (
    <div class="event-output" tabindex={0}>
      {lines.map(toVisibleText).map((line, i) =>
        line.length <= maxOutputLength ? (
          <div>{line}</div>
        ) : (
          <details key={`${i} ${line}`}>
            <summary>
              <span class="folded">{shorten(line, maxOutputLength)}</span>
              <span class="unfolded">{line}</span>
            </summary>
          </details>
        ),
      )}
    </div>
  );
}
