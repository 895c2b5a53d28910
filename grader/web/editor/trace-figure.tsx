import { useEffect, useRef } from "preact/hooks";
import { addTracePlayers } from "../client/trace-player.ts";
import { renderTraceTable } from "../pages/trace-table.ts";

/** Renders a failure trace as a playable diagram, like the traces in the chapters. */
export function TraceFigure({ lines, replay }: { lines: readonly string[]; replay: string }) {
  const container = useRef<HTMLDivElement>(null);
  useEffect(() => {
    if (!container.current) return;
    const id = `trace-${replay.replace(/\W+/g, "-")}`;
    container.current.innerHTML = renderTraceTable(
      lines.join("\n"),
      new Map(Object.entries({ trace: replay, id })),
    );
    // The pane is narrower than a chapter's text, so a column of notes would break in the middle of words.
    container.current.firstElementChild?.classList.add("below");
    addTracePlayers(container.current);
  }, [lines, replay]);
  return <div ref={container} />;
}
