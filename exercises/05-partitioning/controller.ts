import { todo } from "#lib/exercise";
import type { Context, Node, NodeId } from "#lib/sim";
import type { ControllerConfig, ControllerMessage, Migration, Move } from "#protocol/05-partitioning";

/** The payload of your retransmission timer. Change it as you like. */
interface Retransmit {
  readonly type: "Retransmit";
}

/**
 * Stores the shard map, like the directory, and drives one migration at a time.
 *
 * It retransmits unacknowledged messages every `retryMs` for as long as it
 * takes, using timers rather than the clock, and never pauses for more than
 * twice that. It can crash between any two effects of a handler, and must then
 * finish the migration (invariant 11). Replies that belong to another migration
 * change nothing.
 *
 * Only the messages are fixed. Restructure the rest as you like.
 */
export class MigrationController implements Node<ControllerMessage, Retransmit> {
  readonly #config: ControllerConfig;

  constructor(config: ControllerConfig) {
    this.#config = config;
  }

  /** Resumes the migration that a crash interrupted, if any. */
  onStart(ctx: Context<ControllerMessage, Retransmit>): void {
    todo("05.5");
  }

  onMessage(ctx: Context<ControllerMessage, Retransmit>, from: NodeId, message: ControllerMessage): void {
    switch (message.type) {
      case "GetMap":
        return this.#onGetMap(ctx, from);
      case "Move":
        return this.#begin(ctx, message);
      case "Copied":
        return this.#cutOver(ctx, message);
      case "ActivateOk":
        return this.#onActivateOk(ctx, message);
      case "DropOk":
        return this.#onDropOk(ctx, message);
    }
  }

  /** Retransmits whatever the migration is waiting on. */
  onTimer(ctx: Context<ControllerMessage, Retransmit>, timer: Retransmit): void {
    todo("05.5");
  }

  /**
   * Replies with the current map, which is `config.map` until the first
   * cutover.
   */
  #onGetMap(ctx: Context<ControllerMessage, Retransmit>, from: NodeId): void {
    todo("05.5");
  }

  /**
   * Starts a migration for the operator, `app`, by sending BeginMove to the
   * shard's owner. Its `version` is the map's version plus one. The migration
   * must be durable before the source learns of it.
   *
   * While a migration is in progress, every Move is ignored, and the operator
   * will retry. Otherwise, if `to` already owns the shard, the reply is an
   * immediate Moved.
   */
  #begin(ctx: Context<ControllerMessage, Retransmit>, move: Move): void {
    todo("05.5");
  }

  /**
   * Performs the cutover: the next version of the map names the target. The map
   * must not change before Copied arrives (invariant 10), and must be durable
   * before any node learns of it (invariant 6).
   *
   * The target then gets Activate, and the source gets Drop, either at once or
   * after the ActivateOk. A duplicate Copied changes nothing.
   */
  #cutOver(ctx: Context<ControllerMessage, Retransmit>, copied: Migration): void {
    todo("05.5");
  }

  /**
   * Records that the target serves the shard. The migration ends, and `app`
   * gets Moved, once both ActivateOk and DropOk have arrived.
   */
  #onActivateOk(ctx: Context<ControllerMessage, Retransmit>, ack: Migration): void {
    todo("05.5");
  }

  /**
   * Records that the source has deleted the shard, which may end the migration.
   */
  #onDropOk(ctx: Context<ControllerMessage, Retransmit>, ack: Migration): void {
    todo("05.5");
  }
}
