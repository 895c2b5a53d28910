/*
 * Turns any correct solution into one whose retries back off with jitter, as chapter 01 teaches. Some of them come early, and
 * most come late. That misses the pace of the stubs but harms no client, so only the tests of conventions may reject it.
 */

import { type Node, type NodeId, timerKey } from "#lib/sim";
import { type AnyContext, interceptEffects, isNodeClass, performEffect } from "./intercept-effects.ts";

type AnyNode = Node<unknown, unknown>;

/** The delay grows to at most 16 times `retryMs`. */
const maxDoublings = 4;

/** Lengthens a timer of `retryMs` each time that it sets itself again. */
class BackoffNode implements AnyNode {
  readonly inner: AnyNode;
  readonly retryMs: number | undefined;
  doublings = new Map<string, number>();

  constructor(inner: AnyNode, retryMs: number | undefined) {
    this.inner = inner;
    this.retryMs = retryMs;
  }

  onStart(ctx: AnyContext): void {
    this.inner.onStart?.(this.#intercept(ctx));
  }

  onMessage(ctx: AnyContext, from: NodeId, message: unknown): void {
    this.inner.onMessage(this.#intercept(ctx), from, message);
  }

  onTimer(ctx: AnyContext, timer: unknown): void {
    this.inner.onTimer?.(this.#intercept(ctx, timerKey(timer)), timer);
  }

  #intercept(ctx: AnyContext, firedKey?: string): AnyContext {
    return interceptEffects(ctx, ([path, args]) => {
      const [timer, delayMs] = args as [unknown, number];
      if (path !== "setTimer" || delayMs !== this.retryMs) return performEffect(ctx, [path, args]);
      const key = timerKey(timer);
      const count = key === firedKey ? Math.min(maxDoublings, (this.doublings.get(key) ?? 0) + 1) : 0;
      if (count === 0) this.doublings.delete(key);
      else this.doublings.set(key, count);
      ctx.setTimer(
        timer,
        count === 0 ? delayMs : ctx.random.between(Math.ceil(delayMs / 2), delayMs * 2 ** count),
      );
    });
  }
}

/** Returns a submission in which every node class that is given a `retryMs` backs off. */
export function addBackoff(submission: object): object {
  const wrap = (nodeClass: new (...args: unknown[]) => AnyNode) =>
    class extends BackoffNode {
      constructor(...args: unknown[]) {
        super(new nodeClass(...args), (args[0] as { retryMs?: number } | undefined)?.retryMs);
      }
    };
  return Object.fromEntries(
    Object.entries(submission).map(([name, value]) => [name, isNodeClass(value) ? wrap(value) : value]),
  );
}
