import { type Actor, linkOf, machineOf } from "./actor.ts";
import type { Entry, EventQueue } from "./event-queue.ts";
import { typeOf } from "./json.ts";
import type { Machines } from "./machines.ts";
import { app, type NodeId } from "./node.ts";
import type { SimulationOptions } from "./options.ts";
import type { RunHash } from "./run-hash.ts";

/** How many messages a node may send in one second of virtual time. */
const floodPerSecond = 10_000;

/** Carries messages. Inside a machine they arrive at once, and between machines the adversary may disturb them. */
export class Network {
  readonly #machines: Machines;
  readonly #agenda: EventQueue;
  readonly #journal: RunHash;
  readonly #options: SimulationOptions;
  readonly #delayMs: NonNullable<SimulationOptions["delayMs"]>;

  constructor(machines: Machines, agenda: EventQueue, journal: RunHash, options: SimulationOptions) {
    this.#machines = machines;
    this.#agenda = agenda;
    this.#journal = journal;
    this.#options = options;
    this.#delayMs = options.delayMs ?? 10;
  }

  /** Sends a message. Returns a sentence if the sender has flooded the network. */
  send(from: Actor, to: NodeId, message: unknown, print: number): string | undefined {
    const journal = this.#journal;
    journal.mix(print, from.index);
    const beside = from.colocated as Actor;
    const isLocal = from.inApp || to === app || to === from.id;
    const target = !isLocal ? this.#machines.get(to) : to === app || from.inApp ? beside : from;
    const { now } = this.#agenda;
    const cause = journal.add("send", now, from.name, journal.row, target.name, message);
    if (isLocal) {
      this.#agenda.localMessage(target, from, message, cause);
      return undefined;
    }
    const link = linkOf(from, target);
    const n = link.sent++;
    if (tooMany(from, Math.floor(now / 1000))) {
      return `${from.name} sent 10,000 messages within one second of virtual time. The last one was ${typeOf(message)} to ${target.name}`;
    }
    const { adversary, shouldDrop: loses } = this.#options;
    const lost =
      link.cut > 0 ? unreachable(from, target) : loses?.(from.id, to, message, n) ? lossNote : undefined;
    const fate = lost ? undefined : adversary?.decideFate(from.id, to, n, now);
    if (lost || fate?.lost) {
      journal.add("lost", now, to, cause, from.id, message, lost ?? lossNote);
      return undefined;
    }
    const delayMs = typeof this.#delayMs === "number" ? this.#delayMs : this.#delayMs(from.id, to);
    const atMs = now + delayMs + target.slowMs;
    this.#agenda.message(atMs + (fate?.extraMs ?? 0), target, from, message, cause);
    if (fate && fate.duplicateMs >= 0) {
      this.#agenda.message(atMs + fate.duplicateMs, target, from, message, cause);
    }
    return undefined;
  }

  /** Whether a message arrives now. If it doesn't, the loss is recorded. */
  arrives(entry: Entry): boolean {
    const to = entry.actor as Actor;
    const from = entry.from as Actor;
    let why: string | undefined;
    if (!to.isUp) why = `${to.name} is down`;
    else if (entry.life < 0) why = linkOf(from, to).cut > 0 ? unreachable(from, to) : undefined;
    else if (!machineOf(to).isUp || machineOf(to).incarnation !== entry.life) why = "died with the machine";
    if (why === undefined) return true;
    this.#journal.add("lost", this.#agenda.now, to.name, entry.cause, from.name, entry.value, why);
    return false;
  }
}

const lossNote = "lost by the network";

function unreachable(from: Actor, to: Actor): string {
  return `${from.name} cannot reach ${to.name}`;
}

function tooMany(from: Actor, second: number): boolean {
  if (from.sentSecond !== second) {
    from.sentSecond = second;
    from.sentCount = 0;
  }
  return ++from.sentCount > floodPerSecond;
}
