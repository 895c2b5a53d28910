import { app, type Invariant, type NodeId, type SimEvent, type Violation } from "#lib/sim";
import { joinWords, pluralize } from "#lib/text";
import { formatValue } from "#lib/trace";
import { anomalies } from "../rules.ts";

/** The history of one value. */
export interface BroadcastRecord {
  readonly origin: NodeId;
  readonly sentMs: number;
  /** The time of the delivery at each node. */
  readonly deliveredMs: Map<NodeId, number>;
}

const quote = (value: unknown) => formatValue(value, 60);

/** The specification of reliable broadcast. It sees only what passes between the nodes and their applications. */
export class BroadcastSpec implements Invariant {
  readonly anomaly = anomalies.duplicateDelivery;
  readonly records = new Map<string, BroadcastRecord>();
  readonly crashed = new Set<NodeId>();
  deliveryCount = 0;
  readonly #nodes: readonly NodeId[];

  constructor(nodes: readonly NodeId[]) {
    this.#nodes = nodes;
  }

  get survivors(): NodeId[] {
    return this.#nodes.filter((id) => !this.crashed.has(id));
  }

  onEvent({ kind, node, inApp, ms, effects }: SimEvent): Violation | undefined {
    if (kind === "crash") this.crashed.add(node);
    for (const effect of effects) {
      if (effect.effect !== "send") continue;
      if (inApp) {
        const { value } = effect.message as { value: string };
        this.records.set(value, { origin: node, sentMs: ms, deliveredMs: new Map() });
      } else if (effect.to === app) {
        const violation = this.#recordDelivery(node, effect.message, ms);
        if (violation) return violation;
      }
    }
    return undefined;
  }

  #recordDelivery(node: NodeId, message: unknown, ms: number): Violation | undefined {
    const { type, value } = (message ?? {}) as { type?: unknown; value?: unknown };
    if (type !== "Deliver" || typeof value !== "string")
      return {
        anomaly: anomalies.malformedMessage.of(node),
        text: `${node} sent its application ${quote(message)}. Expected a Deliver whose value is a string.`,
      };
    const record = this.records.get(value);
    if (!record)
      return {
        anomaly: anomalies.spuriousDelivery.of(node, value),
        text: `${node} delivered ${quote(value)}, which no node has broadcast.`,
      };
    const firstMs = record.deliveredMs.get(node);
    if (firstMs !== undefined) {
      const text = `${node} delivered ${quote(value)} at ${firstMs} ms, and again at ${ms} ms.`;
      return { anomaly: this.anomaly.citing({ sender: node, type, value }).of(node, value), text };
    }
    record.deliveredMs.set(node, ms);
    this.deliveryCount++;
    return undefined;
  }

  /** Checks that the survivors have delivered the values that survivors broadcast. */
  checkValidity(): true | Violation {
    for (const [value, record] of this.records) {
      if (this.crashed.has(record.origin)) continue;
      const missing = this.#listMissing(record);
      const anomaly = this.crashed.size > 0 ? anomalies.lostAfterCrash : anomalies.lostBroadcast;
      if (missing.length > 0)
        return {
          anomaly: anomaly.of(value, missing[0]!),
          text:
            `${record.origin} broadcast ${quote(value)} at ${record.sentMs} ms, ` +
            `but ${formatSurvivors(missing)} never delivered it. ${this.#describeCrashes()}`,
        };
    }
    return true;
  }

  /** Checks that a value from a crashed node was delivered by all of the survivors, or by none. */
  checkAgreement(): true | Violation {
    for (const [value, record] of this.records) {
      if (!this.crashed.has(record.origin)) continue;
      const witness = this.survivors.find((id) => record.deliveredMs.has(id));
      const missing = this.#listMissing(record);
      if (witness && missing.length > 0)
        return {
          anomaly: anomalies.partialBroadcast
            .citing({ sender: witness, type: "Deliver", value })
            .of(value, witness, missing[0]!),
          text:
            `${record.origin} broadcast ${quote(value)} and later crashed. ` +
            `${witness} delivered it, but ${formatSurvivors(missing)} never did.`,
        };
    }
    return true;
  }

  #listMissing({ deliveredMs }: BroadcastRecord): NodeId[] {
    return deliveredMs.size === this.#nodes.length ? [] : this.survivors.filter((id) => !deliveredMs.has(id));
  }

  /** Summarizes the crashes, because the excerpt of a run has no room for a dozen of them. */
  #describeCrashes(): string {
    return `In this run, ${this.crashed.size === 0 ? "no node" : joinWords([...this.crashed])} crashed.`;
  }
}

function formatSurvivors([first, ...others]: readonly NodeId[]): string {
  return others.length === 0 ? `${first}` : `${first} and ${pluralize(others.length, "other survivor")}`;
}
