import { type Anomaly, type Invariant, type Violation, violationOf } from "#lib/sim";
import { ActionTracker, jsonEquals, type NodeAction } from "./node-actions.ts";

/** A statement that an action makes permanently true, such as "n2 was the leader of term 3". */
export interface Fact {
  /**
   * The subject of the fact, such as "the leader of term 3". Keys are local to one property, so the term number alone
   * is enough if all of the property's facts are about leaders.
   */
  readonly key: string | number;
  /** The JSON value that the fact assigns to its key, such as "n2". Omit it if the key says everything. */
  readonly value?: unknown;
  /**
   * The fact as a clause for failure messages, such as "n2 leads term 3". For facts that are derived often, pass a
   * function, which is called only to report a violation.
   */
  readonly text: string | (() => string);
}

/** Returns the fact's `text`, calling it first if it is a function. */
export function describeFact({ text }: Fact): string {
  return typeof text === "string" ? text : text();
}

/** A fact that may be established only after certain other facts. See {@link precedence}. */
export interface DependentFact extends Fact {
  /**
   * The keys of the prerequisite facts. Failure messages quote them, so phrase each as a clause, such as "p1 voted
   * yes".
   *
   * @default []
   */
  readonly after?: readonly string[];
}

/** Returns the facts established so far for a key, oldest first. Facts with equal values are listed once. */
export type KnownFacts = (key: Fact["key"]) => readonly Fact[];

/**
 * A safety property of a protocol, stated in terms of node actions so that it doesn't depend on how an implementation
 * represents its state.
 *
 * Each action establishes zero or more facts, and each new fact is checked against the earlier ones. The simulator runs
 * a property as an `Invariant` (see {@link toInvariants}). The model checker treats the facts as part of the state,
 * like history variables in TLA+, so it never merges two paths that established different facts.
 *
 * Both methods must be pure. Most properties can be built with {@link agreement}, {@link precedence} or {@link never}.
 */
export interface SafetyProperty<Message = unknown> {
  /** The property as a statement, such as "each term has at most one leader". */
  readonly name: string;
  /** The anomaly that a violation is, for the properties that the grader checks. Leave it out of your own. */
  readonly anomaly?: Anomaly;
  /** Returns the facts that `action` establishes, or undefined if it is irrelevant to this property. */
  deriveFacts(action: NodeAction<Message>): Fact | readonly Fact[] | undefined;
  /** Returns a failure message if `fact` violates the property, given the `known` facts, and undefined otherwise. */
  check(fact: Fact, known: KnownFacts): Violation | undefined;
}

/**
 * Creates a property that requires all facts with the same key to have the same value. Examples are one leader per
 * term, one outcome per transaction, and one entry per log index.
 *
 * @example
 * ```ts
 * agreement<RaftMessage>("each term has at most one leader", (action) => {
 *   if (action.kind !== "notify" || action.message.type !== "BecameLeader") return undefined;
 *   const { term } = action.message;
 *   return { key: term, value: action.node, text: `${action.node} leads term ${term}` };
 * });
 * ```
 */
export function agreement<Message = unknown>(
  name: string | Anomaly,
  deriveFacts: SafetyProperty<Message>["deriveFacts"],
): SafetyProperty<Message> {
  return {
    ...labelProperty(name),
    deriveFacts,
    check(fact, known) {
      for (const other of known(fact.key)) {
        if (!jsonEquals(other.value, fact.value)) return `${describeFact(fact)}, and ${describeFact(other)}.`;
      }
      return undefined;
    },
  };
}

/**
 * Creates a property that requires each fact to be established after the facts listed in its `after` field.
 *
 * @example
 * ```ts
 * precedence<Message>("a vote is durable before it is sent", (action) => {
 *   const durable = `${action.node}'s vote is durable`;
 *   if (action.kind === "persist" && action.key === "vote") return { key: durable, text: durable };
 *   if (action.kind !== "send" || action.message.type !== "Vote") return undefined;
 *   const sent = `${action.node} sent its vote`;
 *   return { key: sent, text: sent, after: [durable] };
 * });
 * ```
 */
export function precedence<Message = unknown>(
  name: string | Anomaly,
  deriveFacts: (action: NodeAction<Message>) => DependentFact | readonly DependentFact[] | undefined,
): SafetyProperty<Message> {
  return {
    ...labelProperty(name),
    deriveFacts,
    check(fact: DependentFact, known) {
      const missing = fact.after?.filter((key) => known(key).length === 0) ?? [];
      return missing.length === 0
        ? undefined
        : `${describeFact(fact)}, but it was not yet true that ${missing.join(", or that ")}.`;
    },
  };
}

/**
 * Creates a property that forbids certain actions, regardless of what happened before them.
 *
 * @param name The property as a statement.
 * @param describeViolation Returns a failure message for a forbidden action, and undefined for any other.
 * @example
 * ```ts
 * never<Balance>("no balance is negative", (action) =>
 *   action.kind === "notify" && action.message.amount < 0 ? `${action.node} reported an overdraft.` : undefined,
 * );
 * ```
 */
export function never<Message = unknown>(
  name: string | Anomaly,
  describeViolation: (action: NodeAction<Message>) => string | undefined,
): SafetyProperty<Message> {
  return {
    ...labelProperty(name),
    deriveFacts(action) {
      const text = describeViolation(action);
      return text === undefined ? undefined : { key: text, text };
    },
    check: describeFact,
  };
}

/** Returns the `name` and `anomaly` of a property, given either its statement or its anomaly. */
export function labelProperty(label: string | Anomaly): Pick<SafetyProperty, "name" | "anomaly"> {
  return typeof label === "string" ? { name: label } : { name: label.rule.statement, anomaly: label };
}

/** Returns the anomaly that a violation of a property is, unless the violation names another one. */
export function getPropertyAnomaly({ name, anomaly }: Pick<SafetyProperty, "name" | "anomaly">): Anomaly {
  return anomaly ?? violationOf(name);
}

const noFacts: readonly Fact[] = [];

/** Returns the facts that `property` derives from `action`, normalized to an array. */
export function collectFacts(property: SafetyProperty, action: NodeAction): readonly Fact[] {
  const facts = property.deriveFacts(action);
  if (facts === undefined) return noFacts;
  return isList(facts) ? facts : [facts];
}

function isList(facts: ReturnType<SafetyProperty["deriveFacts"]>): facts is readonly Fact[] {
  return Array.isArray(facts);
}

/** Checks the actions of one run against one safety property, accumulating facts as it goes. */
export class PropertyMonitor {
  readonly #property: SafetyProperty;
  readonly #facts = new Map<Fact["key"], Fact[]>();
  readonly #known: KnownFacts = (key) => this.#facts.get(key) ?? noFacts;
  /** The index of the event that established each fact. */
  readonly #eventIndexes = new Map<Fact, number>();
  /** After a violation, the indexes of the events that established the earlier facts quoted in its message. */
  earlierEvents: readonly number[] = [];

  /** Creates a monitor that knows no facts yet. */
  constructor(property: SafetyProperty) {
    this.#property = property;
  }

  /**
   * Records the next action of the run. Returns the violation if it violates the property, and undefined otherwise.
   *
   * @param action The action to check.
   * @param eventIndex The index of the event that produced the action, for {@link PropertyMonitor.earlierEvents}.
   */
  observe(action: NodeAction, eventIndex = 0): Violation | undefined {
    const facts = this.#property.deriveFacts(action);
    if (!isList(facts)) return facts && this.#addFact(facts, eventIndex);
    for (const fact of facts) {
      const violation = this.#addFact(fact, eventIndex);
      if (violation !== undefined) return violation;
    }
    return undefined;
  }

  #addFact(fact: Fact, eventIndex: number): Violation | undefined {
    const violation = this.#property.check(fact, this.#known);
    if (violation !== undefined) {
      // A learner's property returns only a message, so this is the one way to tell which facts it relied on.
      const text = typeof violation === "string" ? violation : violation.text;
      const consulted = new Set([fact.key]);
      this.#property.check(fact, (key) => {
        consulted.add(key);
        return this.#known(key);
      });
      const quoted = [...consulted]
        .flatMap(this.#known)
        .filter((other) => text.includes(describeFact(other)));
      this.earlierEvents = quoted.map((other) => this.#eventIndexes.get(other) as number);
      return violation;
    }
    const sameKey = this.#facts.get(fact.key);
    if (sameKey?.some(({ value }) => jsonEquals(value, fact.value))) return undefined;
    if (sameKey) sameKey.push(fact);
    else this.#facts.set(fact.key, [fact]);
    this.#eventIndexes.set(fact, eventIndex);
    return undefined;
  }
}

/**
 * Converts safety properties into simulator invariants. The invariants are stateful, so create new ones for each run.
 *
 * @param properties The properties to check after every event.
 * @param scope Pass `"messages"` if no property looks at `persist` or `append` actions, which makes checking faster.
 *   The default is `"all"`.
 */
export function toInvariants(
  properties: readonly SafetyProperty[],
  scope: "all" | "messages" = "all",
): Invariant[] {
  const tracker = new ActionTracker(scope);
  return properties.map((property) => {
    const monitor = new PropertyMonitor(property);
    return {
      anomaly: getPropertyAnomaly(property),
      onEvent(event, sim) {
        for (const action of tracker.track(event, sim)) {
          const violation = monitor.observe(action, event.index);
          if (violation === undefined) continue;
          return {
            earlier: monitor.earlierEvents,
            ...(typeof violation === "string" ? { text: violation } : violation),
          };
        }
        return undefined;
      },
    };
  });
}
