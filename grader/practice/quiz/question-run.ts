import { Stream } from "#lib/random";
import { type AnyApplication, type AnyNode, app, type Context, type NodeId, Simulation } from "#lib/sim";
import { formatTraceLines, type ToldLine, Trace } from "#lib/trace";
import type { Draw } from "../../course/question.ts";
import { runText } from "../../replay/trace-text.ts";

export interface PlayOptions {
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

interface Heard<Message> {
  readonly from: NodeId;
  readonly ms: number;
  readonly message: Message;
}

export interface Arrived<Message> {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly message: Message;
}

/** How often an application looks whether it has something to say. */
const lookMs = 5;
const look = "look";

/** An application or a client that says what it is told to say. */
class Voice<Message> {
  readonly heard: Heard<Message>[] = [];
  readonly wishes: { readonly to: NodeId; readonly message: Message }[] = [];

  onStart(ctx: Context<Message, typeof look>): void {
    ctx.setTimer(look, lookMs);
  }

  onMessage(ctx: Context<Message, typeof look>, from: NodeId, message: Message): void {
    this.heard.push({ from, ms: ctx.now, message });
  }

  onTimer(ctx: Context<Message, typeof look>): void {
    for (const { to, message } of this.wishes.splice(0)) ctx.send(to, message);
    ctx.setTimer(look, lookMs);
  }
}

/**
 * A small run for a question. It is played up to the moment of the question, `stop`. What comes then must not depend on how quick the
 * network and the clocks are, because a reader can't know that: so in each future they are different.
 */
export class QuestionRun<Message extends object> {
  readonly sim: Simulation;
  readonly #options: PlayOptions;
  readonly #draw: Draw;
  readonly #trace = new Trace();
  readonly #voices: ReadonlyMap<NodeId, Voice<Message>>;
  #before: readonly ToldLine[] = [];
  #isStopped = false;
  /** Every message that has arrived at another machine, and every message between a node and its application. */
  readonly arrived: Arrived<Message>[] = [];
  /** Says of a message that it is lost. */
  loses: ((from: NodeId, to: NodeId, message: Message) => boolean) | undefined;

  constructor(draw: Draw, options: PlayOptions) {
    this.#draw = draw;
    this.#options = options;
    const ids = [...Object.keys(options.nodes), ...(options.clients ?? [])];
    this.#voices = new Map(ids.map((id) => [id, new Voice<Message>()]));
    const { delayMs, uncertaintyMs } = options;
    this.sim = new Simulation({
      seed: draw.seed,
      nodes: options.nodes,
      applications: Object.fromEntries(this.#voices) as unknown as { [id: NodeId]: AnyApplication },
      ...(draw.isTold ? { recorder: this.#trace } : {}),
      script: (_, { kind, from, node, inApp, message }) => {
        if (kind !== "message" || from === undefined) return;
        this.arrived.push({ from, to: inApp ? app : node, message: message as Message });
      },
      loses: (from, to, message) => this.loses?.(from, to, message as Message) ?? false,
      ...(delayMs === undefined ? {} : { delayMs }),
      ...(uncertaintyMs === undefined ? {} : { uncertaintyMs }),
    });
  }

  /** The client, or the application beside the node, says this soon: to its own node unless told. */
  say(who: NodeId, message: Message, to = who): void {
    this.#voice(who).wishes.push({ to, message });
  }

  /** What a client, or the application beside a node, has heard so far. */
  heard(who: NodeId): readonly Heard<Message>[] {
    return this.#voice(who).heard;
  }

  pass(ms: number): void {
    this.sim.runUntil(this.sim.now + ms);
  }

  /** Goes on until this holds after an event. False if it doesn't come about within so many ms. */
  until(holds: () => boolean, mostMs = 5_000): boolean {
    if (!holds()) this.sim.runUntil(this.sim.now + mostMs, holds);
    return holds();
  }

  /** All links between these machines and the others are cut, or mended. */
  part(some: readonly NodeId[], isCut = true): void {
    for (const a of some)
      for (const b of this.#voices.keys()) {
        if (some.includes(b)) continue;
        for (const [from, to] of [
          [a, b],
          [b, a],
        ] as const)
          isCut ? this.sim.cut(from, to) : this.sim.mend(from, to);
      }
  }

  /** The moment of the question. */
  stop(): void {
    this.#before = this.#lines();
    this.#isStopped = true;
    const { seed, future } = this.#draw;
    if (future === 0) return;
    const random = new Stream(seed, "future", future);
    for (const id of this.#voices.keys()) {
      this.sim.slow(id, random.int(8));
      if (id in this.#options.nodes && !this.#options.trustsClocks)
        this.sim.clock(id).drift(this.sim.now, 0.7 + 0.7 * random.next());
    }
  }

  /** The run up to the question. What is on its way then is told, too. */
  get run(): string[] {
    return runText(this.#before.map(numbered(0)));
  }

  /**
   * The first lines of what came after it: all of them, or those of one machine. The first word to an application is told even if it comes
   * later, because mostly that is the answer.
   */
  next(most = 8, of?: NodeId): string[] {
    if (!this.#isStopped) return [];
    const isOf = ({ who }: ToldLine) => of === undefined || who.split(" ").includes(of);
    const arrived = this.#before.filter(({ note }) => note !== onItsWay).length;
    const lines = this.#lines().slice(arrived).filter(isOf).map(numbered(this.#before.length));
    const word = lines.find(({ who }) => who.endsWith("'s app"));
    return runText(lines.filter((line, i) => i < most || line === word));
  }

  #voice(who: NodeId): Voice<Message> {
    return this.#voices.get(who) as Voice<Message>;
  }

  #lines(): ToldLine[] {
    const { show, hide } = this.#options;
    const lines = formatTraceLines(this.#trace, show === undefined ? {} : { show: this.#present(show) });
    return lines
      .filter(({ who, what }) => what !== `timer ${look}` && !hide?.test(`${who}  ${what}`))
      .map((line) => (line.note === "on its way at the end" ? { ...line, note: onItsWay } : line));
  }

  /** A teller wants every field that it shall show to be there. */
  #present(show: readonly string[]): string[] {
    const text = JSON.stringify([...this.#trace.rows()].map(({ payload }) => payload));
    return show.filter((name) => new RegExp(`["/]${name}["/]`).test(text));
  }
}

const onItsWay = "… on its way";

const numbered = (before: number) => (line: ToldLine, i: number) => ({ ...line, number: before + i + 1 });
