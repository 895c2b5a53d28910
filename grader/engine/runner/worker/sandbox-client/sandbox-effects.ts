import { type Context, type DiskWrite, traceComponent } from "#lib/sim";
import type { SandboxProcess } from "./sandbox-pool.ts";
import { type EncodedEffect, sanitize } from "./sandbox-protocol.ts";
import { withEffectSource } from "./sandbox-sources.ts";

type AnyContext = Context<unknown, unknown>;

/** Replays an effect that the sandbox reported through the node's real context, which validates and copies it. */
export function replayEffect(
  ctx: AnyContext,
  [effect, first, second]: EncodedEffect,
  sandbox: SandboxProcess,
  id: number,
): void {
  switch (effect) {
    case "send":
      try {
        return ctx.send(String(first), second);
      } catch (error) {
        (error as Error).stack = sanitize(
          sandbox.request({ type: "send-stack", id, to: String(first) }).value,
        );
        throw error;
      }
    case "setTimer":
      return ctx.setTimer(first, Number(second));
    case "cancelTimer":
      return ctx.cancelTimer(first);
    case "log":
      return ctx.log(String(first));
    case "sync":
      return ctx.disk.sync();
    default:
      replayWrite(ctx, first as DiskWrite);
  }
}

/** Adds an event that the sandbox reported to the trace, unless it is malformed. */
export function replayComponentEvent(event: unknown): void {
  const { component, action, peer, payload, result, source } = Object(event);
  if (typeof component !== "string" || !["start", "receive", "timer", "emit", "call"].includes(action))
    return;
  withEffectSource({ ...source, callers: [] }, () =>
    traceComponent(component, action, peer, payload, result),
  );
}

/** Repeats the node's disk reads up to its next write, so that a suite that meters reads sees them. */
export function replayReads({ disk }: AnyContext, read: (string | null)[]): void {
  for (let key = read.shift(); typeof key === "string"; key = read.shift()) disk.get(key);
}

function replayWrite({ disk }: AnyContext, change: DiskWrite): void {
  switch (change?.write) {
    case "set":
      return disk.set(change.records);
    case "delete":
      return disk.set({
        ...change.set,
        ...Object.fromEntries(change.records.map((key) => [key, undefined])),
      });
    case "append":
      return disk.log.append(change.entry);
    case "truncate":
      return disk.log.truncate(change.index);
    case "dropHead":
      return disk.log.dropHead(change.index);
  }
}
