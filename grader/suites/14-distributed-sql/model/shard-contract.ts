import { canonical } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { Command, Get, Key, Prewrite, Reply, Timestamp } from "#protocol/14-distributed-sql";
import { AssertionFailure } from "../../../testkit/index.ts";
import { describeCommand, ModelStore, toIntent } from "./store.ts";

/** The reply types that the contract allows, and the anomaly that any other would be. */
interface Rule {
  readonly types: readonly (Reply["type"] | false | undefined)[];
  readonly anomaly: string;
  readonly invariant: number;
}

/** Judges a shard's replies. With `intervalMs`, the length of the uncertainty interval, it requires read restarts. */
export class ShardContract {
  readonly store = new ModelStore();
  readonly #intervalMs: number | undefined;
  /** The latest read of each key. A Get that failed may or may not count, so it raises only `attemptedTs`. */
  readonly #reads = new Map<Key, { readTs: Timestamp; attemptedTs: Timestamp }>();
  /** The Prewrites that got WriteConflict. They can never succeed, so a shard may record them as aborted. */
  readonly #rejected = new Set<string>();

  constructor(intervalMs?: number) {
    this.#intervalMs = intervalMs;
  }

  check(command: Command, reply: Reply): void {
    const { startTs, key } = command;
    const rule = this.#findRule(command, reply?.type);
    if (!reply?.type || !rule.types.includes(reply.type)) {
      const expected = [...new Set(rule.types.filter(Boolean))].join(" or ");
      this.#fail(command, rule, `Expected ${expected}, got ${reply?.type}`);
    }
    this.#checkFields(command, reply);
    if (command.type === "Get") this.#recordRead(key, startTs, reply.type === "Value");
    else if (reply.type === "Committed") this.#recordRead(key, reply.commitTs, true);
    else if (reply.type === "WriteConflict") this.#rejected.add(`${startTs} ${key}`);
    this.store.apply(command, reply);
  }

  #findRule(command: Command, actual: Reply["type"]): Rule {
    if (command.type === "Get") return this.#findGetRule(command, actual);
    const hasEnded = this.store.at(command.key).endings.has(command.startTs);
    if (command.type === "Prewrite" && !hasEnded) return this.#findPrewriteRule(command, actual);
    const anomaly = hasEnded ? "Forgotten outcome" : "Wrong outcome";
    return { types: [this.store.predict(command).type], anomaly, invariant: 3 };
  }

  #findGetRule({ key, startTs }: Get, actual: Reply["type"]): Rule {
    const { lock } = this.store.at(key);
    const endTs = startTs + (this.#intervalMs ?? 0);
    // A shard may extend the interval by a millisecond, to allow for the oracles' fractions.
    const maxEndTs = this.#intervalMs === undefined ? endTs : endTs + 1;
    const [nextTs = Number.POSITIVE_INFINITY] = this.store.listCommitsAfter(key, startTs);
    const isBlocked = lock?.row && lock.startTs !== startTs && lock.startTs < endTs;
    // If the newer version has the same contents, the read isn't stale.
    const isUncertain = nextTs < endTs && !this.#isUnchanged(key, startTs, [endTs, maxEndTs]);
    const types = [
      !isBlocked && !isUncertain && "Value",
      lock && lock.startTs <= maxEndTs && "Locked",
      nextTs <= maxEndTs && "WriteConflict",
    ] as const;
    if (actual !== "Value") return { types, anomaly: "Blocked read", invariant: 7 };
    if (isBlocked && lock.startTs < startTs) return { types, anomaly: "Unstable snapshot", invariant: 5 };
    return {
      types,
      anomaly: `Stale read within the uncertainty interval, which ends at ${endTs}`,
      invariant: 10,
    };
  }

  #isUnchanged(key: Key, startTs: Timestamp, laterTimestamps: readonly Timestamp[]): boolean {
    const row = canonical(this.store.read(key, startTs));
    return laterTimestamps.some((ts) => canonical(this.store.read(key, ts)) === row);
  }

  #findPrewriteRule({ key, startTs, row }: Prewrite, actual: Reply["type"]): Rule {
    const { lock } = this.store.at(key);
    if (lock?.startTs === startTs)
      return { types: ["Prewritten"], anomaly: "Rejected duplicate", invariant: 7 };
    const hasConflict = this.store.listCommitsAfter(key, startTs).length > 0;
    const usesCache = this.#intervalMs !== undefined && row !== null && !lock;
    const { readTs = startTs, attemptedTs = startTs } = (usesCache && this.#reads.get(key)) || {};
    const types = [
      !lock && !hasConflict && readTs <= startTs && "Prewritten",
      lock && "Locked",
      (hasConflict || attemptedTs > startTs) && "WriteConflict",
      this.#rejected.has(`${startTs} ${key}`) && "Aborted",
    ] as const;
    if (actual !== "Prewritten") return { types, anomaly: "Wrongly rejected Prewrite", invariant: 7 };
    if (lock) return { types, anomaly: "Two lock holders", invariant: 2 };
    if (hasConflict) return { types, anomaly: row ? "Lost update" : "Write skew", invariant: 2 };
    return { types, anomaly: `Write below an earlier read at ${readTs}`, invariant: 5 };
  }

  #checkFields(command: Command, reply: Reply): void {
    const { startTs, key } = command;
    const compare = (actual: unknown, expected: unknown, anomaly: string, invariant?: number) => {
      if (canonical(actual) === canonical(expected)) return;
      const difference = `Expected ${formatValue(expected, 200)}, got ${formatValue(actual, 200)}`;
      this.#fail(command, { anomaly, ...(invariant && { invariant }) }, difference);
    };
    if (reply.type === "Value") compare(reply.row, this.store.read(key, startTs), "Wrong version", 5);
    if (reply.type === "Locked")
      compare(reply.intent && toIntent(reply.intent), this.store.at(key).lock, "Wrong intent in Locked");
    if (reply.type === "Committed") {
      const { type, commitTs } = reply;
      compare({ type, commitTs }, this.store.predict(command), "Wrong commit timestamp", 3);
    }
    if (reply.type !== "WriteConflict" || this.#intervalMs !== undefined) return;
    const conflicts = this.store.listCommitsAfter(key, startTs);
    if (!conflicts.includes(reply.conflictTs))
      compare(reply.conflictTs, conflicts.at(-1), "Wrong conflictTs");
  }

  #recordRead(key: Key, ts: Timestamp, hasSucceeded: boolean): void {
    const { readTs = 0, attemptedTs = 0 } = this.#reads.get(key) ?? {};
    this.#reads.set(key, {
      readTs: Math.max(readTs, hasSucceeded ? ts : 0),
      attemptedTs: Math.max(attemptedTs, ts),
    });
  }

  #fail(command: Command, { anomaly, invariant }: Partial<Rule>, difference: string): never {
    const { lock, rows, endings } = this.store.at(command.key);
    const commits = [...rows.keys()];
    const listed =
      commits.length > 6 ? [commits[0], `${commits.length - 2} others`, commits.at(-1)] : commits;
    const versions = commits.length > 0 ? `versions committed at ${listed.join(", ")}` : "no versions";
    const holder = lock
      ? `transaction ${lock.startTs}'s ${lock.row ? "write intent" : "read lock"}`
      : "no lock";
    const ending = command.type !== "Get" && endings.get(command.startTs)?.type.toLowerCase();
    const state = ending
      ? `That transaction has already ${ending} there`
      : `The key has ${versions}, and ${holder}`;
    const citation = invariant ? ` (invariant ${invariant})` : "";
    throw new AssertionFailure(
      `${anomaly}: the shard got ${describeCommand(command)}. ${state}. ${difference}${citation}`,
    );
  }
}
