import {
  type Context,
  type Disk,
  getCurrentRun,
  isTracingComponents,
  privateFields,
  RedrawnStream,
} from "#lib/sim";
import { encodeArgument } from "../call-arguments.ts";
import { isCallable } from "../call-values.ts";
import { getSharing } from "../sharing.ts";
import { applyResponse, callRemote } from "./sandbox-calls.ts";
import { replayComponentEvent, replayEffect, replayReads } from "./sandbox-effects.ts";
import type { SandboxPool, SandboxProcess } from "./sandbox-pool.ts";
import type { NodeInit } from "./sandbox-protocol.ts";
import { withEffectSource } from "./sandbox-sources.ts";

type AnyContext = Context<unknown, unknown>;

/** A proxy for an instance of one of the submission's classes, which is usually one incarnation of a node. */
export class RemoteNode {
  readonly #sandbox: SandboxProcess;
  readonly #id: number;
  #isInitialized = false;
  /** The node's upcoming random numbers. They are sent ahead with events, because fetching one costs a round trip. */
  #draws: number[] = [];
  #hasDrawn = false;
  #hasSwitchedStream = false;
  #firstDraw: number | undefined;
  /**
   * Whether the random stream restarts with every event, as in model checking. This is known from the second event on.
   */
  #resetsEachEvent: boolean | undefined;

  constructor(pool: SandboxPool, name: string, args: readonly unknown[]) {
    this.#sandbox = pool.acquireForNode(getCurrentRun());
    this.#id = this.#sandbox.nextId();
    const response = this.#sandbox.request({
      type: "construct",
      name,
      id: this.#id,
      args: args.map(encodeArgument),
      sharesInstance: getSharing() === "instance",
    });
    this.#sandbox.track(this, this.#id);
    applyResponse(response);
    // The event handlers are defined on this class, so only the remaining methods need proxies.
    const otherMethods = (response.value as string[]).filter(
      (method) => isCallable(method) && !(method in this),
    );
    for (const method of otherMethods) {
      const value = (...methodArgs: unknown[]) => callRemote(this.#sandbox, method, methodArgs, this.#id);
      Object.defineProperty(this, method, { value });
    }
  }

  onStart(ctx: AnyContext): unknown {
    return this.#dispatch(ctx, "start");
  }

  onMessage(ctx: AnyContext, from: string, message: unknown): unknown {
    return this.#dispatch(ctx, "message", message, from);
  }

  onTimer(ctx: AnyContext, timer: unknown): unknown {
    return this.#dispatch(ctx, "timer", timer);
  }

  /**
   * Returns the node's fields for the trace viewer and the model checker. They can be forged, so invariants never read
   * them.
   */
  [privateFields](): unknown {
    const response = this.#sandbox.request({ type: "state", id: this.#id });
    applyResponse(response);
    return response.value;
  }

  /** Returns the random numbers to send with the next event, or undefined if the sandbox already has them. */
  #prefetchDraws({ random }: AnyContext): readonly number[] | undefined {
    if (random instanceof RedrawnStream && random.hasSwitched && !this.#hasSwitchedStream) {
      // Outside a sandbox, the node would never see the numbers that were sent ahead.
      this.#hasSwitchedStream = true;
      this.#draws = [];
    } else if (this.#resetsEachEvent === false && !this.#hasDrawn) return undefined;
    if (this.#firstDraw !== undefined && this.#resetsEachEvent !== false) {
      const next = random.next();
      this.#resetsEachEvent ??= next === this.#firstDraw;
      if (this.#resetsEachEvent) this.#draws = [];
      this.#draws.push(next);
    }
    while (this.#draws.length < prefetchCount) this.#draws.push(random.next());
    this.#firstDraw ??= this.#draws[0];
    return this.#draws;
  }

  #dispatch(ctx: AnyContext, kind: "start" | "message" | "timer", value?: unknown, from = ""): unknown {
    const { now, monotonicNow } = ctx;
    const clockError = ctx.clock().latest - now;
    const event = [
      this.#id,
      kind,
      now,
      clockError,
      monotonicNow,
      from,
      value,
      this.#prefetchDraws(ctx) ?? 0,
    ] as const;
    // A suite that meters reads overrides `get` with an own property.
    const isMetered = Object.hasOwn(ctx.disk, "get");
    const init = this.#isInitialized ? undefined : createNodeInit(ctx);
    const isTraced = isTracingComponents();
    const request =
      init || isMetered || isTraced ? ([...event, { isMetered, isTraced, init }] as const) : event;
    const response = this.#sandbox.request(request, () => ctx.random.next());
    this.#hasDrawn = Boolean(response.drawn);
    if (response.drawn) {
      this.#draws.splice(0, Number(response.drawn));
      prefetchCount = Math.max(prefetchCount, Math.min(Number(response.drawn), 10));
    }
    if (!this.#isInitialized) this.#sandbox.node = ctx.self;
    this.#isInitialized = true;
    if (Array.isArray(response.components)) response.components.forEach(replayComponentEvent);
    const read = [...(response.read ?? [])];
    replayReads(ctx, read);
    for (const effect of response.effects ?? []) {
      withEffectSource(effect[3], () => replayEffect(ctx, effect, this.#sandbox, this.#id));
      if (effect[0] === "write") replayReads(ctx, read);
    }
    applyResponse(response);
    return response.isPromise ? Promise.resolve() : undefined;
  }
}

/** The most random numbers that any node has used in one event, capped at 10. */
let prefetchCount = 1;

function createNodeInit(ctx: AnyContext): NodeInit {
  const { self } = ctx;
  // Bypass read metering, since these reads aren't made by the node.
  const { uncounted: disk = ctx.disk } = ctx.disk as Disk & { readonly uncounted?: Disk };
  const { first, end } = disk.log;
  return {
    self,
    records: disk.keys().map((key) => [key, disk.get(key)] as const),
    first,
    entries: Array.from({ length: end - first }, (_, i) => disk.log.get(first + i)),
  };
}
