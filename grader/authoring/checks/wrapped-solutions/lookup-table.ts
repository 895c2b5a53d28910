/*
 * The submission of a student who ran a classmate's solution at home and recorded what it did. It answers from the
 * recording, and does nothing on an input that it hasn't seen.
 */

import { hasMethods } from "#engine/replay/call-log.ts";
import { hashString } from "#lib/random";
import { canonical, type Node, type NodeId } from "#lib/sim";
import {
  type AnyContext,
  type EffectCall,
  interceptEffects,
  isNodeClass,
  performEffect,
} from "./intercept-effects.ts";

type AnyNode = Node<unknown, unknown>;
type Callable = (...args: unknown[]) => unknown;

/** A recorded result: plain data, an error, or an object whose method calls are recorded in turn. */
type Result = { readonly value: unknown } | { readonly error: unknown } | { readonly isObject: true };

/** Outputs, keyed by a hash of all the inputs that the function, object or node has received so far. */
export class LookupTable {
  /** While this is set, the solution runs and its outputs are stored. */
  isRecording = true;
  readonly #results = new Map<number, Result>();
  readonly #effects = new Map<number, readonly EffectCall[]>();

  /** Returns a submission that records `solution` or answers from the table, depending on {@link isRecording}. */
  wrap(solution: object): object {
    const wrapExport = ([name, value]: [string, unknown]) => {
      if (typeof value !== "function") return [name, value];
      return [
        name,
        isNodeClass(value)
          ? this.#wrapNodeClass(name, value as never)
          : this.#wrapFunction(name, value as Callable),
      ];
    };
    return Object.fromEntries(Object.entries(solution).map(wrapExport));
  }

  #wrapFunction(name: string, callee: Callable): Callable {
    return new Proxy(callee, {
      apply: (_, __, args) => this.#call(extendKey(0, [name, args]), () => callee(...args)),
      construct: (_, args) =>
        (this.#call(extendKey(0, [name, args]), () => Reflect.construct(callee, args)) ?? {}) as object,
    });
  }

  #call(key: number, run: () => unknown): unknown {
    if (!this.isRecording) {
      const result = this.#results.get(key) ?? { value: undefined };
      if ("error" in result) throw result.error;
      return "value" in result ? structuredClone(result.value) : this.#wrapObject(key, {});
    }
    try {
      const value = run();
      this.#results.set(key, hasMethods(value) ? { isObject: true } : { value: structuredClone(value) });
      return hasMethods(value) ? this.#wrapObject(key, value) : value;
    } catch (error) {
      this.#results.set(key, { error });
      throw error;
    }
  }

  #wrapObject(initialKey: number, object: object): object {
    let key = initialKey;
    const get =
      (_: unknown, method: string | symbol) =>
      (...args: unknown[]) => {
        key = extendKey(key, [String(method), args]);
        return this.#call(key, () => Reflect.apply(Reflect.get(object, method), object, args));
      };
    return new Proxy({}, { get });
  }

  #wrapNodeClass(name: string, nodeClass: new (...args: unknown[]) => AnyNode): unknown {
    const handle = (key: number, ctx: AnyContext, run: (ctx: AnyContext) => void) => {
      if (!this.isRecording) {
        for (const call of this.#effects.get(key) ?? []) performEffect(ctx, call);
        return;
      }
      const calls: EffectCall[] = [];
      this.#effects.set(key, calls);
      run(
        interceptEffects(ctx, (call) => {
          calls.push(structuredClone(call));
          performEffect(ctx, call);
        }),
      );
    };
    // The model checker compares nodes by their fields, so the key is kept where it can't see it.
    const keys = new WeakMap<object, number>();
    const advance = (node: object, input: unknown) =>
      keys.set(node, extendKey(keys.get(node) ?? 0, input)).get(node) ?? 0;
    return class implements AnyNode {
      readonly inner: AnyNode;
      constructor(...args: unknown[]) {
        this.inner = new nodeClass(...args);
        advance(this, [name, args]);
      }
      onStart(ctx: AnyContext): void {
        const { disk } = ctx;
        const stored = [disk.keys().map((key) => [key, disk.get(key)]), disk.log.first, disk.log.end];
        handle(advance(this, [ctx.self, stored]), ctx, (recording) => this.inner.onStart?.(recording));
      }
      onMessage(ctx: AnyContext, from: NodeId, message: unknown): void {
        handle(advance(this, [from, message]), ctx, (recording) =>
          this.inner.onMessage(recording, from, message),
        );
      }
      onTimer(ctx: AnyContext, timer: unknown): void {
        handle(advance(this, timer), ctx, (recording) => this.inner.onTimer?.(recording, timer));
      }
    };
  }
}

/** Returns a 53-bit hash of an earlier key and one more input. */
function extendKey(key: number, input: unknown): number {
  const text = `${key} ${canonical(input)}`;
  return (hashString(text) >>> 11) * 2 ** 32 + (hashString(text, 0x9e3779b1) >>> 0);
}
