import { type Node, NodeHarness, type NodeId, type SurvivingWrites } from "#lib/sim";
import { formatMessage, formatValue } from "#lib/trace";

type Call = (...args: unknown[]) => unknown;
type SentBy<Message, Timer> = ReturnType<NodeHarness<Message, Timer>["receive"]>;

/** Records the calls and messages of an example property, so that a failure can be shown as a trace. */
export class CallLog {
  lines: string[] = [];

  /**
   * Wraps an implementation's exported functions to log their calls. Nodes are logged by `createHarnessClass` instead.
   */
  wrapExports(exports: object): object {
    return Object.fromEntries(
      Object.entries(exports).map(([name, value]) => [
        name,
        typeof value === "function" ? this.#wrapFunction(name, value as Call) : value,
      ]),
    );
  }

  /** Returns a subclass of `NodeHarness` that logs messages, crashes and restarts. */
  createHarnessClass(): typeof NodeHarness {
    const log = (ms: number, actor: string, text: string) =>
      this.lines.push(`${String(ms).padStart(4)} ms  ${actor}  ${text}`);
    /** The number of entries of each harness's `sent` list that are already logged. */
    const loggedCounts = new WeakMap<object, number>();
    const logSent = <M, T>(harness: NodeHarness<M, T>) => {
      const { self, nowMs, sent } = harness;
      for (const { to, message } of sent.slice(loggedCounts.get(harness)))
        log(nowMs, `${self} → ${to}`, formatMessage(message));
      loggedCounts.set(harness, sent.length);
    };
    return class<Message, Timer> extends NodeHarness<Message, Timer> {
      override receive(from: NodeId, message: Message): SentBy<Message, Timer> {
        log(this.nowMs, `${from} → ${this.self}`, formatMessage(message));
        const sent = super.receive(from, message);
        logSent(this);
        return sent;
      }
      override receiveAndCrash(
        from: NodeId,
        message: Message,
        count: number,
        survive?: SurvivingWrites,
      ): SentBy<Message, Timer> {
        log(this.nowMs, `${from} → ${this.self}`, formatMessage(message));
        return super.receiveAndCrash(from, message, count, survive);
      }
      override fire(timer: Timer): SentBy<Message, Timer> {
        const sent = super.fire(timer);
        logSent(this);
        return sent;
      }
      override crash(survive?: SurvivingWrites): number {
        logSent(this);
        log(this.nowMs, this.self, "crashes");
        return super.crash(survive);
      }
      override restart(node: Node<Message, Timer>): SentBy<Message, Timer> {
        if (loggedCounts.has(this)) log(this.nowMs, this.self, "restarts");
        const sent = super.restart(node);
        logSent(this);
        return sent;
      }
      override clearSent(): void {
        super.clearSent();
        loggedCounts.set(this, 0);
      }
    };
  }

  #wrapFunction(name: string, call: Call): Call {
    return new Proxy(call, {
      apply: (target, _, args) => this.#logCall(name, args, Reflect.apply(target, undefined, args)),
    });
  }

  #logCall(name: string, args: readonly unknown[], result: unknown): unknown {
    const methods = listMethods(result);
    const values = args.map((value) => formatValue(value, 200)).join(", ");
    this.lines.push(`${name}(${values})${methods.length > 0 ? "" : ` = ${formatValue(result, 300)}`}`);
    if (methods.length === 0) return result;
    // Name the object after its factory: methods on the result of createRing are logged as `ring.method(…)`.
    const object = name.replace(/^(create|new)(?=[A-Z])/, "").replace(/^./, (letter) => letter.toLowerCase());
    return Object.fromEntries(
      methods.map(([method, call]) => [
        method,
        (...methodArgs: unknown[]) =>
          this.#logCall(`${object}.${method}`, methodArgs, Reflect.apply(call, result, methodArgs)),
      ]),
    );
  }
}

/** Lists an object's own and inherited methods. Plain data has none. */
function listMethods(value: unknown): [name: string, call: Call][] {
  const methods = new Map<string, Call>();
  for (let from = value; isObject(from) && from !== Object.prototype; from = Object.getPrototypeOf(from)) {
    if (Array.isArray(from)) return [];
    for (const name of Object.getOwnPropertyNames(from)) {
      const method = (value as { [name: string]: unknown })[name];
      if (typeof method === "function" && name !== "constructor" && !methods.has(name))
        methods.set(name, method as Call);
    }
  }
  return [...methods];
}

function isObject(value: unknown): value is object {
  return typeof value === "object" && value !== null;
}
