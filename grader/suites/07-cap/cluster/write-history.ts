import type { Json, NodeId } from "#lib/sim";
import type { Sibling, Update } from "#protocol/07-cap";

interface Entry {
  readonly update: Update;
  readonly by: NodeId;
  /** The values that the client had read, and that its update replaces. */
  readonly replaced: readonly Json[];
  isAnswered: boolean;
}

/**
 * Knows which values clients have written, which of them were acknowledged, and which were replaced. No two updates have the same value,
 * so the ledger goes by values. The names are the work's, and two values may have the same one by mistake.
 */
export class Ledger {
  readonly #entries: Entry[] = [];

  asked(by: NodeId, update: Update, replaced: readonly Json[]): void {
    this.#entries.push({ update, by, replaced, isAnswered: false });
  }

  answered(by: NodeId, id: number): void {
    const entry = this.#entries.find((it) => it.by === by && it.update.id === id);
    if (entry) entry.isAnswered = true;
  }

  /** An acknowledged value that is gone, although no client has replaced it. */
  lost(values: readonly Sibling[]): string | undefined {
    const entry = this.#entries.find(
      ({ update, isAnswered }) =>
        isAnswered &&
        !values.some(({ value }) => value === update.value) &&
        !this.#entries.some(({ replaced }) => replaced.includes(update.value)),
    );
    if (!entry) return undefined;
    const left = values.map(({ value }) => JSON.stringify(value)).join(" and ") || "no value";
    return `${entry.by}'s ${JSON.stringify(entry.update.value)} was acknowledged, no client has replaced it, and it is gone. What is left: ${left}.`;
  }

  /** A value that an acknowledged update has replaced, and that is there all the same. */
  back(values: readonly Sibling[]): string | undefined {
    for (const { value } of values) {
      const by = this.#entries.find(({ replaced, isAnswered }) => isAnswered && replaced.includes(value));
      if (by)
        return `${by.by}'s ${JSON.stringify(by.update.value)} replaced ${JSON.stringify(value)}, and ${JSON.stringify(value)} is back.`;
    }
    return undefined;
  }
}
