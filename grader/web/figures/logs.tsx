import { usePlayheadValue } from "./playhead.ts";
import type { RunViewProps } from "./run-views.tsx";
import type { Timeline } from "./timeline.ts";

/** A logs style holds a chapter's settings for drawing replicated logs. */
export interface LogsStyle {
  /** Returns the servers whose logs are drawn, in display order. */
  nodes(timeline: Timeline): readonly string[];
  /** Returns a log entry's label and its term, which determines its color. */
  entry(text: string): { readonly term: number; readonly text: string };
  /** Returns the term in which a server is the leader at the given time, or undefined if it isn't a leader. */
  leaderTerm(timeline: Timeline, node: string, ms: number): number | undefined;
  /** Returns the index of the last entry that a server knows to be committed at the given time. */
  commitIndex(timeline: Timeline, node: string, ms: number): number;
}

/** Returns the formatted entries of a server's log at this time. */
export function readLog(timeline: Timeline, id: string, ms: number): string[] {
  // Some logs begin with entry 0, and others with entry 1.
  const first = timeline.run.changes.some(({ field }) => field === "log[0]") ? 0 : 1;
  const entries: string[] = [];
  for (let index = first; ; index++) {
    const text = timeline.field(id, `log[${index}]`, ms);
    if (text === undefined) return entries;
    entries.push(text);
  }
}

/** Draws each server's log as a row of squares, one per entry. Committed entries are filled. */
export function Logs({ timeline, playhead, style }: RunViewProps & { readonly style: LogsStyle }) {
  const version = usePlayheadValue(playhead, ({ ms }) => timeline.version(ms));
  const ms = version === 0 ? 0 : (timeline.times[version - 1] as number);
  const nodes = style.nodes(timeline);
  const logs = nodes.map((id) => readLog(timeline, id, ms));
  const last = Math.max(4, ...logs.map((log) => log.length));
  const indexes = Array.from({ length: Math.min(last, 12) }, (_, i) => Math.max(1, last - 11) + i);
  return (
    <table class="logs">
      <thead>
        <tr>
          <th />
          {indexes.map((index) => (
            <th key={index}>{index}</th>
          ))}
        </tr>
      </thead>
      <tbody>
        {nodes.map((id, i) => {
          const sure = style.commitIndex(timeline, id, ms);
          const isUp = timeline.isUp(id, ms);
          const term = isUp ? style.leaderTerm(timeline, id, ms) : undefined;
          return (
            <tr key={id} class={isUp ? "" : "down"}>
              <th scope="row" class={term === undefined ? "" : `leads t${term % 10}`}>
                {id}
              </th>
              {indexes.map((index) => {
                const written = logs[i]?.[index - 1];
                const entry = written === undefined ? undefined : style.entry(written);
                const className = entry ? `t${entry.term % 10}${index <= sure ? " committed" : ""}` : "none";
                return (
                  <td key={index} title={written} class={className}>
                    {entry?.text}
                  </td>
                );
              })}
            </tr>
          );
        })}
      </tbody>
    </table>
  );
}
