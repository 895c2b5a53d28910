import { PropertyMonitor } from "#lib/check";
import type { Failure, HandlerFailure, Recorder } from "#lib/sim";
import { inWords } from "./budgets.ts";
import { retrace } from "./determinism-audit.ts";
import type { HiddenState } from "./hidden-state.ts";
import type { ExploreOptions, PathStep } from "./options.ts";
import { PathRecorder } from "./path-to-trace.ts";
import type { Prefixed } from "./prefix.ts";
import type { Ending, Move } from "./search.ts";
import { type Space, stepOf } from "./state-space.ts";
import { brokenIn, type Refusal } from "./view.ts";

/** A shortest path to something that must not be. */
export interface Counterexample {
  /** `invariant`: a claim was broken. `exception`, `misuse`: a handler threw, or used the library as it is not meant. */
  readonly kind: Failure["kind"];
  readonly invariant: string;
  /** What happened instead, as a sentence. */
  readonly message: string;
  /** What was thrown, if something was. */
  readonly error?: unknown;
  /** The events that led there, without the first starts. What was sent and is not delivered in them was lost, or is late. */
  readonly steps: readonly PathStep[];
  /** Tells a recorder of the path, as a run of the simulator would: `record(trace)`, then `tell(trace)`. */
  record(recorder: Recorder): void;
}

/** What a search found. */
export interface ExplorationResult {
  readonly violation?: Counterexample;
  /** How many different states were visited. */
  readonly states: number;
  /** How many steps were taken between them. */
  readonly transitions: number;
  /** How many handlers ran: one for each state of a node and event that can meet it. */
  readonly handlerRuns: number;
  /** How many steps away the farthest state is. */
  readonly depth: number;
  /**
   * `complete`: every state within the budgets was visited. `state budget`: there are more. `hidden state`: the nodes do not do the
   * same again, so that nothing can be said.
   */
  readonly stopped: "complete" | "state budget" | "violation" | "hidden state";
  /** The same as a sentence, with the budgets. */
  readonly summary: string;
  /** `by history`: some class has state that cannot be seen, so that two of its objects are equal only if the same happened to them. */
  readonly merging: "by state" | "by history";
  /** Which class that is, and how it showed. */
  readonly hiddenState?: string;
}

/** What is known when a search has ended. */
interface Ended {
  readonly options: ExploreOptions;
  readonly space: Space;
  readonly origin: Int32Array;
  readonly prefix: Prefixed;
  readonly ending: Ending;
  readonly states: number;
}

/** Why the search ended, in words, and what it found. */
export function conclusion(ended: Ended): Pick<ExplorationResult, "stopped" | "summary" | "violation"> {
  const { options, space, ending, states } = ended;
  const within = inWords(options.budgets ?? []);
  switch (ending.ended) {
    case "complete": {
      const once = space.locals.mergesByHistory ? ", but none twice by an object with hidden state" : "";
      const how = `with ${within}, and messages lost, late, repeated and overtaken in every way${once}`;
      return { stopped: "complete", summary: `Every state was visited that can be reached ${how}.` };
    }
    case "refused": {
      const violation = counterexample(ended, ending.path);
      return { stopped: "violation", summary: `This does not hold: ${violation.invariant}.`, violation };
    }
    default: {
      const limit = {
        states: "and there are more",
        steps: "and most steps from them led to no new one",
        replays: "and to rebuild what single nodes remember took too many handlers",
      }[ending.ended];
      const why = `${states} states were visited with ${within}, ${limit}. ${busiestNode(space)}`;
      return { stopped: "state budget", summary: why };
    }
  }
}

/** The end of a search through nodes that never do the same again. */
export function unrepeatable(space: Space, { className, message }: HiddenState): ExplorationResult {
  const why = `${className} did not do the same twice after the same events: does it keep state outside of its objects, in a module variable or a static field?`;
  const { stepCount: transitions, locals } = space;
  const counts = { states: 0, transitions, handlerRuns: locals.handlerRuns, depth: 0 };
  return { ...counts, stopped: "hidden state", summary: why, merging: "by history", hiddenState: message };
}

function counterexample(ended: Ended, found: readonly Move[]): Counterexample {
  const { space, prefix } = ended;
  const path = [...prefix.path, ...found];
  const refusal = refusalAt(ended, path);
  const steps = path.map(({ node, event, outcome }) => stepOf(space, node, event, outcome));
  const text = "text" in refusal ? refusal.text : refusal.message;
  return {
    kind: "kind" in refusal ? refusal.kind : "invariant",
    invariant: refusal.invariant,
    message: text,
    ...("error" in refusal && { error: refusal.error }),
    steps: withoutFirstStarts(steps),
    record: (recorder) => new PathRecorder(space.machines, recorder).tell(steps, text),
  };
}

/** A first start needs no words, unless the node crashes in it. */
function withoutFirstStarts(steps: readonly PathStep[]): PathStep[] {
  const started = new Set<string>();
  return steps.filter(({ kind, node, crashAfter }) => {
    if (kind !== "start" || started.has(node)) return true;
    started.add(node);
    return crashAfter !== undefined;
  });
}

/**
 * What is wrong at the end of a path. The search knows equal facts of different nodes as one, so the sentence is made here, from what
 * happened on this path.
 */
function refusalAt({ options, space, origin }: Ended, path: readonly Move[]): Refusal | HandlerFailure {
  const deeds = retrace(space, origin, path);
  for (const claim of options.invariants ?? []) {
    const judge = new PropertyMonitor(claim);
    for (const deed of deeds) {
      const text = judge.observe(deed);
      if (text !== undefined) return { invariant: claim.name, text };
    }
  }
  const { locals, happened, width } = space;
  const row = Int32Array.from(origin);
  for (const { node, event, outcome } of path) {
    if (!outcome) return locals.transition(row[node] as number, event).fault as HandlerFailure;
    row[node] = outcome.local;
    row[width - 2] = happened.add(row[width - 2] as number, outcome.addition);
  }
  return brokenIn(space, row, options.stateInvariants ?? []) as Refusal;
}

/** A counter that never stops shows here. */
function busiestNode({ machines, locals }: Space): string {
  const counts = machines.map(
    ({ number }) => locals.all.filter(({ machine }) => machine.number === number).length,
  );
  const most = Math.max(...counts);
  return `${machines[counts.indexOf(most)]?.id} alone was in ${most} different ones.`;
}
