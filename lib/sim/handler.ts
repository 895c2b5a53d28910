import { type Runaway, RunawayLoop, resetStepBudget, takeRunaway } from "#lib/exercise";
import type { Actor } from "./actor.ts";
import type { RecordingContext } from "./context.ts";
import type { Effect, Failure } from "./events.ts";
import { handlerObserver, type ObservedEvent } from "./handler-observer.ts";
import { getTypeName } from "./json.ts";
import type { NodeId } from "./node-id.ts";
import { setRunningNode, takeMisuse } from "./nondeterminism-traps.ts";
import type { AnyNode, PendingEvent } from "./options.ts";
import { simulatorAnomalies } from "./rules.ts";

/** The reason a handler call failed. A failed handler ends the run. */
export type HandlerFailure = Pick<Failure, "kind" | "anomaly" | "message" | "error">;

/** The result of a handler call: the effects it requested, or the reason it failed. */
export type HandlerResult = { readonly effects: readonly Effect[] } | { readonly failure: HandlerFailure };

let currentRun: object | undefined;

/**
 * Returns an opaque token that identifies the simulation whose node is currently handling an event, or
 * `undefined` if there is none. A node's constructor can use it to find out which run the node belongs to.
 */
export function getCurrentRun(): object | undefined {
  return currentRun;
}

/**
 * Calls the actor's handler for an event and returns the requested effects without applying them. The first
 * event of an incarnation also creates the node object.
 *
 * Exceptions, API misuse and runaway loops in a node are returned as a failure. Applications are trusted test
 * code, so their exceptions propagate to the caller.
 *
 * @param nowMs - The true time, in ms.
 * @param uncertaintyMs - The minimum half-width of the interval returned by `ctx.clock()`.
 * @param monotonicMs - The value of `ctx.monotonicNow`, for a runtime that doesn't simulate the actor's clock.
 */
export function runHandler(
  actor: Actor,
  pending: PendingEvent,
  nowMs: number,
  uncertaintyMs: number,
  monotonicMs = actor.clock.readMonotonic(nowMs),
): HandlerResult {
  const ctx = actor.ctx as RecordingContext;
  ctx.begin(actor.clock.read(nowMs), nowMs, uncertaintyMs, monotonicMs);
  if (actor.createNode === undefined) {
    const returned = dispatch(actor.node as AnyNode, ctx, pending);
    const effects = ctx.end();
    return isPromise(returned) ? { failure: asyncHandlerFailure(actor, pending) } : { effects };
  }
  // Discard any misuse left over from before this handler.
  takeMisuse();
  resetStepBudget();
  handlerObserver?.onEnter(pending, nowMs);
  setRunningNode(actor.name);
  currentRun = actor.runToken;
  let failure: HandlerFailure | undefined;
  try {
    actor.node ??= actor.createNode(actor.incarnation - 1);
    const returned = dispatch(actor.node, ctx, pending);
    if (isPromise(returned)) failure = asyncHandlerFailure(actor, pending);
  } catch (error) {
    failure = exceptionFailure(actor, pending, error);
  }
  setRunningNode(undefined);
  currentRun = undefined;
  const effects = ctx.end();
  handlerObserver?.onExit?.(effects);
  // A misuse fails the run even if the handler caught the error.
  const misuse = takeMisuse();
  const runaway = takeRunaway();
  if (misuse) failure = misuseFailure(misuse.message, misuse);
  else if (runaway && !failure) failure = runawayFailure(actor, runaway);
  return failure ? { failure } : { effects };
}

/** Calls the handler that corresponds to an event, and returns its result. */
export function dispatch(node: AnyNode, ctx: RecordingContext, pending: ObservedEvent): unknown {
  switch (pending.kind) {
    case "message":
      return node.onMessage(ctx, pending.from as NodeId, pending.message);
    case "timer":
      return node.onTimer?.(ctx, pending.timer);
    default:
      return node.onStart?.(ctx);
  }
}

function isPromise(value: unknown): boolean {
  return typeof (value as { then?: unknown } | undefined)?.then === "function";
}

function asyncHandlerFailure(actor: Actor, pending: PendingEvent): HandlerFailure {
  const handler = `${getHandlerName(pending)} of ${actor.name}`;
  return misuseFailure(
    `${handler} returned a promise: handlers can't be async. Send a message or set a timer, and continue in the handler for the response`,
  );
}

function misuseFailure(message: string, error?: unknown): HandlerFailure {
  return { kind: "misuse", anomaly: simulatorAnomalies.misuse, message, error };
}

function exceptionFailure(actor: Actor, pending: PendingEvent, error: unknown): HandlerFailure {
  const trigger =
    pending.kind === "message" ? ` of ${getTypeName(pending.message)} from ${pending.from}` : "";
  const text = error instanceof Error ? `${error.name}: ${error.message}` : String(error);
  const message = `${getHandlerName(pending)}${trigger} on ${actor.name} threw ${text}`;
  return { kind: "exception", anomaly: simulatorAnomalies.exception, message, error };
}

function runawayFailure(actor: Actor, runaway: Runaway): HandlerFailure {
  const message = `A loop at ${runaway.where} had to be stopped, on ${actor.name}`;
  return {
    kind: "exception",
    anomaly: simulatorAnomalies.exception,
    message,
    error: new RunawayLoop(runaway),
  };
}

function getHandlerName(pending: PendingEvent): string {
  if (pending.kind === "message") return "onMessage";
  return pending.kind === "timer" ? "onTimer" : "onStart";
}
