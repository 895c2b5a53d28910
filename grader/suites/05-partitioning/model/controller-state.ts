import type { NodeId } from "#lib/sim";
import type { BeginMove, Move } from "#protocol/05-partitioning";

/** A migration for which the controller has sent BeginMove. */
export interface StartedMigration extends Omit<BeginMove, "type"> {
  readonly from: NodeId;
  /** The types of the replies that have ever reached the controller. */
  readonly replies: Set<string>;
  /** The types of the messages that it has sent since it last started, and of the replies to those. */
  readonly recent: Set<string>;
  /** When ActivateOk and DropOk had both arrived. */
  acknowledgedMs?: number;
}

/** A Move that the controller may yet act on. */
export interface ReceivedMove {
  readonly move: Move;
  readonly atMs: number;
  /** Whether it arrived while a migration was certainly in progress. */
  readonly wasBusy: boolean;
}
