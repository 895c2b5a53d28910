import { todo } from "#lib/exercise";
import type { Context, Node, NodeId } from "#lib/sim";
import type { ApMessage, RegisterConfig } from "#protocol/07-cap";

/** A suggested timer. Change it as you like. */
type RegisterContext = Context<ApMessage, "Gossip">;

/**
 * One node of a multi-value register, which stays available even when it can
 * reach no other node.
 *
 * Every Read and Update gets exactly one `Values` reply, sent to `app` (from
 * #lib/sim) within `deadlineMs`, that lists the node's current siblings in any
 * order.
 *
 * An Update removes the siblings in `replaces` and no others. It always adds
 * its value, even if an equal value is present or the replaced siblings are
 * already gone. The new sibling's dot is this node's ID and the number of
 * Updates it has ever accepted: "n1:1", "n1:2" and so on, across crashes.
 *
 * Every `retryMs`, busy or idle, the node sends Gossip to all its peers, or to
 * one at a time, in rotation or at random. Once the network heals, all nodes
 * must converge on exactly those values that no client has replaced, even if
 * two of them can communicate only through a third.
 * `mergeSiblings` in protocol.ts combines two states.
 *
 * Any state that the node reveals to a client or a peer must be durable,
 * including what it learned through Gossip. A crash must not leave a change
 * half applied.
 */
export class MultiValueRegister implements Node<ApMessage, "Gossip"> {
  readonly #config: RegisterConfig;

  constructor(config: RegisterConfig) {
    this.#config = config;
  }

  onStart(ctx: RegisterContext): void {
    todo("07.3");
  }

  onMessage(ctx: RegisterContext, from: NodeId, message: ApMessage): void {
    todo("07.3");
  }

  onTimer(ctx: RegisterContext, timer: "Gossip"): void {
    todo("07.3");
  }
}
