import type { AnyNode } from "#lib/sim";
import { joinWords } from "#lib/text";
import { formatValue } from "#lib/trace";
import type { ClusterSnapshot, SnapshotProperty } from "./spec.ts";

/** The number of evaluations of each condition that are probed, which is enough to cover dozens of runs. */
const maxProbes = 10_000;

/**
 * Detects a condition that reads a field which no node ever has, because it is misspelled or `#private`. Vitest doesn't check
 * types, and `!node.busy` is then always true. One node without the field proves nothing, since it may have another role.
 * It also notices a condition whose fields never change, such as "at most one leader" where nobody is ever elected.
 */
export class FieldReads {
  readonly #found = new Set<string>();
  /** The name of a condition that reads each missing field. */
  readonly #missing = new Map<string, string>();
  /** For each condition that has seen no change so far, the one value of each field that it reads. */
  readonly #constants = new Map<SnapshotProperty, Map<string, string>>();

  /** Returns an equivalent property, which reports to this object. */
  watch(property: SnapshotProperty): SnapshotProperty {
    let probeCount = 0;
    this.#constants.set(property, new Map());
    const holds = (snapshot: ClusterSnapshot) => {
      probeCount++;
      if (probeCount <= maxProbes) this.#probe(property, snapshot);
      for (const field of this.#missing.keys()) {
        if (!snapshot.nodes.some((node) => field in node)) continue;
        this.#found.add(field);
        this.#missing.delete(field);
      }
      this.#noteChanges(property, snapshot);
      return property.holds(snapshot);
    };
    return { name: property.name, holds };
  }

  /** Describes a field that was read and never found, if there is one. */
  findWeakness(): string | undefined {
    const [first] = this.#missing;
    if (!first) return undefined;
    const [field, name] = first;
    return `The condition "${name}" reads ${field}, which no node has. Check its spelling, and if it is #private, add a getter.`;
  }

  /** Describes each condition that only ever saw one value in each field. */
  listGaps(): string[] {
    return [...this.#constants]
      .filter(([, fields]) => fields.size > 0)
      .map(([{ name }, fields]) => {
        const values = [...fields].map(([field, value]) => `${field} was always ${value}`);
        return `The condition "${name}" never saw a change: ${joinWords(values)}. If it should have, require that with sometimes.`;
      });
  }

  #noteChanges(property: SnapshotProperty, { nodes }: ClusterSnapshot): void {
    for (const [field, known] of this.#constants.get(property) ?? []) {
      try {
        if (
          nodes.every((node) => !(field in node) || describeSimpleValue(Reflect.get(node, field)) === known)
        )
          continue;
      } catch {
        // A getter may throw in a state in which the condition wouldn't have called it.
      }
      this.#constants.delete(property);
    }
  }

  #noteRead(property: SnapshotProperty, field: string, value: unknown): void {
    const fields = this.#constants.get(property);
    const text = describeSimpleValue(value);
    if (text === undefined) this.#constants.delete(property);
    else if (!fields?.has(field)) fields?.set(field, text);
  }

  #probe(property: SnapshotProperty, snapshot: ClusterSnapshot): void {
    const get = (node: AnyNode, field: string | symbol) => {
      const isUnknown = typeof field === "string" && !(field in node) && !this.#found.has(field);
      // Libraries look for optional members, such as toJSON, so only names in the condition's own source count.
      if (isUnknown && String(property.holds).includes(field)) this.#missing.set(field, property.name);
      const value = Reflect.get(node, field);
      if (typeof field === "string" && field in node) this.#noteRead(property, field, value);
      return typeof value === "function" ? value.bind(node) : value;
    };
    const proxies = new Map<unknown, AnyNode>(snapshot.nodes.map((node) => [node, new Proxy(node, { get })]));
    try {
      property.holds({
        nodes: [...proxies.values()],
        node: (id) => proxies.get(snapshot.node(id)),
        disk: (id) => {
          this.#constants.delete(property);
          return snapshot.disk(id);
        },
        get now() {
          return snapshot.now;
        },
        clock: snapshot.clock,
      });
    } catch {
      // A proxy can't always stand in for a node, so results and errors come only from the call on the real ones.
    }
  }
}

/** Describes a primitive or an empty collection. Anything else may have changed inside, so it has no description. */
function describeSimpleValue(value: unknown): string | undefined {
  if (Object(value) !== value) return formatValue(value);
  const { length, size } = value as { length?: unknown; size?: unknown };
  return typeof value === "object" && (length ?? size) === 0 ? "empty" : undefined;
}
