/**
 * Runs several nodes inside one, as a database server runs many Raft groups and a gateway in one process.
 *
 * A {@link Component} wraps an unmodified node, and gives it a disk and timers of its own, which are carved out
 * of those of its *host*. Whatever the node sends goes to a callback, so the host decides what each address
 * means. All of a host's components crash with it.
 *
 * Routing is left to the host, which must pass each message and timer to the right component. A trace lists
 * what each component received and emitted under the event that its host was handling.
 *
 * @example
 * ```ts example
 * import { Component } from "#lib/component";
 * import { type Node, Simulation } from "#lib/sim";
 *
 * const createCounter = (): Node<number> => ({
 *   onMessage(ctx, from, amount) {
 *     const total = (ctx.disk.get<number>("total") ?? 0) + amount;
 *     ctx.disk.set("total", total);
 *     ctx.disk.sync();
 *     ctx.send(from, total);
 *   },
 * });
 * const host: Node<unknown, unknown> = {
 *   onStart(ctx) {
 *     for (const name of ["a", "b"]) {
 *       const counter = new Component(name, createCounter(), (_ctx, to, total) => console.log(name, to, total));
 *       counter.start(ctx);
 *       counter.receive(ctx, "ann", 5);
 *     }
 *   },
 *   onMessage() {},
 * };
 * new Simulation({ seed: 1, nodes: { n1: () => host } }).runUntil(0);
 * // → a ann 5
 * // → b ann 5
 * ```
 *
 * @module
 */
export { Component, type ComponentTimeout, type HostContext } from "./component.ts";
