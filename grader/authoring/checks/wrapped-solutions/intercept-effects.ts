import type { Context } from "#lib/sim";

export type AnyContext = Context<unknown, unknown>;

/** A call of a context method that has an effect, such as `["disk.log.append", [entry]]`. */
export type EffectCall = readonly [path: string, args: readonly unknown[]];

const effectPaths = new Set([
  "send",
  "setTimer",
  "cancelTimer",
  "disk.set",
  "disk.delete",
  "disk.sync",
  "disk.log.append",
  "disk.log.truncate",
  "disk.log.dropHead",
]);

/** Returns a context that passes every call with an effect to `onEffect` instead of performing it. */
export function interceptEffects(ctx: AnyContext, onEffect: (call: EffectCall) => void): AnyContext {
  const wrap = (target: object, prefix: string): object =>
    new Proxy(
      {},
      {
        get(_, key) {
          const path = prefix + String(key);
          if (effectPaths.has(path)) return (...args: unknown[]) => onEffect([path, args]);
          const value: unknown = Reflect.get(target, key);
          if (path === "disk" || path === "disk.log") return wrap(value as object, `${path}.`);
          return typeof value === "function" ? value.bind(target) : value;
        },
      },
    );
  return wrap(ctx, "") as AnyContext;
}

/** Performs an intercepted call on a real context. */
export function performEffect(ctx: AnyContext, [path, args]: EffectCall): void {
  const owner = path.startsWith("disk.log.") ? ctx.disk.log : path.startsWith("disk.") ? ctx.disk : ctx;
  Reflect.apply(Reflect.get(owner, path.slice(path.lastIndexOf(".") + 1)), owner, args);
}

/** Returns whether an export of a submission is a node class. */
export function isNodeClass(value: unknown): boolean {
  return typeof value === "function" && typeof value.prototype?.onMessage === "function";
}
