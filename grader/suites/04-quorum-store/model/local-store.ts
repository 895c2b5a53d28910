import type { NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { ReplicaRead, ReplicaReadReply, ReplicaWriteAck, Row, Version } from "#protocol/04-quorum-store";
import {
  formatEntry,
  formatRow,
  formatVersion,
  isOlder,
  quoteIfAmbiguous,
  rowsEqual,
  toRow,
  versionsEqual,
} from "../cluster/rows.ts";
import type { HintStore } from "./hint-store.ts";
import { fail, getOrCreate, lagMs, type RunSetup, slackMs } from "./setup.ts";

/** The node's obligation to have a row, or a newer one. */
export interface Commitment {
  readonly row: Row;
  /** What the node did, as the start of a sentence. */
  readonly describe: () => string;
  /** The invariant at stake, if the symptom doesn't determine it. */
  readonly invariant?: number;
  /** Whether a crash releases the node from it. */
  readonly isVolatile?: boolean;
  readonly incarnation: number;
}

/** The grace period of a tombstone that every replica has. */
interface GracePeriod {
  readonly version: Version;
  /** The tombstone may go from this time on. */
  readonly earliestMs: number;
  /** The tombstone must be gone by this time, unless the node crashes or stores it again. */
  latestMs: number | undefined;
}

interface KeyState {
  /** The rows that the node has received or created, and so could have stored. */
  readonly known: Row[];
  /** In ascending order of version. */
  commitments: Commitment[];
  readonly gracePeriods: GracePeriod[];
  /** The last time at which the node could have stored a tombstone that it had already purged. */
  rewriteMs: number;
}

interface OpenRead {
  readonly from: NodeId;
  readonly read: ReplicaRead;
  readonly atMs: number;
  readonly commitment: Commitment | undefined;
}

/**
 * The contract of a replica's storage.
 *
 * The model can't see the disk, so it tracks bounds. The stored row for a key must be one that the node has received,
 * and at least as new as any that it has acknowledged or returned, unless it has since purged a tombstone for the key.
 */
export class LocalStore {
  readonly #setup: RunSetup;
  readonly #hints: HintStore;
  readonly #keys = new Map<string, KeyState>();
  readonly #openReads = new Set<OpenRead>();
  readonly #openWrites = new Set<{ readonly from: NodeId; readonly row: Row }>();

  constructor(setup: RunSetup, hints: HintStore) {
    [this.#setup, this.#hints] = [setup, hints];
  }

  #get(key: string): KeyState {
    return getOrCreate(this.#keys, key, () => ({
      known: [],
      commitments: [],
      gracePeriods: [],
      rewriteMs: 0,
    }));
  }

  learn(row: Row): void {
    if (!this.knows(row)) this.#get(row.key).known.push(toRow(row));
  }

  knows(row: Row): boolean {
    return this.listKnown(row.key).some((known) => rowsEqual(known, row));
  }

  listKnown(key: string): readonly Row[] {
    return this.#get(key).known;
  }

  commit(commitment: Omit<Commitment, "incarnation">): void {
    const { key, version } = commitment.row;
    const { commitments } = this.#get(key);
    if (commitments.some(({ row, isVolatile }) => !isVolatile && !isOlder(row.version, version))) return;
    const position = commitments.findLastIndex(({ row }) => !isOlder(version, row.version)) + 1;
    commitments.splice(position, 0, { ...commitment, incarnation: this.#setup.node.incarnation });
  }

  /** Returns the strongest commitment for a key, even if its row has since been purged. */
  getCommitment(key: string): Commitment | undefined {
    return this.#get(key).commitments.at(-1);
  }

  /** Returns the oldest version that a commitment still allows the node to have, or null for no row. */
  getFloor(commitment: Commitment | undefined): Version | null {
    if (!commitment) return null;
    const { key, version } = commitment.row;
    const mayBePurged = this.#get(key).gracePeriods.some(
      (period) => period.earliestMs <= this.#setup.node.nowMs && !isOlder(period.version, version),
    );
    return mayBePurged ? null : version;
  }

  #findGracePeriod({ key, version }: Pick<Row, "key" | "version">): GracePeriod | undefined {
    return this.#get(key).gracePeriods.find((period) => versionsEqual(period.version, version));
  }

  isPurgeable(row: Row): boolean {
    return (this.#findGracePeriod(row)?.earliestMs ?? Number.POSITIVE_INFINITY) <= this.#setup.node.nowMs;
  }

  /** Lets the node start a tombstone's grace period now. */
  allowPurge(tombstone: Pick<Row, "key" | "version">): GracePeriod {
    const { node, config } = this.#setup;
    const existing = this.#findGracePeriod(tombstone);
    if (existing) return existing;
    const earliestMs = node.nowMs + (config.graceMs ?? Number.POSITIVE_INFINITY);
    const period = { version: tombstone.version, earliestMs, latestMs: undefined };
    this.#get(tombstone.key).gracePeriods.push(period);
    return period;
  }

  /** Requires the node to start a tombstone's grace period now, or to restart it. */
  requirePurge(tombstone: Pick<Row, "key" | "version">): void {
    const { node, config } = this.#setup;
    if (config.graceMs !== null) this.allowPurge(tombstone).latestMs = node.nowMs + config.graceMs + slackMs;
  }

  /** Notes that the node may store a row for the key within the next `ms`, which could undo a purge. */
  allowRewrite(key: string, ms: number): void {
    const state = this.#get(key);
    state.rewriteMs = Math.max(state.rewriteMs, this.#setup.node.nowMs + ms + slackMs);
  }

  /** Lists the end times of a key's grace periods that are still running. */
  listGraceEnds(key: string): number[] {
    const endTimes = this.#get(key).gracePeriods.map(({ earliestMs }) => earliestMs);
    return endTimes.filter((atMs) => atMs > this.#setup.node.nowMs && Number.isFinite(atMs));
  }

  onWrite(from: NodeId, row: Row): void {
    const { node, self } = this.#setup;
    const open = { from, row };
    this.learn(row);
    if (row.value === null) this.allowRewrite(row.key, 0);
    this.#openWrites.add(open);
    node.expectWithin(
      0,
      () => !this.#openWrites.has(open),
      () =>
        `${from} sent ${self} a ReplicaWrite of ${formatEntry(row)}. Expected a ReplicaWriteAck, got none. A replica acknowledges every write, even a duplicate or an older one (invariant 8)`,
    );
  }

  checkAck(to: NodeId, { key, version }: ReplicaWriteAck): void {
    const { self } = this.#setup;
    const open = [...this.#openWrites].find(
      ({ from, row }) => from === to && row.key === key && versionsEqual(row.version, version),
    );
    const row = open?.row ?? this.listKnown(key).find((known) => versionsEqual(known.version, version));
    if (!row)
      fail(
        `${self} sent ${to} a ReplicaWriteAck for ${quoteIfAmbiguous(key)} ${formatVersion(version)}, a write that it never received (invariant 2)`,
      );
    if (open) this.#openWrites.delete(open);
    this.commit({ row, describe: () => `${self} acknowledged ${formatEntry(row)}` });
  }

  onRead(from: NodeId, read: ReplicaRead): void {
    const { node, self } = this.#setup;
    const open = { from, read, atMs: node.nowMs, commitment: this.getCommitment(read.key) };
    this.#openReads.add(open);
    node.expectWithin(
      0,
      () => !this.#openReads.has(open),
      () =>
        `${from} sent ${self} a ReplicaRead for ${quoteIfAmbiguous(read.key)}. Expected a ReplicaReadReply with its opId and key, got none (invariant 8)`,
    );
  }

  checkReadReply(to: NodeId, { opId, key, row }: ReplicaReadReply): void {
    const { self } = this.#setup;
    const open = [...this.#openReads].find(
      ({ from, read }) => from === to && read.opId === opId && read.key === key,
    );
    if (!open) return;
    this.#openReads.delete(open);
    const extraField = Object.keys(row ?? {}).find((name) => !["key", "version", "value"].includes(name));
    if (extraField !== undefined)
      fail(
        `The row in ${self}'s ReplicaReadReply has an extra field, "${extraField}". Expected only key, version and value`,
      );
    if (row !== null && (row?.key !== key || !this.knows(row)))
      fail(
        `${self} responded to a ReplicaRead for ${quoteIfAmbiguous(key)} with ${formatValue(row)}. Expected null or a row that was written to that key (invariant 5)`,
      );
    this.#checkCommitment(open.commitment, row);
    this.#hints.checkReadReply(key, row, open.atMs);
    if (!row || this.#hints.hasReceived(row)) return;
    this.#checkPurged(row, open.atMs);
    this.commit({ row, describe: () => `${self} returned ${formatEntry(row)} to a reader` });
  }

  #checkCommitment(commitment: Commitment | undefined, actual: Row | null): void {
    const floor = this.getFloor(commitment);
    if (!commitment || !floor || !isOlder(actual?.version, floor)) return;
    const { node, config } = this.#setup;
    const { row } = commitment;
    const hasCrashed = commitment.incarnation !== node.incarnation;
    const history = `${commitment.describe()}${hasCrashed ? ", and later crashed and restarted" : ""}`;
    const outcome = `Expected a ReplicaRead to return that row or a newer one, got ${formatRow(actual)}`;
    if (commitment.invariant !== undefined)
      fail(`${history}. ${outcome} (invariant ${commitment.invariant})`);
    const endMs = this.#findGracePeriod(row)?.earliestMs ?? Number.POSITIVE_INFINITY;
    if (row.value === null && !actual && (Number.isFinite(endMs) || !hasCrashed)) {
      const status = Number.isFinite(endMs)
        ? `Its ${config.graceMs} ms grace period has ${endMs - node.nowMs} ms left`
        : "Its grace period hasn't started";
      fail(`Premature purge: ${history}. ${status}. ${outcome} (invariant 10)`);
    }
    fail(`Lost write: ${history}. ${outcome} (invariant ${hasCrashed ? 2 : 6})`);
  }

  #checkPurged(row: Row, readMs: number): void {
    const { self, config } = this.#setup;
    const period = this.#findGracePeriod(row);
    if (period?.latestMs === undefined || readMs <= period.latestMs) return;
    if (this.#get(row.key).rewriteMs + lagMs >= period.earliestMs) return;
    fail(
      `Missing purge: the ${config.graceMs} ms grace period of ${formatEntry(row)} ended ${readMs - period.latestMs + slackMs} ms ago. Expected ${self} to have no row for the key, but it still has the tombstone`,
    );
  }

  onCrash(): void {
    this.#openReads.clear();
    this.#openWrites.clear();
    for (const state of this.#keys.values()) {
      state.commitments = state.commitments.filter(({ isVolatile }) => !isVolatile);
      for (const period of state.gracePeriods) period.latestMs = undefined;
    }
  }
}
