import { resetStepBudget, takeRunawayLocation } from "#lib/exercise";
import type { Actor } from "./actor.ts";
import type { RecordingContext } from "./context.ts";
import type { Effect, Failure } from "./events.ts";
import { typeOf } from "./json.ts";
import type { NodeId } from "./node.ts";
import { nowRunning, trapped } from "./nondeterminism-traps.ts";
import type { AnyNode, PendingEvent } from "./options.ts";

/** Why the run ends with this handler. */
export type HandlerFailure = Pick<Failure, "kind" | "invariant" | "message" | "error">;

export type HandlerResult = { readonly effects: readonly Effect[] } | { readonly failure: HandlerFailure };

let atWork: object | undefined;

/** Stands for the run whose node handles an event now. A node that is made meanwhile belongs to it. */
export function getCurrentRun(): object | undefined {
  return atWork;
}

/** Runs the handler of one event, and checks how it behaved. Exceptions of the kernel's own programs are thrown. */
export function runHandler(
  actor: Actor,
  pending: PendingEvent,
  nowMs: number,
  uncertaintyMs: number,
): HandlerResult {
  const ctx = actor.ctx as RecordingContext;
  ctx.begin(actor.clock.read(nowMs), nowMs, uncertaintyMs);
  if (actor.createNode === undefined) {
    deliver(actor.node as AnyNode, ctx, pending);
    return { effects: ctx.end() };
  }
  trapped(); // What was trapped before is not this handler's.
  resetStepBudget();
  nowRunning(actor.name);
  atWork = actor.runToken;
  let failure: HandlerFailure | undefined;
  try {
    actor.node ??= actor.createNode(actor.incarnation - 1);
    const returned = deliver(actor.node, ctx, pending);
    if (isPromise(returned)) failure = promised(actor, pending);
  } catch (error) {
    failure = thrown(actor, pending, error);
  }
  nowRunning(undefined);
  atWork = undefined;
  const effects = ctx.end();
  // Catching the error doesn't undo the misuse.
  const misuse = trapped();
  const runaway = takeRunawayLocation();
  if (misuse) failure = misused(misuse.message, misuse);
  else if (runaway !== undefined && !failure) failure = stopped(actor, runaway);
  return failure ? { failure } : { effects };
}

function deliver(node: AnyNode, ctx: RecordingContext, pending: PendingEvent): unknown {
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

function promised(actor: Actor, pending: PendingEvent): HandlerFailure {
  const handler = `${handlerOf(pending)} of ${actor.name}`;
  return misused(
    `${handler} returned a promise: a handler can't be async. Send a message or set a timer, and go on when the answer comes`,
  );
}

function misused(message: string, error?: unknown): HandlerFailure {
  return { kind: "misuse", invariant: "a node uses the library correctly", message, error };
}

function thrown(actor: Actor, pending: PendingEvent, error: unknown): HandlerFailure {
  const what = pending.kind === "message" ? ` of ${typeOf(pending.message)} from ${pending.from}` : "";
  const text = error instanceof Error ? `${error.name}: ${error.message}` : String(error);
  const message = `${handlerOf(pending)}${what} on ${actor.name} threw ${text}`;
  return { kind: "exception", invariant: `${actor.name} handles every event`, message, error };
}

function stopped(actor: Actor, where: string): HandlerFailure {
  const message = `A loop at ${where} had to be stopped, on ${actor.name}`;
  return { kind: "exception", invariant: `${actor.name} handles every event`, message, error: undefined };
}

function handlerOf(pending: PendingEvent): string {
  if (pending.kind === "message") return "onMessage";
  return pending.kind === "timer" ? "onTimer" : "onStart";
}
