import type { Node, NodeHarness, NodeId, SentMessage } from "#lib/sim";
import type { NodeRecorder } from "./node-recorder.ts";

/** The time that a restarted node has to answer, in ms. It is ample for one that batches both its input and its output. */
const answerMs = 20;
/** This ends the wait for a node whose timer keeps setting itself with no delay. */
const maxEvents = 100_000;

/** Selects messages by their type, and by any other fields that hold a string, a number or a boolean. */
type MessageFields<Type> = { readonly type: Type; readonly [field: string]: unknown };

/** The messages of a protocol that can have this type. */
type OfType<Message, Type> = Message extends { readonly type: infer Own }
  ? Type extends Own
    ? Message
    : never
  : never;

/** A node that a crash experiment has just restarted. It has no peers, so the experiment speaks for them. */
export class RestartedNode<Message> {
  /** Whether it has been sent anything. */
  wasAsked = false;
  readonly #harness: NodeHarness<Message, unknown>;
  readonly #node: Node<Message, unknown>;
  readonly #recorder: NodeRecorder | undefined;
  #readCount = 0;
  #eventCount = 0;

  constructor(harness: NodeHarness<Message, unknown>, node: Node<Message, unknown>, recorder?: NodeRecorder) {
    this.#harness = harness;
    this.#node = node;
    this.#recorder = recorder;
    harness.clearSent();
    recorder?.addEvent("restart");
    harness.restart(node);
    recorder?.addHandler(node, harness);
  }

  /** Delivers a message, without waiting for an answer. */
  deliver(from: NodeId, message: Message): void {
    this.wasAsked ||= from !== this.#harness.self;
    this.#eventCount++;
    this.#recorder?.addDelivery(from, message);
    this.#harness.receive(from, message);
    this.#recorder?.addHandler(this.#node, this.#harness);
  }

  /** Delivers a question, and returns the answer as {@link awaitMessage} does. */
  ask<const Type>(
    from: NodeId,
    question: Message,
    answer: MessageFields<Type>,
  ): OfType<Message, Type> | undefined {
    this.deliver(from, question);
    return this.awaitMessage(answer);
  }

  /** Returns the node's next message with these fields, or undefined if it sends none within 20 ms. */
  awaitMessage<const Type>(fields: MessageFields<Type>): OfType<Message, Type> | undefined {
    const entries = Object.entries(fields);
    for (const { message } of this.readMessages())
      if (entries.every(([field, value]) => Object(message)[field] === value))
        return message as OfType<Message, Type>;
    return undefined;
  }

  /** Yields each message that hasn't been read yet, and fires the timers of the next `ms` whenever there is none. */
  *readMessages(ms = answerMs): Generator<SentMessage<Message>> {
    const harness = this.#harness;
    const endMs = harness.nowMs + ms;
    while (this.#eventCount < maxEvents) {
      const sent = harness.sent[this.#readCount];
      if (sent) this.#readCount++;
      if (sent?.to === harness.self) this.deliver(sent.to, sent.message);
      else if (sent) yield sent;
      else if (!this.#fireTimer(endMs)) return;
    }
  }

  #fireTimer(untilMs: number): boolean {
    const due = this.#harness.takeTimer(untilMs);
    if (!due) return false;
    this.#eventCount++;
    this.#recorder?.addEvent("timer", due.timer);
    this.#harness.fire(due.timer);
    this.#recorder?.addHandler(this.#node, this.#harness);
    return true;
  }
}
