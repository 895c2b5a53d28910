import { fail } from "#engine/testkit/index.ts";
import type { NodeId } from "#lib/sim";
import type { Row, RowsOk, Session } from "#protocol/05-partitioning";
import { anomalies } from "../rules.ts";
import { type MigrationMessage, MigrationModel, type MigrationSetting } from "./migration.ts";

/**
 * A live migration to n1. The source believes every acknowledgment, so one that came too early shows up as a lost row
 * or session once n1 serves the shard.
 */
export class IncomingMigration extends MigrationModel {
  #unacknowledged: Row[];
  #sessions: readonly Session[] = [];
  /** The delivered rows that n1 hasn't acknowledged since. */
  #unanswered: Row[] = [];

  constructor(setting: MigrationSetting) {
    super(setting);
    this.awaited = "RowsOk";
    this.#unacknowledged = [...setting.shard.remoteRows.values()];
  }

  /** Forwards a write that the source accepted during the copy. */
  forward(row: Row): void {
    this.#unacknowledged = [...this.#unacknowledged.filter(({ key }) => key !== row.key), row];
    this.enqueue({ type: "Rows", ...this.id, rows: [row] });
  }

  retransmit(): void {
    const { shard, config } = this.setting;
    if (this.awaited === "RowsOk" && this.#unacknowledged.length === 0) {
      this.awaited = "HandoverOk";
      this.#sessions = shard.listSessions();
      shard.isServedElsewhere = false;
    }
    for (let i = 0; i < this.#unacknowledged.length; i += config.rowsPerMessage)
      this.enqueue({
        type: "Rows",
        ...this.id,
        rows: this.#unacknowledged.slice(i, i + config.rowsPerMessage),
      });
    if (this.awaited === "HandoverOk")
      this.enqueue({ type: "Handover", ...this.id, sessions: this.#sessions });
    if (this.awaited === "ActivateOk") this.enqueue({ type: "Activate", ...this.id });
  }

  override onDeliver(message: MigrationMessage): void {
    const { shard } = this.setting;
    if (message.type === "Activate" && !this.deliveredTypes.has("Activate")) shard.phase = "activating";
    if (this.delivered.size === 0)
      shard.absence = { text: `it hadn't received the Activate of ${this.name}` };
    super.onDeliver(message);
    if (message.type === "Handover") this.expectReply("Handover", "HandoverOk");
    if (message.type === "Activate") this.expectReply("Activate", "ActivateOk");
    if (message.type !== "Rows") return;
    this.#unanswered.push(...message.rows);
    this.expectReply("Rows", "RowsOk", () => !message.rows.some((row) => this.#unanswered.includes(row)));
  }

  override onSend(to: NodeId, message: MigrationMessage): void {
    super.onSend(to, message);
    if (message.type === "Rows" || message.type === "Handover")
      fail(
        anomalies.unexpectedMessage.of(this.id.shard),
        `n1 sent ${message.type} for ${this.name}, of which it is the target`,
      );
    if (message.type === "RowsOk") this.#unanswered = removeAcknowledged(this.#unanswered, message);
    if (message.type === "ActivateOk" && this.countSent("ActivateOk") === 1)
      this.setting.shard.phase = "serving";
  }

  onPeerReceive(message: MigrationMessage): void {
    if (message.type !== this.awaited) return;
    if (message.type === "RowsOk") this.#unacknowledged = removeAcknowledged(this.#unacknowledged, message);
    else this.awaited = message.type === "HandoverOk" ? "ActivateOk" : undefined;
    if (this.#unacknowledged.length === 0) this.retransmit();
  }
}

function removeAcknowledged(rows: readonly Row[], ack: RowsOk): Row[] {
  return rows.filter(
    (row) => !ack.rows.some(({ key, version }) => key === row.key && version >= row.version),
  );
}
