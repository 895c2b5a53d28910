import { Stream } from "#lib/random";
import { type AnyApplication, type AnyNode, app, type Context, type NodeId, Simulation } from "#lib/sim";
import { formatTraceLines, Trace, type TraceLine } from "#lib/trace";
import type { QuestionDraw } from "../../course/question.ts";
import { formatTraceText } from "../../replay/trace-text.ts";

export interface QuestionRunOptions {
  readonly nodes: { readonly [id: NodeId]: () => AnyNode };
  /** Clients with a machine of their own. Beside each node there is an application anyway. */
  readonly clients?: readonly NodeId[];
  readonly delayMs?: number | ((from: NodeId, to: NodeId) => number);
  readonly uncertaintyMs?: number;
  /** Whether all clocks stay right in every future: for protocols that trust them. */
  readonly trustsClocks?: boolean;
  /** Of messages and writes, only these fields are told; all unless told. */
  readonly show?: readonly string[];
  /** Lines that say nothing about the question. */
  readonly hide?: RegExp;
}

interface ReceivedMessage<Message> {
  readonly from: NodeId;
  readonly ms: number;
  readonly message: Message;
}

export interface DeliveredMessage<Message> {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly message: Message;
}

/** How often an application looks whether it has something to say. */
const pollMs = 5;
const pollTimer = "look";

/** An application or a client that says what it is told to say. */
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
 * A small run for a question. It is played up to the moment of the question, `stop`. What comes then must not depend on how quick the
 * network and the clocks are, because a reader can't know that: so in each future they are different.
 */
export class QuestionRun<Message extends object> {
  readonly sim: Simulation;
  readonly #options: QuestionRunOptions;
  readonly #draw: QuestionDraw;
  readonly #trace = new Trace();
  readonly #clients: ReadonlyMap<NodeId, ScriptedClient<Message>>;
  #before: readonly TraceLine[] = [];
  #isStopped = false;
  /** Every message that has arrived at another machine, and every message between a node and its application. */
  readonly delivered: DeliveredMessage<Message>[] = [];
  /** Says of a message that it is lost. */
  loses: ((from: NodeId, to: NodeId, message: Message) => boolean) | undefined;

  constructor(draw: QuestionDraw, options: QuestionRunOptions) {
    this.#draw = draw;
    this.#options = options;
    const ids = [...Object.keys(options.nodes), ...(options.clients ?? [])];
    this.#clients = new Map(ids.map((id) => [id, new ScriptedClient<Message>()]));
    const { delayMs, uncertaintyMs } = options;
    this.sim = new Simulation({
      seed: draw.seed,
      nodes: options.nodes,
      applications: Object.fromEntries(this.#clients) as unknown as { [id: NodeId]: AnyApplication },
      ...(draw.isTraced ? { recorder: this.#trace } : {}),
      script: (_, { kind, from, node, inApp, message }) => {
        if (kind !== "message" || from === undefined) return;
        this.delivered.push({ from, to: inApp ? app : node, message: message as Message });
      },
      shouldDrop: (from, to, message) => this.loses?.(from, to, message as Message) ?? false,
      ...(delayMs === undefined ? {} : { delayMs }),
      ...(uncertaintyMs === undefined ? {} : { uncertaintyMs }),
    });
  }

  /** The client, or the application beside the node, says this soon: to its own node unless told. */
  send(who: NodeId, message: Message, to = who): void {
    this.#getClient(who).outbox.push({ to, message });
  }

  /** What a client, or the application beside a node, has heard so far. */
  received(who: NodeId): readonly ReceivedMessage<Message>[] {
    return this.#getClient(who).received;
  }

  advance(ms: number): void {
    this.sim.runUntil(this.sim.now + ms);
  }

  /** Goes on until this holds after an event. False if it doesn't come about within so many ms. */
  runUntil(holds: () => boolean, timeoutMs = 5_000): boolean {
    if (!holds()) this.sim.runUntil(this.sim.now + timeoutMs, holds);
    return holds();
  }

  /** All links between these machines and the others are cut, or mended. */
  partition(some: readonly NodeId[], isPartitioned = true): void {
    for (const a of some)
      for (const b of this.#clients.keys()) {
        if (some.includes(b)) continue;
        for (const [from, to] of [
          [a, b],
          [b, a],
        ] as const)
          isPartitioned ? this.sim.blockLink(from, to) : this.sim.unblockLink(from, to);
      }
  }

  /** The moment of the question. */
  stop(): void {
    this.#before = this.#formatLines();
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

  /** The run up to the question. What is on its way then is told, too. */
  get run(): string[] {
    return formatTraceText(this.#before.map(renumberFrom(0)));
  }

  /**
   * The first lines of what came after it: all of them, or those of one machine. The first word to an application is told even if it comes
   * later, because mostly that is the answer.
   */
  next(maxLines = 8, of?: NodeId): string[] {
    if (!this.#isStopped) return [];
    const isOf = ({ who }: TraceLine) => of === undefined || who.split(" ").includes(of);
    const delivered = this.#before.filter(({ note }) => note !== inFlightNote).length;
    const lines = this.#formatLines().slice(delivered).filter(isOf).map(renumberFrom(this.#before.length));
    const word = lines.find(({ who }) => who.endsWith("'s app"));
    return formatTraceText(lines.filter((line, i) => i < maxLines || line === word));
  }

  #getClient(who: NodeId): ScriptedClient<Message> {
    return this.#clients.get(who) as ScriptedClient<Message>;
  }

  #formatLines(): TraceLine[] {
    const { show, hide } = this.#options;
    const lines = formatTraceLines(
      this.#trace,
      show === undefined ? {} : { show: this.#filterPresentFields(show) },
    );
    return lines
      .filter(({ who, what }) => what !== `timer ${pollTimer}` && !hide?.test(`${who}  ${what}`))
      .map((line) => (line.note === "still in flight" ? { ...line, note: inFlightNote } : line));
  }

  /** A teller wants every field that it shall show to be there. */
  #filterPresentFields(show: readonly string[]): string[] {
    const text = JSON.stringify([...this.#trace.rows()].map(({ payload }) => payload));
    return show.filter((name) => new RegExp(`["/]${name}["/]`).test(text));
  }
}

const inFlightNote = "… on its way";

const renumberFrom = (before: number) => (line: TraceLine, i: number) => ({
  ...line,
  number: before + i + 1,
});
