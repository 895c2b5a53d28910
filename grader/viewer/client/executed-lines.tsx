import { toVisibleText } from "#drawing/visible-text.ts";
import type { ViewerData } from "#engine/replay/viewer-data.ts";
import { findHandler, type Recording } from "#lib/trace";

/** Lines that lie between two that ran are shown if there are at most this many, since they are usually a branch not taken. */
const maxGap = 6;

interface ExecutedLinesProps {
  readonly recording: Recording;
  readonly sources: NonNullable<ViewerData["sources"]>;
  /** The index of an event in the recording. */
  readonly index: number;
}

/** Quotes the code that an event's handler ran, and marks each line on which a statement started. */
export function ExecutedLines({ recording, sources, index }: ExecutedLinesProps) {
  const handler = findHandler(recording, index);
  const files = Object.entries(recording.events[handler ?? -1]?.executed?.lines ?? {});
  const rejected = recording.events.find(
    ({ cause, decisive }) => cause === handler && decisive === "rejected",
  )?.source;
  if (!files.some(([file]) => Object.hasOwn(sources, file))) return null;
  return (
    <section class="executed-lines">
      <h2>The lines that ran</h2>
      {files.toReversed().map(([file, ran]) => {
        const texts = Object.hasOwn(sources, file) ? (sources[file] as string).split("\n") : [];
        const renderLine = (line: number) => (
          <div
            class={
              file === rejected?.file && line === rejected.line
                ? "ran rejected"
                : ran.includes(line)
                  ? "ran"
                  : ""
            }
          >
            <span>{line}</span>
            <span>{toVisibleText(texts[line - 1]?.trimEnd() ?? "")}</span>
          </div>
        );
        return (
          <>
            <h3>{toVisibleText(file)}</h3>
            {ran.flatMap((line, i) => {
              const gap = (ran[i + 1] ?? line + 1) - line - 1;
              if (gap <= maxGap)
                return Array.from({ length: gap + 1 }, (_, offset) => renderLine(line + offset));
              return [
                renderLine(line),
                <div aria-hidden="true">
                  <span>⋮</span>
                </div>,
              ];
            })}
          </>
        );
      })}
    </section>
  );
}
