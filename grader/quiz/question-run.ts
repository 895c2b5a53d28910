import type { QuestionDraw } from "#engine/course/question.ts";
import { formatTraceText, takeExcerpt } from "#engine/replay/trace-text.ts";
import { Stream } from "#lib/random";
import { type AnyApplication, type AnyNode, app, type Context, type NodeId, Simulation } from "#lib/sim";
import {
  buildRecording,
  formatTraceLines,
  listLineRows,
  Trace,
  type TraceLine,
  type TraceRow,
} from "#lib/trace";

/**
 * Selects the events that match any of its items. A string is a kind of event, a type of message, a participant, or
 * "app" for any application. An object has values for `kind`, `sender`, `receiver` and the fields of a message.
 */
export type EventMask = readonly (string | { readonly [field: string]: unknown })[];

function isSelected({ kind, actor, peer, payload }: TraceRow, filter: EventMask): boolean {
  const [sender, receiver] = kind === "send" ? [actor, peer] : [peer, actor];
  const fields = { ...Object(payload), kind, sender, receiver };
  const names = [kind, fields.type, actor, peer, [actor, peer].some((id) => id?.endsWith("'s app")) && "app"];
  const hasField = ([name, value]: [string, unknown]) =>
    JSON.stringify(fields[name]) === JSON.stringify(value);
  return filter.some((item) =>
    typeof item === "string" ? names.includes(item) : Object.entries(item).every(hasField),
  );
}

/** The cluster that a `QuestionRun` simulates, and the parts of its trace to show. */
export interface QuestionRunOptions {
  readonly nodes: { readonly [id: NodeId]: () => AnyNode };
  /** The IDs of standalone clients. Every node also has a local application, which needs no entry here. */
  readonly clients?: readonly NodeId[];
  readonly delayMs?: number | ((from: NodeId, to: NodeId) => number);
  readonly uncertaintyMs?: number;
  /** Keeps clocks accurate in every future, for protocols that depend on synchronized clocks. */
  readonly trustsClocks?: boolean;
  /** The fields of messages and disk writes to include in the trace. Defaults to all of them. */
  readonly show?: readonly string[];
  /** The events to omit because they are irrelevant to the question. */
  readonly hide?: EventMask;
}

interface ReceivedMessage<Message> {
  readonly from: NodeId;
  readonly ms: number;
  readonly message: Message;
}

/** A message that reached its destination. `to` is `app` if that was a node's local application. */
export interface DeliveredMessage<Message> {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly message: Message;
}

/** The interval at which a scripted client flushes its outbox. */
const pollMs = 5;
const pollTimer = "look";

/** A client or application that sends the messages in its outbox and records the ones that it receives. */
class ScriptedClient<Message> {
  readonly received: ReceivedMessage<Message>[] = [];
  readonly outbox: { readonly to: NodeId; readonly message: Message }[] = [];

  onStart(ctx: Context<Message, typeof pollTimer>): void {
    ctx.setTimer(pollTimer, pollMs);
  }

  onMessage(ctx: Context<Message, typeof pollTimer>, from: NodeId, message: Message): void {
    this.received.push({ from, ms: ctx.now, message });
  }

  onTimer(ctx: Context<Message, typeof pollTimer>): void {
    for (const { to, message } of this.outbox.splice(0)) ctx.send(to, message);
    ctx.setTimer(pollTimer, pollMs);
  }
}

/**
 * A small scripted simulation for a quiz question. A template drives it to the moment of the question, calls `stop`,
 * and continues to find the answer.
 *
 * The answer must not depend on timing, which the reader can't know. `stop` therefore perturbs the speed of nodes and
 * clocks differently in each future, which exposes ambiguous questions.
 */
export class QuestionRun<Message extends object> {
  readonly sim: Simulation;
  readonly #options: QuestionRunOptions;
  readonly #draw: QuestionDraw;
  readonly #trace: Trace;
  readonly #clients: ReadonlyMap<NodeId, ScriptedClient<Message>>;
  #before: readonly TraceLine[] = [];
  #isStopped = false;
  /** All messages delivered so far, including those between a node and its application. */
  readonly delivered: DeliveredMessage<Message>[] = [];
  /** An optional filter that returns true for the messages that the network should drop. */
  shouldDrop: ((from: NodeId, to: NodeId, message: Message) => boolean) | undefined;

  constructor(draw: QuestionDraw, options: QuestionRunOptions) {
    this.#draw = draw;
    this.#options = options;
    this.#trace = new Trace({ states: draw.recordings !== undefined });
    const ids = [...Object.keys(options.nodes), ...(options.clients ?? [])];
    this.#clients = new Map(ids.map((id) => [id, new ScriptedClient<Message>()]));
    const { delayMs, uncertaintyMs } = options;
    this.sim = new Simulation({
      seed: draw.seed,
      throwsOnFailure: false,
      nodes: options.nodes,
      applications: Object.fromEntries(this.#clients) as unknown as { [id: NodeId]: AnyApplication },
      ...(draw.isTraced ? { recorder: this.#trace } : {}),
      script: (_, { kind, from, node, inApp, message }) => {
        if (kind !== "message" || from === undefined) return;
        this.delivered.push({ from, to: inApp ? app : node, message: message as Message });
      },
      shouldDrop: (from, to, message) => this.shouldDrop?.(from, to, message as Message) ?? false,
      ...(delayMs === undefined ? {} : { delayMs }),
      ...(uncertaintyMs === undefined ? {} : { uncertaintyMs }),
    });
  }

  /** Queues a message from a client or application for its next poll. `to` defaults to the application's own node. */
  send(who: NodeId, message: Message, to = who): void {
    this.#getClient(who).outbox.push({ to, message });
  }

  /** Returns the messages that a client or application has received so far. */
  received(who: NodeId): readonly ReceivedMessage<Message>[] {
    return this.#getClient(who).received;
  }

  /** Runs the simulation for the given number of milliseconds. */
  advance(ms: number): void {
    this.sim.runUntil(this.sim.now + ms);
    this.#rejectFailedRun();
  }

  /** Runs the simulation until the condition holds. Returns false if it times out first. */
  runUntil(condition: () => boolean, timeoutMs = 5_000): boolean {
    if (!condition()) this.sim.runUntil(this.sim.now + timeoutMs, condition);
    this.#rejectFailedRun();
    return condition();
  }

  /** Partitions the given machines from all others, or heals the partition if `isPartitioned` is false. */
  partition(group: readonly NodeId[], isPartitioned = true): void {
    for (const a of group)
      for (const b of this.#clients.keys()) {
        if (group.includes(b)) continue;
        for (const [from, to] of [
          [a, b],
          [b, a],
        ] as const)
          isPartitioned ? this.sim.blockLink(from, to) : this.sim.unblockLink(from, to);
      }
  }

  /** Marks the moment of the question. Later events belong to the answer. */
  stop(): void {
    this.#before = this.#formatLines();
    this.#record(this.#before, 0);
    this.#isStopped = true;
    const { seed, future } = this.#draw;
    if (future === 0) return;
    const random = new Stream(seed, "future", future);
    for (const id of this.#clients.keys()) {
      this.sim.slowDown(id, random.int(8));
      if (id in this.#options.nodes && !this.#options.trustsClocks)
        this.sim.clock(id).drift(this.sim.now, 0.7 + 0.7 * random.next());
    }
  }

  /** The trace up to the moment of the question, including the messages that are in flight at that time. */
  get run(): string[] {
    return formatTraceText(this.#before.map(renumberFrom(0)));
  }

  /**
   * Returns the first lines of the trace after the question, optionally only for one machine. The first message to an
   * application is always included, because it is usually the answer.
   */
  next(maxLines = 8, machine?: NodeId): string[] {
    if (!this.#isStopped) return [];
    const involvesMachine = ({ actor, peer }: TraceLine) =>
      machine === undefined || machine === actor || machine === peer;
    const delivered = this.#before.filter(({ kind }) => kind !== "send").length;
    const after = this.#formatLines().slice(delivered).filter(involvesMachine);
    this.#record(after, this.#before.length);
    const lines = after.map(renumberFrom(this.#before.length));
    const firstReply = lines.find(({ kind, actor, peer }) =>
      (kind === "send" ? peer : actor)?.endsWith("'s app"),
    );
    return formatTraceText(takeExcerpt(lines, (line, i) => i < maxLines || line === firstReply));
  }

  /** Records the run so far. Only the given lines have event numbers, which are those that the question prints. */
  #record(lines: readonly TraceLine[], offset: number): void {
    if (!this.#draw.recordings) return;
    const numbers = new Map(lines.map(({ number }, i) => [number, offset + i + 1]));
    const recording = buildRecording(this.#trace, { nodes: Object.keys(this.#options.nodes) });
    const events = recording.events.map(({ number: original = 0, ...event }) => {
      const number = numbers.get(original);
      return number === undefined ? event : { ...event, number };
    });
    this.#draw.recordings.push({
      lines: lines.map(renumberFrom(offset)),
      recording: { ...recording, events },
    });
  }

  /** A run that has failed stops advancing, so a question that shows it would have a false answer, such as "no reply". */
  #rejectFailedRun(): void {
    const { failure } = this.sim;
    if (failure && this.#draw.isTraced) throw new Error(`The run for a question failed: ${failure.message}`);
  }

  #getClient(who: NodeId): ScriptedClient<Message> {
    return this.#clients.get(who) as ScriptedClient<Message>;
  }

  #formatLines(): TraceLine[] {
    const { show, hide = [] } = this.#options;
    const lines = formatTraceLines(
      this.#trace,
      show === undefined ? {} : { show: this.#filterPresentFields(show) },
    );
    const rows = listLineRows(this.#trace).map((row) => this.#trace.row(row));
    const isHidden = (row: TraceRow) => row.payload === pollTimer || isSelected(row, hide);
    return lines
      .filter(({ number }) => !isHidden(rows[number - 1] as TraceRow))
      .map((line) => (line.kind === "send" ? { ...line, note: "… in flight" } : line));
  }

  /** Drops the names of fields that never occur in the trace, which `formatTraceLines` would reject. */
  #filterPresentFields(show: readonly string[]): string[] {
    const text = JSON.stringify([...this.#trace.rows()].map(({ payload }) => payload));
    return show.filter((name) => new RegExp(`["/]${name}["/]`).test(text));
  }
}

/**
 * Numbers a question's lines consecutively. Other traces keep each event's number so that it can be found in a replay,
 * but a question has no replay, and gaps would hint at the events that it hides, such as a reply that is the answer.
 */
const renumberFrom = (before: number) => (line: TraceLine, i: number) => ({
  ...line,
  number: before + i + 1,
});
