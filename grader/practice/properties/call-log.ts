import { type Node, NodeHarness, type NodeId, type SurvivingWrites } from "#lib/sim";
import { formatMessage, formatValue } from "#lib/trace";

type Call = (...args: unknown[]) => unknown;
type SentBy<Message, Timer> = ReturnType<NodeHarness<Message, Timer>["receive"]>;

/** What a design did while an example called it, a line a deed, so that a claim that it breaks can be told as a story. */
export class CallLog {
  lines: string[] = [];

  /** The work with functions that write down their calls. A class stays as it is: its nodes are seen by `solo`. */
  work(exports: object): object {
    return Object.fromEntries(
      Object.entries(exports).map(([name, value]) => [
        name,
        typeof value === "function" ? this.#toldFunction(name, value as Call) : value,
      ]),
    );
  }

  /** The `NodeHarness` that claims find in #lib/sim: it writes down what its node hears and sends. */
  solo(): typeof NodeHarness {
    const tell = (ms: number, who: string, what: string) =>
      this.lines.push(`${String(ms).padStart(4)} ms  ${who}  ${what}`);
    /** How much of `sent` is written down. */
    const told = new WeakMap<object, number>();
    const tellSent = <M, T>(solo: NodeHarness<M, T>) => {
      const { self, nowMs, sent } = solo;
      for (const { to, message } of sent.slice(told.get(solo)))
        tell(nowMs, `${self} → ${to}`, formatMessage(message));
      told.set(solo, sent.length);
    };
    return class<Message, Timer> extends NodeHarness<Message, Timer> {
      override receive(from: NodeId, message: Message): SentBy<Message, Timer> {
        tell(this.nowMs, `${from} → ${this.self}`, formatMessage(message));
        const sent = super.receive(from, message);
        tellSent(this);
        return sent;
      }
      override receiveAndCrash(
        from: NodeId,
        message: Message,
        count: number,
        survive?: SurvivingWrites,
      ): SentBy<Message, Timer> {
        tell(this.nowMs, `${from} → ${this.self}`, formatMessage(message));
        return super.receiveAndCrash(from, message, count, survive);
      }
      override fire(timer: Timer): SentBy<Message, Timer> {
        const sent = super.fire(timer);
        tellSent(this);
        return sent;
      }
      override crash(survive?: SurvivingWrites): void {
        tellSent(this);
        tell(this.nowMs, this.self, "crashes");
        super.crash(survive);
      }
      override restart(node: Node<Message, Timer>): SentBy<Message, Timer> {
        if (told.has(this)) tell(this.nowMs, this.self, "restarts");
        const sent = super.restart(node);
        tellSent(this);
        return sent;
      }
      override clearSent(): void {
        super.clearSent();
        told.set(this, 0);
      }
    };
  }

  #toldFunction(name: string, call: Call): Call {
    return new Proxy(call, {
      apply: (target, _, args) => this.#told(name, args, Reflect.apply(target, undefined, args)),
    });
  }

  #told(name: string, args: readonly unknown[], result: unknown): unknown {
    const methods = methodsOf(result);
    const values = args.map((value) => formatValue(value, 200)).join(", ");
    this.lines.push(`${name}(${values})${methods.length > 0 ? "" : ` = ${formatValue(result, 300)}`}`);
    if (methods.length === 0) return result;
    // "createRing" makes a ring: its methods are told as those of the ring.
    const object = name.replace(/^(create|new)(?=[A-Z])/, "").replace(/^./, (letter) => letter.toLowerCase());
    return Object.fromEntries(
      methods.map(([method, call]) => [
        method,
        (...given: unknown[]) => this.#told(`${object}.${method}`, given, Reflect.apply(call, result, given)),
      ]),
    );
  }
}

/** The methods of an object that a factory of the work has made; none of a value that is data. */
function methodsOf(value: unknown): [name: string, call: Call][] {
  const found = new Map<string, Call>();
  for (let from = value; isObject(from) && from !== Object.prototype; from = Object.getPrototypeOf(from)) {
    if (Array.isArray(from)) return [];
    for (const name of Object.getOwnPropertyNames(from)) {
      const method = (value as { [name: string]: unknown })[name];
      if (typeof method === "function" && name !== "constructor" && !found.has(name))
        found.set(name, method as Call);
    }
  }
  return [...found];
}

function isObject(value: unknown): value is object {
  return typeof value === "object" && value !== null;
}
