import { type Context, type Disk, type Node, type NodeId, reportMisuse, traceComponent } from "#lib/sim";
import { ComponentStorage } from "./storage.ts";

/** The context of a node that hosts components, whose messages and timers may be of any type. */
export type HostContext = Context<unknown, unknown>;

/** A component's timer, as its host's `onTimer` receives it. Pass it to {@link Component.fireTimer}. */
export interface ComponentTimeout {
  readonly type: "ComponentTimeout";
  /** The name of the component that set the timer. */
  readonly component: string;
  /** The value that the component passed to `setTimer`. */
  readonly timer: unknown;
}

/** A node that runs inside another. It shares its host's ID, clocks and random numbers. */
export class Component<Message> {
  /** The name, which is unique within the host. */
  readonly name: string;
  readonly #node: Node<Message, unknown>;
  readonly #onSend: (ctx: HostContext, to: NodeId, message: Message) => void;
  readonly #outbox: [to: NodeId, message: Message][] = [];
  #storage: ComponentStorage | undefined;
  #isDelivering = false;

  /**
   * Creates a component, which does nothing until {@link start} is called.
   *
   * @param name - Identifies the component across restarts. It owns the host's disk keys that start with `name/`.
   * @param node - The node to run.
   * @param onSend - Receives each message that the node sends, including those to `app`, in order and after the
   *   node's handler has returned. It may call {@link receive}; the resulting messages then wait their turn.
   * @throws `MisuseError` if the name contains a slash.
   */
  constructor(
    name: string,
    node: Node<Message, unknown> | Node<Message, never>,
    onSend: (ctx: HostContext, to: NodeId, message: Message) => void,
  ) {
    if (name.includes("/"))
      throw reportMisuse(`A component is named "${name}": choose a name without a slash`);
    this.name = name;
    this.#node = node as Node<Message, unknown>;
    this.#onSend = onSend;
  }

  /** Recovers whatever the component had synced, and calls the node's `onStart`. */
  start(host: HostContext): void {
    this.#storage = new ComponentStorage(this.name, host);
    traceComponent(this.name, "start");
    this.#run(host, (ctx) => this.#node.onStart?.(ctx));
  }

  /**
   * Calls the node's `onMessage`.
   *
   * @throws `MisuseError` if the component hasn't been started.
   */
  receive(host: HostContext, from: NodeId, message: Message): void {
    traceComponent(this.name, "receive", from, message);
    this.#run(host, (ctx) => this.#node.onMessage(ctx, from, message));
  }

  /**
   * Calls the node's `onTimer`.
   *
   * @throws `MisuseError` if the timer isn't this component's.
   */
  fireTimer(host: HostContext, { component, timer }: ComponentTimeout): void {
    if (component !== this.name)
      throw reportMisuse(
        `${host.self} passed the component "${this.name}" a timer that it didn't set: ` +
          "pass the whole ComponentTimeout to the component that it names",
      );
    traceComponent(this.name, "timer", undefined, timer);
    this.#run(host, (ctx) => this.#node.onTimer?.(ctx, timer));
  }

  #run(host: HostContext, handler: (ctx: Context<Message, unknown>) => unknown): void {
    if (!this.#storage)
      throw reportMisuse(
        `${host.self} used the component "${this.name}" too early: call its start method first`,
      );
    const returned = handler(this.#createContext(host, this.#storage.open(host.disk)));
    // An async handler's exception would vanish into its promise.
    if (typeof (returned as { then?: unknown } | undefined)?.then === "function")
      throw reportMisuse(
        `A handler of ${host.self}'s component "${this.name}" returned a promise: handlers can't be async. ` +
          "Continue in the handler for the response",
      );
    // A nested delivery would hand the host a log's next entry while it is still applying this one.
    if (this.#isDelivering) return;
    this.#isDelivering = true;
    try {
      for (const [to, message] of this.#outbox) {
        traceComponent(this.name, "emit", to, message);
        this.#onSend(host, to, message);
      }
    } finally {
      this.#outbox.length = 0;
      this.#isDelivering = false;
    }
  }

  #createContext(host: HostContext, disk: Disk): Context<Message, unknown> {
    const wrap = (timer: unknown): ComponentTimeout => ({
      type: "ComponentTimeout",
      component: this.name,
      timer,
    });
    return {
      self: host.self,
      now: host.now,
      monotonicNow: host.monotonicNow,
      random: host.random,
      disk,
      clock: () => host.clock(),
      // As on a real network, the sender may change or reuse a message after sending it.
      send: (to, message) => void this.#outbox.push([to, copyMutable(message)]),
      setTimer: (timer, delayMs) => host.setTimer(wrap(timer), delayMs),
      cancelTimer: (timer) => host.cancelTimer(wrap(timer)),
      log: (text) => host.log(`${this.name}: ${text}`),
    };
  }
}

function isImmutable(value: unknown): boolean {
  if (typeof value !== "object" || value === null) return true;
  return Object.isFrozen(value) && Object.values(value).every(isImmutable);
}

/** Copies a JSON value, but shares its immutable parts, such as the entries and snapshots that came from a disk. */
function copyMutable<T>(value: T): T {
  if (isImmutable(value)) return value;
  if (Array.isArray(value)) return value.map(copyMutable) as T;
  // Spreading would silently turn a Map or a Set into {}. Left as it is, the host's `send` rejects it.
  if (Object.prototype.toString.call(value) !== "[object Object]") return value;
  const copy = { ...value };
  for (const key in copy) copy[key] = copyMutable(copy[key]);
  return copy;
}
