import { app, canonical, DurableDisk, type Effect, type NodeId, type Recorder, timerKey } from "#lib/sim";
import { isFoldedFiring } from "./fold-timers.ts";
import { NodeInstance, type NodeSpec } from "./node-instance.ts";
import type { PathStep } from "./options.ts";

/** A path has an order but no times, so the trace spaces its steps this far apart. */
const msPerStep = 10;

/** The state of one node while a path is being replayed. */
interface ReplayedNode {
  readonly spec: NodeSpec;
  readonly disk: DurableDisk;
  instance: NodeInstance | undefined;
  hasStarted: boolean;
  /** The trace row in which each pending timer was set. */
  readonly timers: Map<string, number>;
  /** The trace rows of the messages that the node has sent to itself but not yet received. */
  inbox: number[];
}

/** Replays a counterexample on fresh objects and records it in the same form as a simulated run. */
export class PathRecorder {
  readonly #recorder: Recorder;
  readonly #nodes = new Map<NodeId, ReplayedNode>();
  /** The trace row in which each message was first sent. */
  readonly #sent = new Map<string, number>();
  #ms = 0;
  #row = -1;

  constructor(specs: readonly NodeSpec[], recorder: Recorder) {
    this.#recorder = recorder;
    for (const spec of specs) {
      const disk = new DurableDisk();
      const timers = new Map<string, number>();
      const replayed = { spec, disk, instance: undefined, hasStarted: false, timers, inbox: [] };
      this.#nodes.set(spec.id, replayed);
    }
  }

  record(steps: readonly PathStep[], violation: string): void {
    for (const step of steps) {
      // All nodes first start at 0 ms.
      if (step.kind !== "start" || this.#nodes.get(step.node)?.hasStarted) this.#ms += msPerStep;
      this.#takeStep(step, this.#nodes.get(step.node) as ReplayedNode);
    }
    this.#add("violation", "", this.#row, undefined, undefined, violation);
  }

  #takeStep(step: PathStep, replayed: ReplayedNode): void {
    const { kind, node, crashAfter } = step;
    this.#row = this.#recordEvent(step, replayed);
    if (kind === "crash") {
      this.#crash(replayed, step.survivors ?? 0, "");
      return;
    }
    replayed.instance ??= new NodeInstance(replayed.spec, replayed.disk.durable);
    const handled = replayed.instance.handle({
      kind: kind === "timer" ? "timer" : kind === "start" ? "start" : "message",
      node,
      inApp: false,
      from: step.from,
      message: step.message,
      timer: step.timer,
    });
    if ("failure" in handled) return;
    const note = this.#performAll(replayed, handled.effects, crashAfter ?? handled.effects.length);
    this.#recordState(replayed);
    if (crashAfter !== undefined) this.#crash(replayed, step.survivors ?? 0, note);
  }

  /** Performs the first `count` effects, with an event for each folded timer. Returns a note about where that ended. */
  #performAll(replayed: ReplayedNode, effects: readonly Effect[], count: number): string {
    const firing = effects.find(isFoldedFiring);
    const own = firing ? effects.slice(0, effects.indexOf(firing)) : effects;
    this.#recorder.effects?.(this.#row, own, Math.min(count, own.length));
    for (const effect of own.slice(0, count)) this.#perform(replayed, effect);
    if (!firing || count <= own.length) return `after ${count} of the ${own.length} effects of its handler`;
    this.#row = this.#recordEvent({ kind: "timer", node: replayed.spec.id, timer: firing.timer }, replayed);
    return this.#performAll(replayed, effects.slice(own.length + 1), count - own.length - 1);
  }

  /** Records the event itself, without its effects, and returns its row. */
  #recordEvent({ kind, node, from, message, timer }: PathStep, replayed: ReplayedNode): number {
    switch (kind) {
      case "start": {
        const row = this.#add(replayed.hasStarted ? "restart" : "start", node, -1);
        replayed.hasStarted = true;
        return row;
      }
      case "message": {
        const cause = this.#sent.get(getMessageKey(from as NodeId, node, message)) ?? -1;
        return this.#add("message", node, cause, from, message);
      }
      case "request": {
        const isFromApp = from === app;
        const peer = isFromApp ? `${node}'s app` : node;
        const sent = isFromApp ? this.#add("send", peer, -1, node, message) : (replayed.inbox.shift() ?? -1);
        return this.#add("message", node, sent, peer, message);
      }
      case "timer": {
        const key = timerKey(timer);
        const cause = replayed.timers.get(key) ?? -1;
        replayed.timers.delete(key);
        return this.#add("timer", node, cause, undefined, timer);
      }
      default:
        return this.#row;
    }
  }

  #perform({ spec: { id }, disk, timers, inbox }: ReplayedNode, effect: Effect): void {
    const row = this.#row;
    switch (effect.effect) {
      case "send": {
        const sent = this.#send(id, effect.to, effect.message);
        if (effect.to === id) inbox.push(sent);
        return;
      }
      case "setTimer":
        timers.set(effect.key, row);
        return;
      case "cancelTimer":
        timers.delete(effect.key);
        return;
      case "write":
        disk.write(effect.change);
        this.#add("write", id, row, undefined, effect.change);
        return;
      case "sync":
        disk.sync();
        this.#add("sync", id, row);
        return;
      case "log":
        this.#add("log", id, row, undefined, undefined, effect.text);
        return;
    }
  }

  #send(from: NodeId, to: NodeId, message: unknown): number {
    const peer = to === app ? `${from}'s app` : to;
    const sent = this.#add("send", from, this.#row, peer, message);
    const key = getMessageKey(from, to, message);
    if (!this.#sent.has(key)) this.#sent.set(key, sent);
    if (to === app) this.#add("message", peer, sent, from, message);
    return sent;
  }

  #crash(replayed: ReplayedNode, survivors: number, note: string): void {
    const { disk, timers, spec } = replayed;
    disk.crash(survivors);
    replayed.instance = undefined;
    timers.clear();
    replayed.inbox = [];
    this.#row = this.#add("crash", spec.id, this.#row, undefined, undefined, note);
    this.#recorder.loss?.(this.#row, disk.lost);
    this.#recordState(replayed);
  }

  #recordState({ spec, instance, disk }: ReplayedNode): void {
    this.#recorder.state?.(this.#row, spec.id, instance?.node, disk.durable);
  }

  #add(
    kind: Parameters<Recorder["add"]>[0],
    actor: string,
    cause: number,
    peer?: string,
    payload?: unknown,
    note?: string,
  ): number {
    return this.#recorder.add(kind, this.#ms, actor, cause, peer, payload, note);
  }
}

function getMessageKey(from: NodeId, to: NodeId, message: unknown): string {
  return `${from} ${to} ${canonical(message)}`;
}
