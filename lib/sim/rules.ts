/* The data that says what a failure means: the rule that was violated, and the anomaly that shows it. */

/**
 * The harm that violating a rule does, which decides what it costs.
 *
 * - `"safety"`: a client can lose data or get a wrong answer, now or later.
 * - `"progress"`: the code doesn't do its job, but corrupts nothing. It may stall, refuse, throw or miscalculate.
 * - `"cost"`: the code works, but uses more messages, syncs, space or time than it needs.
 * - `"convention"`: the code works, but departs from the agreed way of doing it.
 */
export type RuleClass = "safety" | "progress" | "cost" | "convention";

/** A requirement that code is checked against. */
export interface Rule {
  /** The identifier, which is unique within a chapter, such as "durableDecision". */
  readonly id: string;
  readonly class: RuleClass;
  /** The requirement as a clause, without a period: "a commit must be durable before anyone learns of it". */
  readonly statement: string;
  /** The rule's place in the chapter's list of invariants, if it is there. `name` is written as in mid-sentence. */
  readonly invariant?: { readonly number: number; readonly name: string };
  /** Marks a rule that goes without saying, such as not throwing, so that verdicts don't quote it. */
  readonly isImplicit?: true;
  /** Marks a rule about the form of messages or results, as opposed to a guarantee of the protocol. */
  readonly isAboutForm?: true;
  /** Makes a violation in one test fail the other tests of its part too, so that the part earns nothing. */
  readonly failsEveryTest?: true;
}

/**
 * Identifies a message that is part of a failure's proof. It is looked up in the trace, so a check needn't remember when
 * it saw the message.
 *
 * @example
 * const vote: MessageCitation = { sender: "n1", type: "RequestVoteReply", term: 4, voteGranted: true };
 */
export interface MessageCitation {
  readonly sender?: string;
  readonly receiver?: string;
  /** Selects the last message that matches instead of the first. */
  readonly isLast?: true;
  /** Selects the event in this row of the trace, for a test that knows it. The other fields are then ignored. */
  readonly traceRow?: number;
  /** Says what is wrong with the message, if it is the mistake that the failure follows from: "too early". */
  readonly mark?: string;
  /** Fields of the message, or of one object inside it. An undefined value matches nothing. */
  readonly [field: string]: unknown;
}

/** The `mark` of a message that left before what it reports was durable. A verdict names the line that sent it. */
export const earlySendMark = "not durable yet";

/** One way of violating a rule, and the things that it happened to. It is plain data. */
export interface Anomaly {
  /** The name, such as "Lost commit", which is unique within a chapter. It is empty if the rule says everything. */
  readonly name: string;
  readonly rule: Rule;
  /** The keys, IDs and nodes involved, as they appear in the run. */
  readonly subjects: readonly string[];
  /** The earlier messages that the failure trace must show. */
  readonly citations?: readonly MessageCitation[];
}

/**
 * Creates the anomaly of an invariant that belongs to no chapter, such as one that a learner wrote.
 *
 * @param statement The invariant as a clause with "must".
 * @example
 * const invariant = { anomaly: violationOf("a balance must never be negative"), onEnd: findOverdraft };
 */
export function violationOf(statement: string): Anomaly {
  return { name: "", rule: { id: statement, class: "safety", statement }, subjects: [] };
}

/** Returns a failure message that starts with the name of its anomaly, such as "Lost commit: c forgot c-1-1". */
export function formatAnomaly({ name }: Anomaly, text: string): string {
  return name === "" ? text : `${name}: ${text}`;
}

function createImplicitAnomaly(name: string, id: string, statement: string): Anomaly {
  return { name, rule: { id, class: "progress", statement, isImplicit: true }, subjects: [] };
}

/** The anomalies that the simulator itself detects, by the `kind` of the failure. */
export const simulatorAnomalies = {
  exception: createImplicitAnomaly("Uncaught exception", "noExceptions", "code doesn't throw or run forever"),
  misuse: createImplicitAnomaly("API misuse", "correctUse", "a node uses the library correctly"),
  flood: createImplicitAnomaly("Flood", "noFlood", "a node doesn't flood the network or its timers"),
} as const;
