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
    addTracePlayers(container.current);
  }, [lines, replay]);
  return <div ref={container} />;
}
