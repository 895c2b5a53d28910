/*
 * Declares the rules that code is graded on. Each chapter lists its own in `rules.ts`, and its suite reports a failure by
 * naming one of their anomalies. Points, hints and wrong answers depend on that name, and never on the message.
 */
import type { Anomaly, MessageCitation, Rule, RuleClass } from "#lib/sim";
import { findSharedClass } from "./shared-anomalies.ts";

/** An anomaly as it is declared, which has no subjects yet. */
export interface DeclaredAnomaly extends Anomaly {
  /** Returns the anomaly with the keys, IDs and nodes that it happened to. Missing ones are left out. */
  of(...subjects: readonly (string | number | undefined)[]): Anomaly;
  /** Returns the anomaly with the earlier messages that prove it, which the failure trace will show. */
  citing(...citations: readonly MessageCitation[]): DeclaredAnomaly;
}

/** A rule as its author writes it. */
export interface RuleDefinition {
  readonly class: RuleClass;
  /** The number and name of the rule in the chapter's list of invariants. Omit it for a rule that only a stub states. */
  readonly invariant?: readonly [number: number, name: string];
  /** The requirement as a clause with "must", and without a period. Verdicts print it after what happened. */
  readonly statement: string;
  /** Leaves the statement out of verdicts, because it would add nothing to the messages. */
  readonly isImplicit?: true;
  /** Marks all of its anomalies, or those with these identifiers, as mistakes of form, which interviews don't ask about. */
  readonly aboutForm?: true | readonly string[];
  /** Makes a violation in one test fail the other tests of its part too, so that the part earns nothing. */
  readonly failsEveryTest?: true;
  /** For each anomaly that `statement` is too broad to explain, by identifier, the requirement to print instead. */
  readonly specifics?: { readonly [id: string]: string };
  /** The names of the ways of violating the rule, such as `{ lostCommit: "Lost commit" }`. */
  readonly anomalies: { readonly [id: string]: string };
  /** For each anomaly that has another class in shared-anomalies.ts, by name, the reason why its harm differs here. */
  readonly overrides?: { readonly [name: string]: string };
}

/** A rule with the names of its anomalies, as a rubric lists it. */
export interface ListedRule extends Rule {
  readonly anomalyNames: readonly string[];
}

type RuleDefinitions = { readonly [id: string]: RuleDefinition };

type AnomalyId<Definitions extends RuleDefinitions> = {
  [Id in keyof Definitions]: keyof Definitions[Id]["anomalies"];
}[keyof Definitions];

/** The rules of a chapter, and the anomalies of all of them by identifier. */
export interface DeclaredRules<Definitions extends RuleDefinitions> {
  readonly rules: readonly ListedRule[];
  readonly anomalies: { readonly [Id in AnomalyId<Definitions>]: DeclaredAnomaly };
}

/**
 * Declares a chapter's rules.
 *
 * @throws Error if two rules have the same number, or two anomalies the same identifier or name.
 * @throws Error if a shared anomaly has an unusual class without a reason, or if a reason isn't needed.
 * @throws Error if `specifics` or `aboutForm` names an anomaly that its rule doesn't have.
 * @example
 * export const { rules, anomalies } = defineRules({
 *   uniqueIds: {
 *     class: "safety",
 *     invariant: [9, "unique IDs"],
 *     statement: "two transactions must never have the same ID",
 *     anomalies: { reusedId: "Reused ID" },
 *   },
 * });
 */
export function defineRules<Definitions extends RuleDefinitions>(
  definitions: Definitions,
  { isImplicit = false } = {},
): DeclaredRules<Definitions> {
  const rules: ListedRule[] = [];
  const anomalies: [string, DeclaredAnomaly][] = [];
  for (const [
    id,
    { invariant, anomalies: names, overrides = {}, specifics = {}, aboutForm = [], ...fields },
  ] of Object.entries(definitions)) {
    assertSharedClasses(id, fields.class, Object.values(names), overrides);
    const rule: Rule = {
      id,
      ...fields,
      ...(invariant && { invariant: { number: invariant[0], name: invariant[1] } }),
      ...(isImplicit && { isImplicit }),
    };
    rules.push({ ...rule, anomalyNames: Object.values(names) });
    const unknown = Object.keys(specifics).find((key) => !Object.hasOwn(names, key));
    if (unknown) throw new Error(`The rule ${id} has no anomaly ${unknown}. Remove it from the specifics.`);
    const formKeys = aboutForm === true ? Object.keys(names) : aboutForm;
    const stray = formKeys.find((key) => !Object.hasOwn(names, key));
    if (stray) throw new Error(`The rule ${id} has no anomaly ${stray}. Remove it from aboutForm.`);
    for (const [key, name] of Object.entries(names)) {
      const specific: Rule = {
        ...rule,
        statement: specifics[key] ?? rule.statement,
        ...(formKeys.includes(key) && { isAboutForm: true }),
      };
      anomalies.push([key, declareAnomaly(name, specific)]);
    }
  }
  assertDistinct(
    "invariant number",
    rules.flatMap(({ invariant }) => invariant?.number ?? []),
  );
  assertDistinct(
    "anomaly identifier",
    anomalies.map(([key]) => key),
  );
  assertDistinct(
    "anomaly name",
    anomalies.map(([, { name }]) => name),
  );
  return { rules, anomalies: Object.fromEntries(anomalies) as DeclaredRules<Definitions>["anomalies"] };
}

function assertSharedClasses(
  id: string,
  ruleClass: RuleClass,
  names: readonly string[],
  overrides: NonNullable<RuleDefinition["overrides"]>,
): void {
  const overridden = names.filter((name) => (findSharedClass(name) ?? ruleClass) !== ruleClass);
  const unexplained = overridden.find((name) => !overrides[name]?.trim());
  if (unexplained !== undefined)
    throw new Error(
      `"${unexplained}" has the class ${findSharedClass(unexplained)} in other chapters, ` +
        `but ${ruleClass} in the rule ${id}. Move it to another rule, ` +
        "rename it if it is a different mistake, or give the reason in the rule's overrides.",
    );
  const needless = Object.keys(overrides).find((name) => !overridden.includes(name));
  if (needless !== undefined)
    throw new Error(
      `The rule ${id} doesn't change the class of "${needless}". Remove it from the overrides.`,
    );
}

function declareAnomaly(name: string, rule: Rule, proof?: Pick<Anomaly, "citations">): DeclaredAnomaly {
  // A subject may come from a submission's message, so it can have any type.
  const isPresent = (subject: unknown) => typeof subject === "string" || typeof subject === "number";
  const of: DeclaredAnomaly["of"] = (...subjects) => ({
    name,
    rule,
    subjects: subjects.filter(isPresent).map(String),
    ...proof,
  });
  const citing: DeclaredAnomaly["citing"] = (...citations) => declareAnomaly(name, rule, { citations });
  // An anomaly is copied between threads, which fails for an enumerable function.
  return Object.defineProperties(of(), { of: { value: of }, citing: { value: citing } }) as DeclaredAnomaly;
}

function assertDistinct(what: string, values: readonly (string | number)[]): void {
  const repeated = values.find((value, i) => values.indexOf(value) < i);
  if (repeated !== undefined) throw new Error(`The ${what} ${repeated} is declared twice.`);
}

/** Returns whether a rule is a cost or a convention, whose violation does no harm to a client's data or progress. */
export function isMinorRule(rule: Rule): boolean {
  return rule.class === "cost" || rule.class === "convention";
}

/** The rules that the runner and the testkit check in every chapter. */
export const { rules: commonRules, anomalies: commonAnomalies } = defineRules(
  {
    noExceptions: {
      class: "progress",
      statement: "code doesn't throw or run forever",
      anomalies: {
        uncaughtException: "Uncaught exception",
        missingValue: "Missing value",
        frozenValue: "Modified frozen value",
        runawayLoop: "Runaway loop",
        stackOverflow: "Stack overflow",
        loadError: "Load error",
      },
    },
    correctUse: {
      class: "progress",
      statement: "a node uses the library correctly",
      anomalies: { misuse: "API misuse" },
    },
    noFlood: {
      class: "progress",
      statement: "a node doesn't flood the network or its timers",
      anomalies: { flood: "Flood" },
    },
    determinism: {
      class: "progress",
      statement: "a node's behavior depends only on the events that it has received",
      anomalies: { nondeterminism: "Nondeterminism", sharedState: "Shared state" },
    },
    completion: {
      class: "progress",
      statement: "a run completes enough operations to be judged",
      anomalies: { tooFewOperations: "Too few operations", undecidedHistory: "Undecided history" },
    },
    recovery: {
      class: "progress",
      statement: "a system keeps serving, and serves again after an outage",
      anomalies: { stoppedServing: "Stopped serving", stoppedRetrying: "Stopped retrying" },
    },
    examples: {
      class: "progress",
      statement: "the examples in the text print what the text says",
      anomalies: { failedExample: "Failed example" },
    },
    expectations: {
      class: "progress",
      statement: "a value is what a test's `expect` asks for",
      anomalies: { failedExpectation: "Unexpected result" },
    },
    oneResult: {
      class: "progress",
      statement: "a duplicate of a reply tells the application nothing new",
      anomalies: { duplicateReply: "Duplicate reply" },
    },
    unchangedInputs: {
      class: "convention",
      statement: "a function doesn't modify its arguments",
      anomalies: { modifiedInput: "Modified input" },
    },
    pace: {
      class: "convention",
      statement: "a node retries, inquires and sends heartbeats as often as its stub says",
      anomalies: { slowPace: "Slow pace" },
    },
    budget: {
      class: "cost",
      statement: "a design stays within the budget of its challenge",
      anomalies: { overBudget: "Over budget" },
    },
  },
  { isImplicit: true },
);
