/* The servers of a run at one event, with their logs lined up if the protocol fixes them. It shows nothing that is merely inferred. */

import { useMemo } from "preact/hooks";
import { isEffect, type Recording } from "#lib/trace";
import { ChipView, Drawing } from "./cast.tsx";
import { getChipWidth } from "./chip.ts";
import { RunObserver } from "./player/observer.ts";
import { attempt } from "./player/safe-scene.ts";
import type { LogPicture, Scene } from "./scene.ts";
import { shorten } from "./summarize.ts";
import { toVisibleText } from "./visible-text.ts";

/** Only the ends of longer logs are drawn. A node's fields have the whole of its log. */
const maxColumns = 60;
const rowHeight = 28;
const headingHeight = 18;

interface ClusterSummaryProps {
  readonly recording: Recording;
  readonly scene: Scene | undefined;
  /** The index of an event in the recording. The state is that after its handler. */
  readonly index: number;
  /** The server whose fields are on display. */
  readonly selected: string | undefined;
  onSelect(server: string): void;
}

/** Renders a button for each server, or nothing if there is only one and it has no log to draw. */
export function ClusterSummary({ recording, scene, index, selected, onSelect }: ClusterSummaryProps) {
  const { events } = useMemo(() => new RunObserver(recording, scene), [recording, scene]);
  // The picture keeps its height through a run, so that the fields below it don't jump.
  const logOwners = useMemo(
    () =>
      new Set(events.flatMap(({ actor, now }) => (scene?.showLog && now.fixed.log.length > 0 ? actor : []))),
    [events],
  );
  const end = recording.events.findLastIndex((event) => isEffect(event) && event.cause === index);
  const servers = recording.actors
    .filter(({ kind }) => kind === "server")
    .flatMap(({ id }) => events[Math.max(index, end)]?.getState(id) ?? [])
    .map((state) => ({
      state,
      log: logOwners.has(state.id) ? attempt(() => scene?.showLog?.(state.fixed)) : undefined,
    }));
  const logs = servers.flatMap(({ log }) => log ?? []);
  if (servers.length < 2 && logs.length === 0) return null;
  const renderButton = ({ state: { id, isUp, isPaused }, log }: (typeof servers)[number]) => (
    <button
      type="button"
      key={id}
      title="Show its fields"
      aria-pressed={id === selected}
      onClick={() => onSelect(id)}
    >
      <b>{toVisibleText(id)}</b>{" "}
      {isUp && !isPaused ? toVisibleText(log?.status ?? "") : <i>✕ {isUp ? "paused" : "down"}</i>}
    </button>
  );
  const blocked = listBlockedLinks(recording, index);
  return (
    <div class="cluster-summary" role="group" aria-label="The servers">
      {logs.length > 0 && (
        <>
          <div class="server-logs">
            <div>
              <p>Log after this event</p>
              {servers.filter(({ log }) => log).map(renderButton)}
            </div>
            <div tabindex={0}>
              <Logs logs={logs} />
            </div>
          </div>
          <p>{logs[0]?.legend}</p>
        </>
      )}
      <div class="server-names">{servers.filter(({ log }) => !log).map(renderButton)}</div>
      {blocked.length > 0 && <p>{toVisibleText(`Blocked links: ${blocked.join(", ")}`)}</p>}
    </div>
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
    4 + Math.max(7 * String(end).length, ...rows.flat().map((chip) => (chip ? getChipWidth(chip) : 0)));
  const getX = (column: number) => (column + 0.5) * pitch;
  const label = rows.map((row) => row.map((chip) => chip?.text ?? "none").join(", ")).join("; ");
  return (
    <Drawing
      width={Math.max(1, indexes.length) * pitch}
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
            chip && <ChipView chip={chip} x={getX(column)} y={headingHeight + (i + 0.5) * rowHeight} />,
        ),
      )}
    </Drawing>
  );
}

/** Lists the links that are blocked at an event, as "n1 → n2", or as "n1 ↔ n2" if both directions are. */
function listBlockedLinks({ events }: Recording, index: number): string[] {
  const blocked = new Map<string, readonly [string, string]>();
  for (const { kind, links = [] } of events.slice(0, index + 1))
    for (const link of links)
      if (kind === "cut") blocked.set(String(link), link);
      else blocked.delete(String(link));
  return [...blocked.values()].flatMap(([from, to]) => {
    if (!blocked.has(String([to, from]))) return `${from} → ${to}`;
    return from < to ? `${from} ↔ ${to}` : [];
  });
}
