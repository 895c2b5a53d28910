import type { Json } from "#lib/sim";
import { identity } from "../map-key.ts";
import type { Version, VersionChain } from "./dependencies.ts";
import type { RegisterStep, Transaction } from "./transaction.ts";

export type RegisterVersion = Version<RegisterStep>;

/** The versions of one register, by their values. */
export type Versions = Map<unknown, RegisterVersion>;

/** The line of a key whose order is known. */
export function givenLine(
  key: string,
  versions: Versions,
  order: readonly Json[],
): VersionChain<RegisterStep> {
  const line = [null, ...order].flatMap((value) => versions.get(identity(value)) ?? []);
  line.forEach((version, place) => {
    version.place = place;
  });
  return { key, versions: line, later: [] };
}

/** Where no order is known, each version is a line of its own. */
export function singleLines(key: string, versions: Versions): VersionChain<RegisterStep>[] {
  return [...versions.values()].map((version) => ({ key, versions: [version], later: [] }));
}

/** What each transaction read of others, and what it left behind, by its index. */
export class Accesses {
  readonly transactions: readonly Transaction<RegisterStep>[];
  readonly reads: readonly RegisterVersion[][];
  readonly writes: readonly RegisterVersion[][];
  /** What was there before all writes, by key. */
  readonly initial = new Map<string, RegisterVersion>();

  constructor(transactions: readonly Transaction<RegisterStep>[], versions: Iterable<Versions>) {
    this.transactions = transactions;
    this.reads = transactions.map(() => []);
    this.writes = transactions.map(() => []);
    for (const ofKey of versions) {
      for (const version of ofKey.values()) {
        if (version.writer) this.writes[version.writer.index]!.push(version);
        else this.initial.set(version.key, version);
        for (const { index } of version.readers) this.reads[index]!.push(version);
      }
    }
  }
}
