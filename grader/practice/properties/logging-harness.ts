import { type Node, NodeHarness, type NodeId, type SurvivingWrites } from "#lib/sim";
import { formatMessage } from "#lib/trace";
import { recordLine } from "../../replay/call-log.ts";

type SentBy<Message, Timer> = ReturnType<NodeHarness<Message, Timer>["receive"]>;

/** Returns a subclass of `NodeHarness` that adds messages, crashes and restarts to the call log. */
export function createLoggingHarness(): typeof NodeHarness {
  const log = (ms: number, actor: string, text: string) =>
    recordLine(`${String(ms).padStart(4)} ms  ${actor}  ${text}`);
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
