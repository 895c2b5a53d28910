import type { NodeId } from "#lib/sim";
import type { Migration, ServerConfig, ServerMessage } from "#protocol/05-partitioning";
import { AssertionFailure, type NodeDriver } from "../../../testkit/index.ts";
import type { ShardModel } from "./shard.ts";

export type MigrationMessage = Extract<ServerMessage, Migration>;
type MessageType = MigrationMessage["type"];

/** The participants and the identity of a migration to or from n1. */
export interface MigrationSetting {
  readonly node: NodeDriver<ServerMessage>;
  readonly config: ServerConfig;
  readonly shard: ShardModel;
  readonly version: number;
  /** The other server. */
  readonly peer: NodeId;
}

/** For each acknowledgment that n1 sends, the message that must have reached it first. */
const causes: { readonly [type in MessageType]?: MessageType } = {
  RowsOk: "Rows",
  HandoverOk: "Handover",
  Copied: "HandoverOk",
  ActivateOk: "Activate",
  DropOk: "Drop",
};

const transferTypes: readonly MessageType[] = ["Rows", "RowsOk", "Handover", "HandoverOk"];

/** One migration, in which the model plays the controller and the other server. */
export abstract class MigrationModel {
  /** The messages that have reached n1, any of which may reach it again. */
  readonly delivered = new Map<string, MigrationMessage>();
  readonly deliveredTypes = new Set<MessageType>();
  /** The message that the controller or the other server is waiting for, until the migration ends. */
  awaited: MessageType | undefined;
  readonly setting: MigrationSetting;
  protected readonly id: Migration;
  protected readonly name: string;
  readonly #sendCounts = new Map<MessageType, number>();

  constructor(setting: MigrationSetting) {
    this.setting = setting;
    this.id = { shard: setting.shard.id, version: setting.version };
    this.name = `migration ${setting.version} of ${setting.shard.id}`;
  }

  /** Sends whatever the controller and the other server are waiting to have acknowledged. */
  abstract retransmit(): void;

  abstract onPeerReceive(message: MigrationMessage): void;

  /** Returns the node at the other end of a message to or from n1. */
  findCounterpart({ type }: MigrationMessage): NodeId {
    return transferTypes.includes(type) ? this.setting.peer : this.setting.config.controller;
  }

  onDeliver(message: MigrationMessage): void {
    this.delivered.set("rows" in message ? JSON.stringify(message.rows) : message.type, message);
    this.deliveredTypes.add(message.type);
  }

  onSend(to: NodeId, message: MigrationMessage): void {
    const { type } = message;
    const cause = causes[type];
    if (cause && !this.deliveredTypes.has(cause)) {
      const citation = type === "HandoverOk" || type === "Copied" ? " (invariant 10)" : "";
      throw new AssertionFailure(
        `Premature ${type}: n1 sent it for ${this.name} before it had received that migration's ${cause}${citation}`,
      );
    }
    const recipient = this.findCounterpart(message);
    if (to !== recipient)
      throw new AssertionFailure(
        `The recipient of ${type} for ${this.name}: expected ${recipient}, got ${to}`,
      );
    if ("rows" in message ? !Array.isArray(message.rows) : type === "Rows" || type === "RowsOk")
      throw new AssertionFailure(`n1 sent ${type} for ${this.name} without an array of rows`);
    this.#sendCounts.set(type, this.countSent(type) + 1);
  }

  protected countSent(type: MessageType): number {
    return this.#sendCounts.get(type) ?? 0;
  }

  protected enqueue(message: MigrationMessage): void {
    this.setting.node.enqueue(this.findCounterpart(message), message);
  }

  /** Requires a reply to a message that is being delivered, unless a later migration makes it stale. */
  protected expectReply(request: MessageType, reply: MessageType, isMet?: () => boolean): void {
    const { node, shard, version } = this.setting;
    const count = this.countSent(reply);
    node.expectWithin(
      0,
      () => shard.version > version || (isMet ? isMet() : this.countSent(reply) > count),
      () =>
        `n1 got ${request} for ${this.name}${count > 0 ? ", and not for the first time" : ""}. Expected ${reply}${isMet ? " for all of its rows" : ""}, got none (invariant 11)`,
    );
  }
}
