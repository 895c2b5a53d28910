/* The servers' logs at one event, lined up, if the protocol fixes them. It shows nothing that is merely inferred. */

import { useMemo } from "preact/hooks";
import { isEffect, type Recording } from "#lib/trace";
import { attempt } from "#support/attempt.ts";
import { ChipView, Drawing } from "./cast.tsx";
import { getChipWidth } from "./chip.ts";
import { RunObserver } from "./player/observer.ts";
import type { LogPicture, Scene } from "./scene.ts";
import { shorten } from "./summarize.ts";
import { toVisibleText } from "./visible-text.ts";

/** Only the ends of longer logs are drawn. A node's fields have the whole of its log. */
const maxColumns = 60;
/** These lengths, in pixels, match space-time.css. */
const rowHeight = 18;
const headingHeight = 14;
/** A chip is drawn at this fraction of its usual size, so that seven logs leave room for the events. */
const chipScale = 0.68;

interface ServerLogsProps {
  readonly recording: Recording;
  readonly scene: Scene | undefined;
  /** The index of an event in the recording. The state is that after its handler. */
  readonly index: number;
  /** The server whose fields are on display. */
  readonly selected: string | undefined;
  onSelect(server: string): void;
}

/** Renders the status and the log of each server whose log has a fixed format, even if it is empty. */
export function ServerLogs({ recording, scene, index, selected, onSelect }: ServerLogsProps) {
  const events = useMemo(
    () => (scene?.showLog ? new RunObserver(recording, scene).events : []),
    [recording, scene],
  );
  const end = recording.events.findLastIndex((event) => isEffect(event) && event.cause === index);
  const servers = recording.actors.flatMap((actor) => {
    const state = actor.kind === "server" ? events[Math.max(index, end)]?.getState(actor.id) : undefined;
    const hasLog = state && attempt(() => scene?.findFixedState?.(actor, state.run))?.hasLog;
    const log = hasLog && attempt(() => scene?.showLog?.(state.fixed));
    return log ? { state, log } : [];
  });
  if (servers.length === 0) return null;
  return (
    <>
      <div class="server-logs" role="group" aria-label="The servers’ logs">
        <div>
          <p>After this event</p>
          {servers.map(({ state: { id, isUp, isPaused }, log }) => (
            <button
              type="button"
              key={id}
              title="Show its fields"
              aria-pressed={id === selected}
              onClick={() => onSelect(id)}
            >
              <b>{toVisibleText(id)}</b>{" "}
              {isUp && !isPaused ? toVisibleText(log.status ?? "") : <i>✕ {isUp ? "paused" : "down"}</i>}
            </button>
          ))}
        </div>
        <div tabindex={0} role="group" aria-label="The entries">
          <Logs logs={servers.map(({ log }) => log)} />
        </div>
      </div>
      <p class="log-legend">{servers[0]?.log.legend}</p>
    </>
  );
}

function Logs({ logs }: { logs: readonly LogPicture[] }) {
  const end = Math.max(...logs.map(({ firstIndex, entries }) => firstIndex + entries.length));
  const start = Math.max(end - maxColumns, Math.min(...logs.map(({ firstIndex }) => firstIndex)));
  const indexes = Array.from({ length: end - start }, (_, i) => start + i);
  const rows = logs.map(({ firstIndex, entries }) =>
    indexes
      .map((index) => entries[index - firstIndex])
      .map((chip) => chip && { ...chip, text: shorten(chip.text, 8) }),
  );
  const pitch =
    3 +
    Math.max(
      7 * String(end).length,
      ...rows.flat().map((chip) => (chip ? chipScale * getChipWidth(chip) : 0)),
    );
  const getX = (column: number) => (column + 0.5) * pitch;
  const getY = (row: number) => headingHeight + (row + 0.5) * rowHeight;
  const label = rows.map((row) => row.map((chip) => chip?.text ?? "none").join(", ")).join("; ");
  return (
    <Drawing
      width={Math.max(56, indexes.length * pitch)}
      height={headingHeight + logs.length * rowHeight}
      label={`The logs from entry ${start} on: ${label}`}
    >
      {indexes.map((index, column) => (
        <text class="log-index" x={getX(column)} y={headingHeight / 2}>
          {index}
        </text>
      ))}
      {rows.map((row, i) =>
        row.map(
          (chip, column) =>
            chip && (
              <g transform={`translate(${getX(column)} ${getY(i)}) scale(${chipScale})`}>
                <ChipView chip={chip} />
              </g>
            ),
        ),
      )}
      {logs.map(
        ({ firstIndex, entries }, i) =>
          entries.length === 0 &&
          firstIndex <= 1 && (
            <text class="empty-log" x={2} y={getY(i)}>
              empty log
            </text>
          ),
      )}
    </Drawing>
  );
}
