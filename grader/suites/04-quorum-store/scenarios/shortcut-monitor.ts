import { app, type Invariant, type SimEvent, type Simulation, type Violation } from "#lib/sim";
import type { Message, Row } from "#protocol/04-quorum-store";
import { anomalies } from "../rules.ts";
import { formatVersion, isOlder } from "./rows.ts";

/** A row may be held back for this long, in case a newer one replaces it. */
const maxLagMs = 1000;

/**
 * Rules out two shortcuts in the open problem, whose only coordinator is n1, and whose R is 2. Its load could expose neither
 * a coordinator that trusts its own rows, nor one that leaves a replica out when it is busy.
 */
export class ShortcutMonitor implements Invariant {
  readonly anomaly = anomalies.readWithoutQuorum;
  /** The key of each request, and the index of the event in which it arrived. */
  readonly #requests = new Map<number, { readonly key: string; readonly index: number }>();
  /** The index of the event that last sent a read, by its opId. */
  readonly #sentIndexes = new Map<string, number>();
  /** For each key, the highest such index among the reads that a peer has answered. */
  readonly #readIndexes = new Map<string, number>();
  /** The newest row that has been sent, by peer and key. */
  readonly #sentRows = new Map<string, Row>();
  readonly #acknowledged: (Pick<Row, "key" | "version"> & { readonly ms: number })[] = [];

  onEvent({ index, ms, node, from, inApp, message, effects }: SimEvent): Violation | undefined {
    if (inApp || node !== "n1") return undefined;
    const received = message as Message | undefined;
    if (received?.type === "Put" || received?.type === "Get")
      this.#requests.set(received.id, { key: received.key, index });
    if (received?.type === "ReplicaReadReply" && from !== node) {
      const { key, opId } = received;
      this.#readIndexes.set(
        key,
        Math.max(this.#readIndexes.get(key) ?? -1, this.#sentIndexes.get(opId) ?? -1),
      );
    }
    for (const effect of effects) {
      const violation =
        effect.effect === "send" && this.#onSend(effect.to, effect.message as Message | null, index, ms);
      if (violation) return violation;
    }
    return this.#findUnsentRow(ms);
  }

  #onSend(to: string, sent: Message | null, index: number, ms: number): Violation | undefined {
    if (sent?.type === "ReplicaRead") this.#sentIndexes.set(sent.opId, index);
    if (
      sent?.type === "ReplicaWrite" &&
      isOlder(this.#sentRows.get(`${to} ${sent.key}`)?.version, sent.version)
    )
      this.#sentRows.set(`${to} ${sent.key}`, sent);
    if (to !== app || (sent?.type !== "ReadReply" && sent?.type !== "WriteReply") || sent.outcome !== "ok")
      return undefined;
    const request = this.#requests.get(sent.id);
    if (!request) return undefined;
    const { key } = request;
    if (sent.type === "WriteReply" && sent.version)
      this.#acknowledged.push({ key, version: sent.version, ms });
    if ((this.#readIndexes.get(key) ?? -1) >= request.index) return undefined;
    return {
      anomaly: (sent.type === "ReadReply" ? anomalies.readWithoutQuorum : anomalies.prematureVersion).of(key),
      text: `n1 answered a request for ${key}, but no other replica had responded to a read that was sent after that request arrived.`,
    };
  }

  onEnd({ now }: Simulation): Violation | undefined {
    return this.#findUnsentRow(now);
  }

  #findUnsentRow(nowMs: number): Violation | undefined {
    for (let row = this.#acknowledged[0]; row && row.ms < nowMs - maxLagMs; row = this.#acknowledged[0]) {
      const { key, version } = row;
      this.#acknowledged.shift();
      const peer = ["n2", "n3"].find((id) => isOlder(this.#sentRows.get(`${id} ${key}`)?.version, version));
      if (peer)
        return {
          anomaly: anomalies.skippedReplica.of(key, peer),
          text: `n1 acknowledged version ${formatVersion(version)} of ${key}, but sent ${peer} neither that row nor a newer one.`,
        };
    }
    return undefined;
  }
}
