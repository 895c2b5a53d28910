import {
  applyEffects,
  collectFacts,
  type NodeAction,
  type SafetyProperty,
  toDurableActions,
} from "#lib/check";
import { app, DurableDisk, type Effect, MisuseError, type NodeId } from "#lib/sim";
import type { InternTable } from "./intern-table.ts";
import type { NodeState } from "./node-state.ts";
import type { PathFacts } from "./path-facts.ts";

/** What effects leave behind. */
export interface EffectResult {
  readonly deeds: readonly NodeAction[];
  readonly disk: DurableDisk;
  readonly timers: readonly number[];
  readonly inbox: readonly number[];
}

/** What a crash leaves behind. */
export interface CrashResult {
  readonly survivors: number;
  readonly deeds: readonly NodeAction[];
  readonly disk: DurableDisk;
}

const mostUnsynced = 8;

/** Makes effects and crashes happen to local states, which stay as they are. */
export class Consequences {
  readonly #catalogue: InternTable;
  readonly #happened: PathFacts;
  readonly #claims: readonly SafetyProperty[];
  readonly #anySurvives: boolean;

  constructor(
    catalogue: InternTable,
    happened: PathFacts,
    claims: readonly SafetyProperty[],
    anySurvives: boolean,
  ) {
    this.#catalogue = catalogue;
    this.#happened = happened;
    this.#claims = claims;
    this.#anySurvives = anySurvives;
  }

  of(local: NodeState, event: number, effects: readonly Effect[]): EffectResult {
    const { id } = local.machine;
    const disk = diskOf(local);
    // Until a sync nothing that is safe changes, and equal disks can be one.
    if (effects.some(({ effect }) => effect === "sync")) disk.durable = disk.durable.copy();
    const timers = new Set(local.timers);
    timers.delete(event);
    const inbox = local.inbox.slice(event === local.inbox[0] ? 1 : 0);
    for (const effect of effects) {
      if (effect.effect === "setTimer") timers.add(this.#timer(effect.timer));
      else if (effect.effect === "cancelTimer") timers.delete(this.#timer(effect.timer));
      else if (effect.effect === "send" && effect.to === id) {
        inbox.push(this.#catalogue.number({ kind: "request", from: id, message: effect.message }));
      }
    }
    const thing = this.#catalogue.things[event];
    const isAsked = thing?.kind === "request" && thing.from === app;
    const asked: NodeAction[] = isAsked ? [{ kind: "request", node: id, message: thing.message }] : [];
    const deeds = [...asked, ...applyEffects(id, disk, effects)];
    return { deeds, disk, timers: [...timers].sort((a, b) => a - b), inbox };
  }

  /** All that a crash can leave, after these deeds. */
  ofCrash(id: NodeId, { disk, deeds }: Pick<EffectResult, "disk" | "deeds">): CrashResult[] {
    const { unsynced } = disk;
    if (this.#anySurvives && unsynced.length > mostUnsynced) {
      throw new MisuseError(
        `${id} has ${unsynced.length} unsynced writes at a crash, too many to try all choices of them: sync more often, or explore with survivors "none"`,
      );
    }
    const choiceCount = this.#anySurvives ? 2 ** unsynced.length : 1;
    return Array.from({ length: choiceCount }, (_, survivors) => {
      const left = new DurableDisk();
      left.durable = survivors === 0 ? disk.durable : disk.durable.copy();
      left.unsynced = [...unsynced];
      const kept = unsynced.filter((_, i) => survivors & (1 << i));
      const saved = toDurableActions(id, left.durable, kept);
      left.crash(survivors);
      return { survivors, deeds: [...deeds, ...saved], disk: left };
    });
  }

  /** What deeds leave in the world, in order, as an addition: messages and facts. */
  addition(deeds: readonly NodeAction[]): number {
    return this.#happened.addition(this.#thingsOf(deeds));
  }

  #timer(timer: unknown): number {
    return this.#catalogue.number({ kind: "timer", timer });
  }

  #thingsOf(deeds: readonly NodeAction[]): number[] {
    return deeds.flatMap((deed) => {
      const things: number[] = [];
      const { node } = deed;
      if (deed.kind === "notify" || (deed.kind === "send" && deed.to !== node)) {
        const to = deed.kind === "notify" ? app : deed.to;
        things.push(this.#catalogue.number({ kind: "message", from: node, to, message: deed.message }));
      }
      this.#claims.forEach((claim, i) => {
        for (const fact of collectFacts(claim, deed)) {
          things.push(this.#catalogue.number({ kind: "fact", claim: i, fact }));
        }
      });
      return things;
    });
  }
}

/** The disk of a local state, with a list of unsynced writes of its own. */
export function diskOf({ safe, unsynced }: Pick<NodeState, "safe" | "unsynced">): DurableDisk {
  const disk = new DurableDisk();
  disk.durable = safe;
  disk.unsynced = [...unsynced];
  return disk;
}
