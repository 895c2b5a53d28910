/* Finds the events that wrote or deleted what a failure is about, in any layout of the disk. */
import type { DiskWrite } from "#lib/sim";
import type { EventLine } from "../lines.ts";
import { containsSubject, containsWord, type TraceSubjects } from "../truncate.ts";

/** The events that changed the records. Each list has the most telling first. */
export interface RecordChanges {
  /** The last deletion of each record, and its last two writes on a suspect or on the only node that has it. */
  readonly decisive: readonly EventLine[];
  readonly others: readonly EventLine[];
}

/** The changes to one record on one node. The entries of a log that hold one subject count as one record. */
interface RecordHistory {
  readonly node: string;
  readonly name: string;
  /** Whether the record only mentions a subject somewhere in its value, as one about a whole transaction may. */
  readonly isIndirect: boolean;
  readonly changes: { readonly line: EventLine; readonly isDeletion: boolean }[];
}

/** The ranks of changes. Those below `other` are decisive. */
const ranks = { ownDeletion: 0, ownWrite: 1, otherDeletion: 2, ownPreviousWrite: 3, other: 4 };

/**
 * Finds the changes to the records whose keys or values have one of the subjects, and to the log entries that do.
 *
 * @param suspects The nodes that the failure names, or at which it was seen. Other replicas mostly repeat their writes.
 */
export function findRecordChanges(
  lines: readonly EventLine[],
  subjects: TraceSubjects,
  suspects: ReadonlySet<string>,
): RecordChanges {
  const histories = listHistories(lines, subjects);
  const nodeCounts = new Map<string, number>();
  for (const { name } of histories) nodeCounts.set(name, (nodeCounts.get(name) ?? 0) + 1);
  const ranked = histories
    .flatMap((history) =>
      rankChanges(history, suspects.has(history.node) || nodeCounts.get(history.name) === 1),
    )
    .sort((a, b) => a.rank - b.rank || b.line.number - a.line.number);
  return {
    decisive: [...new Set(ranked.flatMap(({ line, rank }) => (rank < ranks.other ? line : [])))],
    others: [...new Set(ranked.flatMap(({ line, rank }) => (rank < ranks.other ? [] : line)))],
  };
}

function rankChanges({ changes, isIndirect }: RecordHistory, isOwn: boolean) {
  const lastDeletion = changes.findLast(({ isDeletion }) => isDeletion);
  const writes = changes.filter(({ isDeletion }) => !isDeletion);
  return changes.toReversed().map((change, age) => {
    const { line } = change;
    if (isIndirect) return { line, rank: 2 * ranks.other + age };
    if (change === lastDeletion) return { line, rank: isOwn ? ranks.ownDeletion : ranks.otherDeletion };
    if (isOwn && change === writes.at(-1)) return { line, rank: ranks.ownWrite };
    if (isOwn && change === writes.at(-2)) return { line, rank: ranks.ownPreviousWrite };
    return { line, rank: ranks.other + age + Number(!isOwn) };
  });
}

function listHistories(lines: readonly EventLine[], subjects: TraceSubjects): RecordHistory[] {
  const histories = new Map<string, RecordHistory>();
  for (const line of lines) {
    const node = line.row.actor;
    const addWrite = (name: string, isIndirect: boolean) => {
      const history = histories.get(`${node} ${name}`) ?? { node, name, isIndirect, changes: [] };
      history.changes.push({ line, isDeletion: false });
      histories.set(`${node} ${name}`, history);
    };
    const addDeletion = (name: string) => {
      const changes = histories.get(`${node} ${name}`)?.changes;
      // Deleting a record that is already gone changes nothing.
      if (changes && !changes.at(-1)?.isDeletion) changes.push({ line, isDeletion: true });
    };
    for (const { kind, payload } of line.effects) {
      if (kind !== "write") continue;
      const change = payload as DiskWrite;
      if (change.write === "append") {
        for (const subject of subjects)
          if (containsSubject(change.entry, new Set([subject]))) addWrite(`log ${subject}`, false);
      } else if (change.write === "truncate") {
        // An append doesn't say at which index it lands, so any later truncation may have removed the entry.
        for (const subject of subjects) addDeletion(`log ${subject}`);
      } else if (change.write !== "dropHead") {
        if (change.write === "delete") for (const key of change.records) addDeletion(key);
        for (const [key, value] of Object.entries(change.write === "set" ? change.records : change.set)) {
          const isNamed = [...subjects].some((subject) => containsWord(key, subject));
          if (isNamed || containsSubject(value, subjects)) addWrite(key, !isNamed);
        }
      }
    }
  }
  return [...histories.values()];
}
