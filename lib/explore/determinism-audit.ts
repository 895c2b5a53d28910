import type { NodeAction } from "#lib/check";
import { Stream } from "#lib/random";
import { canonical, type HandlerResult } from "#lib/sim";
import { createHiddenStateError } from "./hidden-state.ts";
import { crash } from "./intern-table.ts";
import type { NodeInstance } from "./node-instance.ts";
import type { NodeState, StateMerge } from "./node-state.ts";
import type { SearchMove } from "./search-move.ts";
import type { StateSpace } from "./state-space.ts";

/** The maximum number of messages delivered to the two objects of a merge when comparing them. */
const maxMessagesPerMerge = 16;
const minHandlerRuns = 2000;
/** The number of node states whose history is replayed on a fresh object. */
const historySampleSize = 64;
const maxHistoryLength = 200;

/**
 * Checks a sample of the search's results for state that the model checker can't see.
 *
 * The search merges two node states when their visible fields are equal. The audit rebuilds an object along each of the
 * two paths, delivers the same events to both, and expects the same effects. It also replays some histories and expects
 * the same outcomes as before. It runs about as many handlers as the search did.
 *
 * @throws HiddenStateError if the results differ.
 */
export function auditDeterminism(space: StateSpace, origin: Int32Array): void {
  const { all, merges, handlerRuns, replayRuns } = space.nodeStates;
  const stride = Math.ceil(all.length / historySampleSize);
  for (let i = all.length - 1; i >= 0; i -= stride) {
    const history = getHistory(space, all[i] as NodeState);
    if (history.length <= maxHistoryLength) replayPath(space, origin, history);
  }
  const maxReplayRuns = replayRuns + handlerRuns + minHandlerRuns;
  // Alternate between the earliest merges, which are the simplest, and the latest, which are the deepest.
  for (let i = 0; i < merges.length && space.nodeStates.replayRuns < maxReplayRuns; i++) {
    const nth = i % 2 === 0 ? i / 2 : merges.length - (i + 1) / 2;
    checkMerge(space, merges[nth] as StateMerge, nth);
  }
}

const walkCount = 200;
const maxWalkLength = 128;

/**
 * Walks fresh objects through the transitions that the search has cached, and expects the same effects and fields. The search
 * tries an event once per state, so a hidden counter may show only after many repetitions.
 *
 * @throws HiddenStateError if the results differ.
 */
export function auditLongRuns({ nodeStates }: StateSpace): void {
  const random = new Stream(1, "audit");
  const starts = [...nodeStates.knownEffects.keys()].filter(({ isUp }) => isUp);
  for (let walk = 0; walk < walkCount && starts.length > 0; walk++) {
    let nodeState = random.pick(starts);
    const instance = nodeStates.replay(nodeState);
    let event: number | undefined;
    for (let step = 0; step < maxWalkLength; step++) {
      const known = nodeStates.knownEffects.get(nodeState);
      if (!known) break;
      // Every other walk repeats one event for as long as it can.
      if (event === undefined || !known.has(event) || walk % 2 === 0) event = random.pick([...known.keys()]);
      nodeState = nodeStates.repeat(instance, nodeState, event);
    }
  }
}

/** Returns the moves by which a node first reached this state. */
function getHistory({ nodeStates }: StateSpace, nodeState: NodeState): SearchMove[] {
  const history: SearchMove[] = [];
  for (let at = nodeState; at.origin && history.length <= maxHistoryLength; at = at.origin.nodeState) {
    const { nodeState: before, event, crashAfter, survivors } = at.origin;
    const { outcomes } = nodeStates.transition(before.number, event);
    const outcome = outcomes.find(
      (candidate) => candidate.crashAfter === crashAfter && candidate.survivors === survivors,
    );
    if (outcome) history.push({ node: nodeState.spec.number, event, outcome });
  }
  return history.reverse();
}

function checkMerge(space: StateSpace, { nodeState, from, event }: StateMerge, nth: number): void {
  const { nodeStates } = space;
  const one = nodeStates.replay(nodeState);
  const other = nodeStates.replayThen(from, event);
  for (const next of pickEvents(space, nodeState, nth)) {
    nodeStates.replayRuns += 2;
    const pending = nodeStates.pending(nodeState, next);
    const a = one.handle(pending);
    const b = other.handle(pending);
    if (formatResult(a) !== formatResult(b))
      throw createHiddenStateError(
        one,
        "two objects with equal fields responded differently to the same message",
      );
    if ("failure" in a) return;
  }
  if (JSON.stringify(one.snapshot.fields) !== JSON.stringify(other.snapshot.fields)) {
    throw createHiddenStateError(one, "two objects with equal fields diverged after the same events");
  }
}

/** Returns the node's pending timers and a sample of the messages that it can receive, which varies with `nth`. */
function pickEvents(space: StateSpace, nodeState: NodeState, nth: number): number[] {
  const { interned } = space;
  const messages = [...space.getRequests(nodeState.spec.number)];
  for (let i = 0; i < interned.items.length; i++) {
    if (interned.receivers[i] === nodeState.spec.number) messages.push(i);
  }
  const first = messages.length === 0 ? 0 : (nth * 7) % messages.length;
  const rotated = [...messages.slice(first), ...messages.slice(0, first)];
  return [...rotated.slice(0, maxMessagesPerMerge), ...nodeState.timers];
}

/**
 * Replays a path on fresh objects and returns their actions.
 *
 * @throws HiddenStateError if an object behaves differently than it did during the search.
 */
export function replayPath(space: StateSpace, origin: Int32Array, path: readonly SearchMove[]): NodeAction[] {
  const { nodeStates } = space;
  const instances = new Map<number, NodeInstance>();
  const current = [...origin];
  return path.flatMap(({ node, event, outcome }) => {
    const nodeState = nodeStates.all[current[node] as number] as NodeState;
    const instance = instances.get(node) ?? nodeStates.createInstance(nodeState);
    instances.set(node, instance);
    const handled = event === crash ? { effects: [] } : instance.handle(nodeStates.pending(nodeState, event));
    if (!outcome && "failure" in handled) return [];
    const actions =
      outcome && "effects" in handled && nodeStates.matchActions(nodeState, event, handled.effects, outcome);
    if (!actions)
      throw createHiddenStateError(instance, "two objects behaved differently after the same events");
    if (outcome.crashAfter >= 0) instances.delete(node);
    current[node] = outcome.nodeState;
    return actions;
  });
}

function formatResult(handled: HandlerResult): string {
  return "failure" in handled ? handled.failure.message : canonical(handled.effects);
}
