/* Formats one handler for `npm run replay`, with what the book and the viewer show: its effects, the node's fields, and its lines. */
import { pluralize } from "#lib/text";
import {
  describeHandler,
  type FieldValues,
  formatValue,
  getNodeHistory,
  type HandlerAction,
  listDifferences,
  type NodeHistory,
  quoteExecutedCode,
  type RecordedEvent,
  type Recording,
} from "#lib/trace";
import { listExecutedSources } from "./failure-report.ts";

const maxValueLength = 100;
const maxChangedFields = 20;
const maxUnchangedFields = 12;
/** The number of a field's latest changes whose events are named. */
const maxEvents = 6;

/**
 * Returns the lines that describe the handler or the crash with this index in a recording.
 *
 * @param opening The words that introduce it, such as "Event 12".
 */
export function formatHandlerDetails(recording: Recording, index: number, opening: string): string[] {
  const event = recording.events[index] as RecordedEvent;
  const { trigger, actions, remarks } = describeHandler(recording, index);
  const code = quoteExecutedCode(event.executed, listExecutedSources(recording));
  const history = getNodeHistory(recording, event.actor);
  const transition = history.findTransition(index);
  const all = transition && !recording.lacksMemory ? history.listFields(transition, code) : [];
  const fields = all.filter(({ isSetting }) => !isSetting);
  const settings = all.flatMap(({ isSetting, name }) => (isSetting ? `${name}, which never changes` : []));
  const changed = fields.filter(({ isChanged }) => isChanged);
  const unchanged = fields.filter(({ isChanged }) => !isChanged);
  const formatFields = (some: readonly FieldValues[], maxCount: number) => [
    ...some
      .slice(0, maxCount)
      .flatMap((field) => formatField(field, listEarlierEvents(history, field, index))),
    ...(some.length > maxCount ? [`and ${pluralize(some.length - maxCount, "other field")}`] : []),
  ];
  const ran = Object.entries(event.executed?.lines ?? {}).map(
    ([file, lines]) => `${file}:${formatRanges(lines)}`,
  );
  return [
    `${opening}:`,
    `  ${formatAction(trigger)}`,
    ...actions.map((action) => `  ${action.isRejected ? "✗" : "→"} ${formatAction(action)}`),
    ...remarks.map((text) => `  ${text}`),
    ...(recording.lacksMemory ? ["  This run is too long to record the nodes' fields."] : []),
    ...formatSection(`What changed on ${event.actor}:`, formatFields(changed, maxChangedFields)),
    ...formatSection(changed.length > 0 ? "What else it holds:" : `What ${event.actor} holds:`, [
      ...formatFields(unchanged, maxUnchangedFields),
      ...settings,
    ]),
    ...formatSection("The lines that ran:", ran),
  ];
}

function formatSection(heading: string, lines: readonly string[]): string[] {
  return lines.length === 0 ? [] : [`  ${heading}`, ...lines.map((line) => `    ${line}`)];
}

function formatAction({ verb, value, rest, isRejected }: HandlerAction): string {
  return [verb, value, rest].filter(Boolean).join(" ") + (isRejected ? ", which the test rejected" : "");
}

function formatField(
  { name, before, after, isChanged, isUnsynced }: FieldValues,
  events: readonly number[],
): string[] {
  const format = (value: unknown) => (value === undefined ? "none" : formatValue(value, maxValueLength));
  const lines = isChanged
    ? listDifferences(before, after, maxValueLength / 2)
        .slice(0, maxChangedFields)
        .map(({ path, before, after }) => `${name}${path}: ${format(before)} → ${format(after)}`)
    : [`${name} = ${format(after)}`];
  const latest = `${events.length > maxEvents ? "…, " : ""}${events.slice(-maxEvents).join(", ")}`;
  const notes = [
    isUnsynced && "not synced",
    events.length > 0 &&
      `${isChanged ? `${name} also ` : ""}changed in ${events.length === 1 ? "event" : "events"} ${latest}`,
  ].filter(Boolean);
  return notes.length === 0 ? lines : lines.with(-1, `${lines.at(-1)}  (${notes.join("; ")})`);
}

function listEarlierEvents(history: NodeHistory, field: FieldValues, index: number): number[] {
  return history
    .listChanges(field)
    .flatMap(({ transition }) => (transition.index < index ? (transition.event.number ?? []) : []));
}

/** Formats ascending numbers as in "3-5, 9". */
function formatRanges(numbers: readonly number[]): string {
  const firsts = numbers.filter((number, i) => numbers[i - 1] !== number - 1);
  const lasts = numbers.filter((number, i) => numbers[i + 1] !== number + 1);
  return firsts.map((first, i) => (first === lasts[i] ? String(first) : `${first}-${lasts[i]}`)).join(", ");
}
