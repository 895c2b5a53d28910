import type { Invariant } from "#lib/sim";
import { ActionTracker, jsonEquals, type NodeAction } from "./actions.ts";

/** Something that a deed establishes forever. */
export interface Fact {
  /** What it is about: "the leader of term 3", or just 3 if all facts of the claim are about leaders of terms. */
  readonly key: string | number;
  /** What is so, as JSON; null unless told. */
  readonly value?: unknown;
  /** The fact as a clause: "n2 leads term 3". If most messages bring one, give a function: the claim calls it only when it falls. */
  readonly text: string | (() => string);
}

/** The fact as a clause. */
export function describeFact({ text }: Fact): string {
  return typeof text === "string" ? text : text();
}

/** A fact with the keys of those that must have been there before it. */
export interface DependentFact extends Fact {
  readonly after?: readonly string[];
}

/** The facts about a key that were there before, in the order of their coming. */
export type KnownFacts = (key: Fact["key"]) => readonly Fact[];

/**
 * A claim about a protocol, in terms of what nodes *do*: what they send, save, and tell their applications. Deeds establish facts,
 * and each new fact is held against those before it, so a check costs what changed. The simulator runs a claim as an
 * `Invariant`; the explorer counts the facts of a path to its state, so that two paths with different facts are never taken for one.
 *
 * Both functions look at their arguments and nothing else.
 */
export interface SafetyProperty<Message = unknown> {
  /** A sentence, with its number in the chapter: "at most one leader in a term (invariant 1)". */
  readonly name: string;
  deriveFacts(deed: NodeAction<Message>): Fact | readonly Fact[] | undefined;
  /** Why the new fact must not be, as a sentence; undefined if it may be. */
  check(fact: Fact, known: KnownFacts): string | undefined;
}

/** Two facts with the same key never differ: one leader in a term, one decision on a transaction, one entry at an index. */
export function agreement<Message = unknown>(
  name: string,
  facts: SafetyProperty<Message>["deriveFacts"],
): SafetyProperty<Message> {
  return {
    name,
    deriveFacts: facts,
    check(fact, known) {
      for (const other of known(fact.key)) {
        if (!jsonEquals(other.value, fact.value)) return `${describeFact(fact)}, and ${describeFact(other)}.`;
      }
      return undefined;
    },
  };
}

/** A fact comes only after those that it names in `after`: a decision is announced after it is safe and all have voted. */
export function precedence<Message = unknown>(
  name: string,
  facts: (deed: NodeAction<Message>) => DependentFact | readonly DependentFact[] | undefined,
): SafetyProperty<Message> {
  return {
    name,
    deriveFacts: facts,
    check(fact: DependentFact, known) {
      const missing = fact.after?.filter((key) => known(key).length === 0) ?? [];
      return missing.length === 0
        ? undefined
        : `${describeFact(fact)}, but it was not yet true that ${missing.join(", or that ")}.`;
    },
  };
}

/** A deed that is wrong by itself, told as a sentence. */
export function never<Message = unknown>(
  name: string,
  wrong: (deed: NodeAction<Message>) => string | undefined,
): SafetyProperty<Message> {
  return {
    name,
    deriveFacts(deed) {
      const text = wrong(deed);
      return text === undefined ? undefined : { key: text, text };
    },
    check: describeFact,
  };
}

const none: readonly Fact[] = [];

/** The facts that a deed establishes, always as a list. */
export function collectFacts(claim: SafetyProperty, deed: NodeAction): readonly Fact[] {
  const facts = claim.deriveFacts(deed);
  if (facts === undefined) return none;
  return isList(facts) ? facts : [facts];
}

function isList(facts: ReturnType<SafetyProperty["deriveFacts"]>): facts is readonly Fact[] {
  return Array.isArray(facts);
}

/** Holds the deeds of one run, in their order, against one claim. */
export class PropertyMonitor {
  readonly #claim: SafetyProperty;
  readonly #facts = new Map<Fact["key"], Fact[]>();
  readonly #known: KnownFacts = (key) => this.#facts.get(key) ?? none;
  /** The event that brought each fact. */
  readonly #events = new Map<Fact, number>();
  /** When the claim fell: the events that brought the facts of which the objection speaks. */
  earlierEvents: readonly number[] = [];

  constructor(claim: SafetyProperty) {
    this.#claim = claim;
  }

  /** Why this deed, which belongs to an event, must not be after those before it; undefined if it may be. */
  observe(deed: NodeAction, event = 0): string | undefined {
    const facts = this.#claim.deriveFacts(deed);
    if (!isList(facts)) return facts && this.#add(facts, event);
    for (const fact of facts) {
      const text = this.#add(fact, event);
      if (text !== undefined) return text;
    }
    return undefined;
  }

  #add(fact: Fact, event: number): string | undefined {
    const text = this.#claim.check(fact, this.#known);
    if (text !== undefined) {
      const spokenOf = this.#known(fact.key).filter((it) => text.includes(describeFact(it)));
      this.earlierEvents = spokenOf.map((it) => this.#events.get(it) as number);
      return text;
    }
    const before = this.#facts.get(fact.key);
    if (before?.some(({ value }) => jsonEquals(value, fact.value))) return undefined;
    if (before) before.push(fact);
    else this.#facts.set(fact.key, [fact]);
    this.#events.set(fact, event);
    return undefined;
  }
}

/** The claims as invariants of one run of the simulator. Claims that look at no disk are quicker with `messages`. */
export function toInvariants(
  claims: readonly SafetyProperty[],
  which: "all" | "messages" = "all",
): Invariant[] {
  const deeds = new ActionTracker(which);
  return claims.map((claim) => {
    const judge = new PropertyMonitor(claim);
    return {
      name: claim.name,
      onEvent(event, sim) {
        for (const deed of deeds.track(event, sim)) {
          const text = judge.observe(deed, event.index);
          if (text !== undefined) return { text, earlier: judge.earlierEvents };
        }
        return undefined;
      },
    };
  });
}
