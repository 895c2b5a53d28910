/* Simulates a system's nodes, and plays their clients and peers. */
import { type Application, type NodeId, Simulation, type SimulationOptions } from "#lib/sim";
import { AssertionFailure } from "../assert.ts";
import { varyNumber } from "../values.ts";
import type {
  ClientStep,
  LongOutage,
  MessageLoss,
  MessageMatcher,
  SendAsPeer,
  ServingSystem,
} from "./definition.ts";

/** An operation, as its client saw it. */
export interface AttemptedOperation<Message> {
  readonly noun: string;
  readonly startMs: number;
  outcome: "waiting" | "served" | "failed";
  /** Its latest request, and the reply to that. */
  request?: Message | undefined;
  reply?: Message | undefined;
  /** The time of its latest request or reply. */
  lastMs: number;
}

interface WaitingOperation<Message> {
  readonly steps: Iterator<ClientStep<Message>, unknown, Message>;
  readonly step: ClientStep<Message>;
}

const maxRetryMs = 5_000;

type ClientOptions = Pick<SimulationOptions, "seed" | "adversary" | "syncMs" | "delayMs" | "recorder">;

export class LifeClients<Message, Life extends ServingSystem<Message> = ServingSystem<Message>> {
  readonly life: Life;
  readonly sim: Simulation;
  readonly attempts: AttemptedOperation<Message>[] = [];
  readonly #waiting = new Map<AttemptedOperation<Message>, WaitingOperation<Message>>();
  /** Otherwise, replies that were recorded at home would pass in a class. */
  readonly #idOffset = varyNumber(0, 0, 1000);
  #outage: LongOutage<Message> | undefined;
  /** The message that is being lost, and the links on which it has been. */
  #loss: { readonly message: Partial<Message>; readonly links: Set<string> } | undefined;

  constructor(define: (send: SendAsPeer<Message>) => Life, options: ClientOptions) {
    this.life = define((from, message) => this.#send(from, message));
    const { nodes, peers = [], invariants = [], poll } = this.life;
    const ids = [...Object.keys(nodes), ...peers];
    this.sim = new Simulation({
      ...options,
      nodes,
      invariants,
      applications: Object.fromEntries(ids.map((id) => [id, this.#createApplication(id)])),
      shouldDrop: (from, to, message) => this.#shouldDrop(from, to, message as Message),
      throwsOnFailure: false,
    });
    this.sim.runUntil(0);
    this.life.start?.();
    if (poll) this.#pollForever(poll);
  }

  /** Whether every operation has ended. */
  get isIdle(): boolean {
    return this.#waiting.size === 0;
  }

  start(noun: string): AttemptedOperation<Message> {
    const attempt: AttemptedOperation<Message> = {
      noun,
      startMs: this.sim.now,
      lastMs: this.sim.now,
      outcome: "waiting",
    };
    const steps = this.life.operations[noun]?.(this.#idOffset + this.attempts.push(attempt)) ?? [];
    this.#takeStep(attempt, steps[Symbol.iterator]());
    return attempt;
  }

  /** Performs an operation that loses a message on each link, and waits up to `ms` for it. */
  attemptWithLoss({ operation, message }: MessageLoss<Message>, ms: number): AttemptedOperation<Message> {
    this.#loss = { message, links: new Set() };
    const attempt = this.start(operation);
    this.wait(ms, () => attempt.outcome !== "waiting");
    this.#loss = undefined;
    return attempt;
  }

  #shouldDrop(from: NodeId, to: NodeId, message: Message): boolean {
    if (this.#outage?.drops?.(message, from, to)) return true;
    const loss = this.#loss;
    if (!loss || !matches(loss.message, message, to) || loss.links.has(`${from} ${to}`)) return false;
    loss.links.add(`${from} ${to}`);
    return true;
  }

  /** Runs for `ms`, or until `isDone`. Then the clients give up, unless they resend their requests. */
  wait(ms: number, isDone?: () => boolean): void {
    const { sim } = this;
    sim.runUntil(sim.now + ms, isDone);
    if (sim.failure) throw sim.failure.error ?? AssertionFailure.fromRun(sim.failure);
    for (const [attempt, { step }] of this.#waiting) if (!step.retryMs) this.#finish(attempt, "failed");
  }

  beginOutage(outage: LongOutage<Message>): void {
    this.#outage = outage;
    outage.begin?.();
    this.sim.note("", `outage: ${outage.description}`);
    for (const id of outage.paused ?? []) this.sim.pause(id);
    for (const id of outage.crashed ?? []) this.sim.crash(id);
  }

  /** Ends the outage, whereupon the clients that are still waiting all resend at once. */
  endOutage(outage: LongOutage<Message>): void {
    this.#outage = undefined;
    this.sim.note("", "the outage ends");
    for (const id of outage.paused ?? []) this.sim.resume(id);
    for (const id of outage.crashed ?? []) this.sim.restart(id);
    outage.end?.();
    for (const { step } of this.#waiting.values()) if (step.retryMs) this.#sendRequest(step);
  }

  #createApplication(id: NodeId): Application<unknown, unknown> {
    return {
      onMessage: (ctx, from, received) => {
        const message = received as Message;
        const response = this.life.respond?.(message, id);
        if (response) ctx.send(from, response);
        const answered: [AttemptedOperation<Message>, WaitingOperation<Message>][] = [];
        // Hundreds may be waiting, and an iterator's `filter` took a tenth of the time of a test under load.
        this.#waiting.forEach((waiting, attempt) => {
          if (matches(waiting.step.reply, message, id)) answered.push([attempt, waiting]);
        });
        for (const [attempt, { steps, step }] of answered) {
          attempt.reply = message;
          attempt.lastMs = this.sim.now;
          if (matches(step.ok ?? {}, message, id)) this.#takeStep(attempt, steps, message);
          else this.#finish(attempt, "failed");
        }
      },
    };
  }

  #takeStep(
    attempt: AttemptedOperation<Message>,
    steps: WaitingOperation<Message>["steps"],
    reply?: Message,
  ): void {
    const { done, value: step } = steps.next(reply as Message);
    if (done) return this.#finish(attempt, "served");
    this.#waiting.set(attempt, { steps, step });
    attempt.request = step.request ?? attempt.request;
    attempt.reply = undefined;
    const send = (retryMs: number | undefined) => {
      if (this.#waiting.get(attempt)?.step !== step) return;
      this.#sendRequest(step);
      if (retryMs) this.sim.at(this.sim.now + retryMs, () => send(Math.min(2 * retryMs, maxRetryMs)));
    };
    send(step.retryMs);
  }

  #finish(attempt: AttemptedOperation<Message>, outcome: "served" | "failed"): void {
    this.#waiting.get(attempt)?.steps.return?.();
    this.#waiting.delete(attempt);
    attempt.outcome = outcome;
  }

  #sendRequest({ request, from = [this.life.client ?? this.life.server] }: ClientStep<Message>): void {
    if (request) for (const id of from) this.#send(id, request);
  }

  #send(from: NodeId, message: Message): void {
    const to = Object.hasOwn(this.life.nodes, from) ? from : this.life.server;
    // A handler may be running, so this waits for it to end.
    this.sim.at(this.sim.now, () => this.sim.sendAsClient(from, to, message));
  }

  #pollForever(poll: () => void): void {
    poll();
    this.sim.at(this.sim.now + this.life.timeoutMs, () => this.#pollForever(poll));
  }
}

function matches<Message>(matcher: MessageMatcher<Message>, message: Message, receiver: NodeId): boolean {
  if (typeof matcher === "function") return matcher(message, receiver);
  for (const field in matcher) if (message?.[field] !== matcher[field]) return false;
  return true;
}
