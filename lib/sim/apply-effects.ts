import { hashString } from "#lib/random";
import type { Actor } from "./actor.ts";
import type { EventQueue } from "./event-queue.ts";
import type { Effect } from "./events.ts";
import type { Network } from "./network.ts";
import type { RunHash } from "./run-hash.ts";

/** The network, the timers and the disks, where effects happen. Each effect enters the hash. */
export class EffectExecutor {
  readonly #agenda: EventQueue;
  readonly #journal: RunHash;
  readonly #network: Network;

  constructor(agenda: EventQueue, journal: RunHash, network: Network) {
    this.#agenda = agenda;
    this.#journal = journal;
    this.#network = network;
  }

  /** Makes one effect of an actor happen. Returns a sentence if that has flooded the network. */
  perform(actor: Actor, effect: Effect): string | undefined {
    const journal = this.#journal;
    const { now } = this.#agenda;
    switch (effect.effect) {
      case "send":
        return this.#network.send(actor, effect.to, effect.message, effect.fingerprint);
      case "setTimer": {
        const { timer, key } = effect;
        const ms = now + actor.clock.duration(effect.delayMs);
        actor.timers.set(key, this.#agenda.timer(ms, actor, timer, key, journal.row));
        journal.mix(effect.fingerprint, ms);
        return undefined;
      }
      case "cancelTimer":
        actor.timers.delete(effect.key);
        journal.mix(hashString(effect.key), -1);
        return undefined;
      case "write":
        actor.disk.write(effect.change);
        journal.add("write", now, actor.name, journal.row, undefined, effect.change);
        journal.mix(effect.fingerprint, 11);
        return undefined;
      case "sync":
        actor.disk.sync();
        journal.add("sync", now, actor.name, journal.row);
        journal.mix(13, actor.index);
        return undefined;
      case "log":
        journal.add("log", now, actor.name, journal.row, undefined, undefined, effect.text);
        return undefined;
    }
  }
}
