/* Reads a cluster that is being played by hand, and says what the stage should show. */

import {
  type ClusterDriver,
  describeMove,
  findHandlingNode,
  type Move,
  type WaitingItem,
} from "#lib/harness";
import { type ActorSnapshot, app, DiskImage, type Effect, listFields, type SimEvent } from "#lib/sim";
import { joinWords } from "#lib/text";
import { formatMessage } from "#lib/trace";
import { type Chip, keepFirstRows, labelMessage, type MessageLabel, type ServerFace } from "../chip.ts";
import { summarize, summarizeMessage } from "../summarize.ts";
import type { StageAction, StageActor, StageItem, StageView } from "./stage-view.ts";

const dayMs = 86_400_000;

/** The state of an actor that a `StageLook` may show. */
export interface ShownActor {
  readonly id: string;
  /** The node's object, or undefined while it is down. */
  readonly node: object | undefined;
  /** The records on its disk that would survive a crash. */
  readonly durable: ReadonlyMap<string, unknown>;
  /** The records as the node sees them, including unsynced writes. */
  readonly written: ReadonlyMap<string, unknown>;
  /** The messages that it has sent to its application, oldest first. */
  readonly reports: readonly unknown[];
}

/** Makes a stage look like its subject. Wherever a method is missing or returns undefined, the stage quotes the raw data. */
export interface StageLook {
  /** Returns what an actor displays. A chip has room for about ten characters. */
  show?(actor: ShownActor): ServerFace | undefined;
  /** Returns the color of a message, request or report, and the fields to show after its type, in about 12 characters. */
  label?(message: object): MessageLabel | undefined;
  /**
   * The number of rows of chips in each half of a server.
   *
   * @default { memory: 2, disk: 2 }
   */
  readonly rows?: StageView["rows"];
}

/** The rules of a game on the stage. */
export interface StageRules {
  /** The moves to offer. */
  readonly moves: readonly Move[];
  /** The results of `listInterruptions` to offer. */
  readonly interruptions: readonly (Move & { readonly crashAfter: number })[];
  /** The nodes to draw as people, besides the clients of a scenario. */
  readonly people?: readonly string[];
  /** Whether to show each actor's clock, and when each timer is due. */
  readonly showsTime?: boolean;
}

const maxChipLength = 12;
/** The longest chip that fits below a person in the narrowest column. */
const maxReportLength = 11;
const maxLabelLength = 18;
/** A runaway timer can leave thousands of messages waiting. Only an actor's oldest are shown, and likewise its timers. */
const maxItemsPerKind = 40;

/** Describes the current state of a cluster, the moves that it offers, and the effects of the latest one. */
export function describeStage(cluster: ClusterDriver, rules: StageRules, look: StageLook = {}): StageView {
  const rows = look.rows ?? { memory: 2, disk: 2 };
  const label = (value: unknown): Chip => toMessageChip(value, look);
  // The timers of a scenario's clients and applications only pace the test. They fire as time passes.
  const nodes = new Set(cluster.actors.flatMap(({ name, role }) => (role === "node" ? name : [])));
  const waiting = cluster.waiting.filter(({ node, move }) => move.kind !== "fire" || nodes.has(node));
  // A node's application appears only while it has something to do.
  const snapshots = cluster.actors.filter(
    ({ name, role }) => role !== "app" || waiting.some(({ node }) => node === name),
  );
  const movesByItem = Map.groupBy(rules.moves, getItemKey);
  const actors = snapshots.map((snapshot): StageActor => {
    const { name: id, role, isUp, isPaused } = snapshot;
    const isPerson = role !== "node" || (rules.people?.includes(id) ?? false);
    const shown = toShownActor(cluster, snapshot);
    const quote = () =>
      isPerson ? { memory: showReports(shown.reports.slice(-2).map(label)) } : quoteState(shown, rows);
    return {
      id,
      isPerson,
      state: isUp ? (isPaused ? "paused" : "up") : "down",
      face: look.show?.(shown) ?? quote(),
      ...(rules.showsTime && role === "node" && { clock: formatSeconds(cluster.readClock(id)) }),
      items: listShownItems(waiting, id).map((item) =>
        describeItem(item, label(item.value), cluster, rules, movesByItem),
      ),
      actions: rules.moves.flatMap((move) =>
        "node" in move && !("type" in move) && move.node === id ? toAction(move, capitalize(move.kind)) : [],
      ),
    };
  });
  const last = cluster.moves.at(-1);
  const activeId = last && findHandlingNode(last);
  return {
    actors,
    rows,
    actions: rules.moves.flatMap((move) =>
      move.kind === "advance" ? toAction(move, describeMove(move)) : [],
    ),
    interruptions: rules.interruptions.map((move) => {
      const effect = findHandlerEvent(cluster)?.effects[move.crashAfter - 1] as Effect;
      const text = `after it ${describeEffects([effect], (value) => label(value).text)[0]}`;
      return { move, text, description: `Crash ${activeId} ${text}` };
    }),
    ...(activeId !== undefined && { activeId }),
    caption: last ? narrate(cluster, last, label) : "",
  };
}

function findHandlerEvent(cluster: ClusterDriver): SimEvent | undefined {
  const last = cluster.moves.at(-1);
  const node = last && findHandlingNode(last);
  const kind = last?.kind === "fire" ? "timer" : last?.kind === "restart" ? "restart" : "message";
  const events = cluster.lastEvents.filter(
    (event) => event.node === node && !event.inApp && event.kind === kind,
  );
  // Overdue timers come before the move's own, and messages from the node's application after it.
  return kind === "timer" ? events.at(-1) : events[0];
}

/** Lists the variants of the latest move in which its node crashes after a write, a sync or a send, if `offered` lets it crash. */
export function listInterruptions(cluster: ClusterDriver, offered: readonly Move[]) {
  const last = cluster.moves.at(-1);
  const event = findHandlerEvent(cluster);
  if (!last || !event || !offered.some((move) => move.kind === "crash" && move.node === event.node))
    return [];
  // A crash after the last effect interrupts nothing. It is a move of its own, as it is for the model checker.
  return event.effects
    .slice(0, -1)
    .flatMap(({ effect }, i) =>
      effect === "write" || effect === "sync" || effect === "send" ? { ...last, crashAfter: i + 1 } : [],
    );
}

/** Describes a move for a button. `name` is what to call its message or timer. */
export function toAction(move: Move, text: string, name?: string): StageAction {
  return { move, text, description: describeMove(move, name) };
}

function listShownItems(waiting: readonly WaitingItem[], actor: string): WaitingItem[] {
  const counts = new Map<Move["kind"], number>();
  return waiting.filter(({ node, move: { kind } }) => {
    if (node !== actor) return false;
    const count = (counts.get(kind) ?? 0) + 1;
    counts.set(kind, count);
    return count <= maxItemsPerKind;
  });
}

/** Returns a key that all the moves on one waiting item share, such as the delivery and the loss of a message. */
function getItemKey({ kind, ...fields }: Move): string {
  return JSON.stringify(["from" in fields ? "" : kind, fields]);
}

function describeItem(
  item: WaitingItem,
  chip: Chip,
  { now }: ClusterDriver,
  rules: StageRules,
  movesByItem: ReadonlyMap<string, readonly Move[]>,
): StageItem {
  const { id, move, value, dueMs = now } = item;
  const actions = (movesByItem.get(getItemKey(move)) ?? []).map((offered) =>
    toAction(offered, capitalize(offered.kind), chip.text),
  );
  const common = { id, chip, contents: formatMessage(value), actions };
  if ("from" in move) return { ...common, kind: "message", from: move.from, detail: `from ${move.from}` };
  if (move.kind === "request") return { ...common, kind: "request", detail: "start" };
  const due = dueMs > now ? `in ${formatSeconds(dueMs - now)}` : "due";
  return { ...common, kind: "timer", detail: rules.showsTime ? `timer, ${due}` : "timer" };
}

function toShownActor(cluster: ClusterDriver, { name, node, durable, unsynced }: ActorSnapshot): ShownActor {
  const written = new DiskImage();
  for (const [key, value] of durable.records) written.records.set(key, value);
  for (const change of unsynced) written.apply(change);
  return {
    id: name,
    node,
    durable: durable.records,
    written: written.records,
    reports: cluster.sentToApp(name),
  };
}

function quoteState({ node, durable, written }: ShownActor, rows: StageView["rows"]): ServerFace {
  const toChip = (name: string, value: unknown, look: Chip["look"]): Chip[] => [
    { text: `${name} ${summarize(toPlainValue(value), maxChipLength)}`, look },
  ];
  const memory = listFields(node ?? {}).map(([name, value]) => toChip(name.replace("#", ""), value, "plain"));
  const disk = [...written].map(([key, value]) =>
    toChip(key, value, durable.get(key) === value ? undefined : "ghost"),
  );
  return { memory: keepFirstRows(memory, rows.memory), disk: keepFirstRows(disk, rows.disk) };
}

function toPlainValue(value: unknown): unknown {
  if (value instanceof Map) return Object.fromEntries(value);
  return value instanceof Set ? [...value] : value;
}

function toMessageChip(value: unknown, look: StageLook): Chip {
  if (typeof value !== "object" || value === null || Array.isArray(value))
    return { text: summarize(value, maxLabelLength) };
  const label = look.label?.(value);
  return label ? labelMessage(value, label) : { text: summarizeMessage(value, maxLabelLength) };
}

/** A person has two rows. If the reports are too long for one each, the latest gets both: its name, and then its fields. */
function showReports(reports: readonly Chip[]): Chip[][] {
  if (reports.every(({ text }) => text.length <= maxReportLength)) return reports.map((chip) => [chip]);
  const latest = reports.at(-1) as Chip;
  const [name = "", ...fields] = latest.text.split(" ");
  if (fields.length === 0) return [[latest]];
  return [[{ text: name, look: "plain" }], [{ ...latest, text: fields.join(" ") }]];
}

/** A caption has room for the first few events of a move. */
const maxSentences = 3;

function narrate(cluster: ClusterDriver, move: Move, label: (value: unknown) => Chip): string {
  const name = (value: unknown) => {
    const { text, tone = "ink" } = label(value);
    return `{${tone}:${text.replace(/[{}]/g, "") || "…"}}`;
  };
  const events = cluster.lastEvents.filter(
    ({ inApp, effects }) => !inApp || effects.some(({ effect }) => effect === "send"),
  );
  const sentences = events.map((event) => narrateEvent(event, name));
  if (move.kind === "fire" && sentences.length > maxSentences)
    return ["Earlier timers fire first.", ...sentences.slice(1 - maxSentences)].join(" ");
  const more = sentences.length > maxSentences ? ["More follows."] : [];
  return [...narrateMove(move), ...sentences.slice(0, maxSentences), ...more].join(" ");
}

/** Describes the part of a move that is no event. */
export function narrateMove(move: Move): string[] {
  switch (move.kind) {
    case "drop":
      return [`The network {fault:loses} ${move.from}'s ${move.type} to ${move.to}.`];
    case "advance":
      if (move.ms > dayMs && move.ms % dayMs === 0) return [`The time is ${move.ms / dayMs} days later.`];
      return [`The time is ${formatSeconds(move.ms)} later.`];
    case "pause":
      return [`${move.node} is {fault:paused}, and won't notice.`];
    case "resume":
      return [`${move.node} carries on where it stopped.`];
    case "cut":
      return [`${move.from} and ${move.to} {fault:can't reach each other}.`];
    case "heal":
      return [`${move.from} and ${move.to} can reach each other again.`];
    default:
      return [];
  }
}

/** Describes an event and its effects in one sentence. */
export function narrateEvent(
  { kind, node, inApp, from, message, timer, effects }: Omit<SimEvent, "index" | "ms">,
  name: (value: unknown) => string,
) {
  const actor = inApp ? `${node}'s app` : node;
  if (kind === "crash") return `${actor} {fault:crashes}, and loses its memory.`;
  // A client that merely passes a reply on to its user would have the caption say everything twice.
  const isEcho = (effect: Effect) =>
    kind === "message" &&
    effect.effect === "send" &&
    effect.to === app &&
    name(effect.message) === name(message);
  const clauses = describeEffects(
    effects.filter((effect) => !isEcho(effect)),
    name,
  );
  if (kind === "timer")
    return `${actor}'s timer fires${clauses.length > 0 ? `, and ${actor} ${joinWords(clauses)}` : `: ${name(timer)}`}.`;
  if (kind !== "message") return `${actor} ${joinWords([`${kind}s`, ...clauses])}.`;
  const received = from === app ? `starts ${name(message)}` : `receives ${name(message)} from ${from}`;
  return `${actor} ${joinWords([received, ...clauses])}.`;
}

/** Returns a clause for each write, sync and send. Those that only repeat the previous one, to another receiver, are merged. */
export function describeEffects(effects: readonly Effect[], name: (value: unknown) => string): string[] {
  const clauses: { text: string; receivers: string[] }[] = [];
  for (const effect of effects) {
    const text = describeEffect(effect, name);
    if (text === undefined) continue;
    if (clauses.at(-1)?.text !== text) clauses.push({ text, receivers: [] });
    if (effect.effect === "send" && effect.to !== app) clauses.at(-1)?.receivers.push(effect.to);
  }
  return clauses.map(({ text, receivers }) =>
    receivers.length > 0 ? `${text} to ${joinWords(receivers)}` : text,
  );
}

function describeEffect(effect: Effect, name: (value: unknown) => string): string | undefined {
  if (effect.effect === "send") return `${effect.to === app ? "reports" : "sends"} ${name(effect.message)}`;
  if (effect.effect === "sync") return "syncs";
  return effect.effect === "write" ? "writes to disk" : undefined;
}

function formatSeconds(ms: number): string {
  return ms % 100 === 0 ? `${ms / 1000} s` : `${ms} ms`;
}

function capitalize(word: string): string {
  return word.charAt(0).toUpperCase() + word.slice(1);
}
