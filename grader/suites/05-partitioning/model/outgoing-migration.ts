import type { DeclaredAnomaly } from "#engine/course/rules.ts";
import { assertThat, fail } from "#engine/testkit/index.ts";
import type { NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { Handover, Row, Rows, RowsOk } from "#protocol/05-partitioning";
import { anomalies } from "../rules.ts";
import { type MigrationMessage, MigrationModel, type MigrationSetting } from "./migration.ts";
import { maxLagMs, retrySlack } from "./setup.ts";

/** A migration from n1, which may freeze the shard at any time between BeginMove and the Handover. */
export class OutgoingMigration extends MigrationModel {
  /** The newest row that n1 has sent for each key, which is what the target may end up with. */
  readonly #newestRows = new Map<string, Row>();
  /** The highest version of each key whose acknowledgment has reached n1. */
  readonly #acknowledged = new Map<string, number>();
  /** The incarnation of n1 that sent each batch, or to which each RowsOk is a reply. */
  readonly #incarnations = new Map<Rows | RowsOk, number>();
  /** The acknowledgments that n1 can't have forgotten. */
  readonly #remembered = new Map<string, { readonly version: number; readonly atMs: number }>();
  /** The types of the messages that n1 has sent or received since it last started. */
  readonly #recentTypes = new Set<string>();
  #progressCount = 0;
  #droppedMs = Number.POSITIVE_INFINITY;

  constructor(setting: MigrationSetting) {
    super(setting);
    this.awaited = "Handover";
  }

  retransmit(): void {
    if (this.awaited === "DropOk") this.enqueue({ type: "Drop", ...this.id });
    else if (this.awaited) this.enqueue({ type: "BeginMove", ...this.id, to: this.setting.peer });
  }

  /** Requires n1 to keep sending. Before the Handover, a source that has restarted may wait for BeginMove. */
  expectProgress(): void {
    const { node, config } = this.setting;
    const count = ++this.#progressCount;
    const ms = retrySlack * config.retryMs;
    if (!this.#recentTypes.has("BeginMove") && this.countSent("Handover") === 0) return;
    node.expectAtPace(
      ms,
      () => this.#progressCount > count || this.deliveredTypes.has("Drop"),
      anomalies.stalledMigration.of(this.id.shard),
      () =>
        `n1 has no Drop for ${this.name}, but sent nothing for it in ${ms} ms. ` +
        `Expected a retransmission after retryMs, ${config.retryMs} ms`,
    );
  }

  onCrash(): void {
    this.#remembered.clear();
    this.#recentTypes.clear();
  }

  /** A source may respond to a duplicate write by forwarding its row again. */
  onRequest(key: string): void {
    this.#remembered.delete(key);
  }

  override onDeliver(message: MigrationMessage): void {
    const { type } = message;
    if (this.delivered.size === 0) this.setting.shard.phase = "sending";
    super.onDeliver(message);
    if (message.type === "RowsOk") this.#onRowsOk(message);
    if (type === "Drop") this.expectReply("Drop", "DropOk");
    // A source that has restarted may ignore HandoverOk until it has sent the Handover again.
    if (type === "HandoverOk" && !this.#recentTypes.has("Handover")) return;
    if (type === "HandoverOk" && this.countSent("Copied") === 0) this.expectReply("HandoverOk", "Copied");
    const isFirst = !this.#recentTypes.has(type);
    this.#recentTypes.add(type);
    // An acknowledgment may restart the timer, but a duplicate BeginMove may not.
    if (isFirst || type !== "BeginMove") this.expectProgress();
  }

  #onRowsOk(ack: RowsOk): void {
    const { node } = this.setting;
    for (const { key, version } of ack.rows) {
      this.#acknowledged.set(key, Math.max(version, this.#acknowledged.get(key) ?? version));
      const isNews = version > (this.#remembered.get(key)?.version ?? -1);
      if (isNews && this.#incarnations.get(ack) === node.incarnation)
        this.#remembered.set(key, { version, atMs: node.nowMs });
    }
  }

  override onSend(to: NodeId, message: MigrationMessage): void {
    const { node } = this.setting;
    super.onSend(to, message);
    this.#recentTypes.add(message.type);
    this.expectProgress();
    if (message.type === "DropOk") this.#droppedMs = Math.min(this.#droppedMs, node.nowMs);
    if (message.type !== "Rows" && message.type !== "Handover") return;
    if (node.nowMs > this.#droppedMs + maxLagMs)
      fail(
        anomalies.revivedMigration.citing({ type: "DropOk", ...this.id }).of(this.id.shard),
        `n1 sent ${message.type} for ${this.name}, after it had sent DropOk for it`,
      );
    if (message.type === "Rows") this.#checkRows(message);
    else if (!this.deliveredTypes.has("Drop")) this.#checkHandover(message);
  }

  #checkRows(batch: Rows): void {
    const { node, config, shard, peer } = this.setting;
    this.#incarnations.set(batch, node.incarnation);
    if (node.gradesMinorRules && batch.rows.length > config.rowsPerMessage) {
      fail(
        anomalies.oversizedBatch.of(shard.id),
        `n1 sent too many rows in one message. Expected at most ${config.rowsPerMessage} rows (rowsPerMessage), got ${batch.rows.length}`,
      );
    }
    for (const row of batch.rows) {
      const { key, version, value } = row;
      const reject = (anomaly: DeclaredAnomaly, reason: string) =>
        fail(anomaly.of(key, shard.id), `in ${this.name}, n1 sent the row ${formatValue(row)}, ${reason}`);
      if (!shard.keys.includes(key) || !Number.isFinite(version))
        reject(anomalies.malformedMessage, `which isn't a versioned row of ${shard.id}`);
      const newest = this.#newestRows.get(key);
      const ack = this.#remembered.get(key);
      if (newest?.version === version && newest.value !== value)
        reject(
          anomalies.reusedRowVersion,
          `but it had sent that version with the value ${formatValue(newest.value)}, so ${peer} can't tell which is newer`,
        );
      if (node.gradesMinorRules && ack?.version === version && node.nowMs > ack.atMs + maxLagMs)
        reject(
          anomalies.needlessRetransmission,
          `which ${peer} had acknowledged ${node.nowMs - ack.atMs} ms earlier`,
        );
      if (newest && newest.version >= version) continue;
      if (this.countSent("Handover") > 0 && value !== (newest?.value ?? null))
        reject(anomalies.writeAfterHandover, `which ${peer} will ignore`);
      this.#newestRows.set(key, row);
    }
  }

  #checkHandover({ sessions }: Handover): void {
    const { shard, peer } = this.setting;
    assertThat(
      Array.isArray(sessions),
      anomalies.malformedMessage.of(shard.id),
      "n1 sent a Handover without an array of sessions",
    );
    if (this.countSent("Handover") === 1) {
      for (const { key, version } of this.#newestRows.values()) {
        const acknowledged = this.#acknowledged.get(key);
        if (version <= (acknowledged ?? -1)) continue;
        fail(
          anomalies.prematureHandover.of(key, shard.id, peer),
          `n1 sent the Handover for ${this.name}, in which it had sent row version ${version} of ${formatValue(key)}. ` +
            `Expected it to wait for a RowsOk for that version in this migration, but from ${peer} it had ` +
            (acknowledged === undefined ? "none for that key" : `one only for version ${acknowledged}`),
        );
      }
      shard.handOver(this.#newestRows, sessions);
    }
    const actual = new Map(sessions.map(({ client, seq, value }) => [client, { seq, value }]));
    const expected = new Map(shard.listSessions().map(({ client, seq, value }) => [client, { seq, value }]));
    for (const client of new Set([...expected.keys(), ...actual.keys()])) {
      const want = expected.get(client);
      const got = actual.get(client);
      if (want?.seq === got?.seq && want?.value === got?.value) continue;
      // A session that records a later get still keeps the target from repeating a write.
      const isLaterGet = shard.calls.some(
        (call) =>
          call.client === client &&
          call.op === "get" &&
          call.seq === got?.seq &&
          call.seq > (want?.seq ?? -1),
      );
      fail(
        (isLaterGet ? anomalies.malformedMessage : anomalies.wrongSession).of(client, shard.id),
        `the target needs the sessions to detect duplicates. ${client}'s session in ` +
          `${this.countSent("Handover") > 1 ? "a retransmitted" : "the"} Handover of ${shard.id}: ` +
          `expected ${want ? formatValue(want) : "none"}, got ${got ? formatValue(got) : "none"}`,
      );
    }
  }

  onPeerReceive(message: MigrationMessage): void {
    if (message.type === "Rows") {
      const versions = message.rows.map((row) => ({ key: row.key, version: row.version }));
      const ack: RowsOk = { type: "RowsOk", ...this.id, rows: versions };
      this.#incarnations.set(ack, this.#incarnations.get(message) ?? 0);
      this.enqueue(ack);
    }
    if (message.type === "Handover") this.enqueue({ type: "HandoverOk", ...this.id });
    if (message.type !== this.awaited) return;
    if (message.type === "Handover") this.awaited = "Copied";
    else this.awaited = message.type === "Copied" ? "DropOk" : undefined;
    if (this.awaited === "DropOk") this.retransmit();
    if (this.awaited === undefined) this.setting.shard.isServedElsewhere = true;
  }
}
