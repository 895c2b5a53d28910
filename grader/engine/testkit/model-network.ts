import type { NodeId } from "#lib/sim";
import type { Choices } from "./choices.ts";

/** A message between the node under test and one of its peers. */
export interface Envelope<Message> {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly message: Message;
  /** Identifies the message to the shrinker by its type and the positions of its nodes, which it may rename: "3>1 Accepted". */
  readonly label: string;
  /** For a peer's reply, the request that it answers. */
  readonly request?: Message | undefined;
  /** The latest delivery to the node under test, and the number of messages that it had sent by then. */
  handledBy?: { readonly incarnation: number; readonly atMs: number; readonly sentCount: number };
  /** The message's row in the trace, once it has been delivered. */
  sendRow?: number | undefined;
}

/** The most messages that stay in flight between events. Retransmissions would otherwise crowd out everything else. */
const maxInFlight = 40;

/** The messages of a model-based test that are in flight, and those that have arrived and may arrive again. */
export class ModelNetwork<Message> {
  /** The messages in flight, oldest first. */
  readonly inFlight: Envelope<Message>[] = [];
  readonly delivered: Envelope<Message>[] = [];
  /** The node under test and its peers. */
  nodes: readonly NodeId[] = [];
  readonly #deliveredSet = new Set<Envelope<Message>>();

  createEnvelope(from: NodeId, to: NodeId, message: Message): Envelope<Message> {
    const locate = (id: NodeId) => this.nodes.indexOf(id) + 1 || id;
    return {
      from,
      to,
      message,
      label: `${locate(from)}>${locate(to)} ${(message as { type?: string }).type}`,
    };
  }

  add(from: NodeId, to: NodeId, message: Message, request?: Message): void {
    this.inFlight.push({ ...this.createEnvelope(from, to, message), request });
  }

  /** Records that a message has arrived, which makes it a candidate for duplication. */
  remember(envelope: Envelope<Message>): void {
    if (!this.#deliveredSet.has(envelope)) this.delivered.push(envelope);
    this.#deliveredSet.add(envelope);
  }

  /** Removes a message from the network and returns it. */
  take(random: Choices): Envelope<Message> | undefined {
    // Lose messages from the middle, so that a few very old ones remain.
    if (this.inFlight.length > maxInFlight)
      this.inFlight.splice(maxInFlight / 4, this.inFlight.length - maxInFlight);
    const envelope = pickEnvelope(random, this.inFlight);
    if (envelope) this.inFlight.splice(this.inFlight.indexOf(envelope), 1);
    return envelope;
  }

  /** Returns a message that has already arrived. */
  pickDelivered(random: Choices): Envelope<Message> | undefined {
    return pickEnvelope(random, this.delivered);
  }
}

/** Picks a kind of message, favoring the latest few, and then one message of that kind, favoring the newest. */
function pickEnvelope<Message>(
  random: Choices,
  envelopes: readonly Envelope<Message>[],
): Envelope<Message> | undefined {
  const count = envelopes.length;
  const picked = random.pickLabeled(envelopes, (_, i) => (i >= count - 4 ? 1 + count / 4 : 1));
  if (!picked) return undefined;
  const candidates = envelopes.filter(({ label }) => label === picked.label).reverse();
  return candidates[random.biasedInt(candidates.length, () => candidates.indexOf(picked))];
}
