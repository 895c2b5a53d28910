import type { DiskImage, DiskWrite, NodeId } from "#lib/sim";
import type { Entry, RaftMessage, Snapshot } from "#protocol/12-raft";
import { termSaid } from "./invariants.ts";

/** One server as seen from outside: its log, the safe part of it, and the terms that it has named. */
export class ServerMirror {
  readonly id: NodeId;
  /** The log, together with the writes that aren't safe yet. */
  first = 0;
  entries: Entry[] = [];
  /** The term of the entry before the first one, or undefined if that can't be known. */
  baseTerm: number | undefined = 0;
  /** The configuration before the first entry. */
  baseMembers: readonly NodeId[];
  /** The entries before this index are on the safe disk as they are here. */
  safeEnd = 0;
  /** How many cells were written since the last sync, and how many syncs have made cells safe. */
  unsafeCells = 0;
  saves = 0;
  /** The latest term that it has sent or received since its last start. */
  term = 0;
  /** The term that it leads, as far as it knows. */
  leads: number | undefined;
  /** The last index that its application has got since the last start. */
  applied = 0;
  lastEventMs = 0;
  /** Since when its log has begun after entries that its application lacks. */
  gap: { readonly sinceMs: number; readonly isFromRestart: boolean } | undefined;
  #installed: Snapshot | undefined;
  #unsyncedDrop: { readonly baseTerm: number | undefined; readonly members: readonly NodeId[] } | undefined;

  constructor(id: NodeId, members: readonly NodeId[]) {
    this.id = id;
    this.baseMembers = members;
  }

  get end(): number {
    return this.first + this.entries.length;
  }

  entryAt(index: number): Entry | undefined {
    return this.entries[index - this.first];
  }

  termAt(index: number): number | undefined {
    return index === this.first - 1 ? this.baseTerm : this.entries[index - this.first]?.term;
  }

  /** Whether its log has this entry, or a snapshot that has replaced it. */
  has(index: number, term: number, isSafe: boolean): boolean {
    if (index < this.first) return true;
    return this.termAt(index) === term && (!isSafe || index < this.safeEnd);
  }

  /** The configuration that it must use, and the index of its entry. */
  latestMembers(before = this.end): { readonly members: readonly NodeId[]; readonly index: number } {
    for (let index = Math.min(before, this.end) - 1; index >= this.first; index--) {
      const entry = this.entryAt(index) as Entry;
      if (entry.type === "Configuration") return { members: entry.members, index };
    }
    return { members: this.baseMembers, index: this.first - 1 };
  }

  hear(message: RaftMessage): void {
    if (message.type === "InstallSnapshot") this.#installed = message.snapshot;
    const term = termSaid(message);
    if (term === undefined) return;
    if (term > this.term) this.term = term;
    if (this.leads !== undefined && term > this.leads) this.leads = undefined;
  }

  say(term: number): void {
    if (term > this.term) this.term = term;
    if (this.leads !== undefined && term > this.leads) this.leads = undefined;
  }

  write(change: DiskWrite): void {
    switch (change.write) {
      case "append":
        this.entries.push(change.entry as unknown as Entry);
        return;
      case "truncate":
        this.entries.length = Math.min(this.entries.length, Math.max(0, change.index - this.first));
        this.safeEnd = Math.min(this.safeEnd, this.end);
        return;
      case "dropHead":
        return this.#drop(change.index);
      default:
        this.unsafeCells++;
    }
  }

  sync(): void {
    if (this.unsafeCells > 0) this.saves++;
    this.unsafeCells = 0;
    this.safeEnd = this.end;
    this.#unsyncedDrop = undefined;
  }

  /** After a crash, only the contents of the disk are left. */
  crash({ first, entries }: DiskImage): void {
    if (this.#unsyncedDrop && first < this.first) {
      this.baseTerm = this.#unsyncedDrop.baseTerm;
      this.baseMembers = this.#unsyncedDrop.members;
    }
    this.first = first;
    this.entries = entries.slice() as unknown as Entry[];
    this.safeEnd = this.end;
    // The crash may have kept some of these cells, and the server needn't write them again.
    if (this.unsafeCells > 0) this.saves++;
    this.unsafeCells = 0;
    this.leads = undefined;
    // If the server forgets its term, it may follow the leader of an earlier one. Another claim reports that.
    this.term = 0;
    this.applied = 0;
    this.#unsyncedDrop = undefined;
  }

  #drop(index: number): void {
    if (index <= this.first) return;
    this.#unsyncedDrop ??= { baseTerm: this.baseTerm, members: this.baseMembers };
    const isWhole = index > this.end;
    const installed = this.#installed?.lastIncludedIndex === index - 1 ? this.#installed : undefined;
    const baseTerm = isWhole ? installed?.lastIncludedTerm : this.termAt(index - 1);
    this.baseTerm = index === 1 ? 0 : baseTerm;
    this.baseMembers = (isWhole ? installed?.members : undefined) ?? this.latestMembers(index).members;
    this.entries.splice(0, index - this.first);
    this.first = index;
    this.safeEnd = Math.max(this.safeEnd, index);
  }
}
