import { type Choices, fail, vary } from "#engine/testkit/index.ts";
import { type Query, type Row, select, toSql } from "#lib/query";
import type { Change, Exercise } from "#protocol/15-htap";
import { StoreHarness } from "../directed/store-harness.ts";
import { anomalies } from "../rules.ts";
import { breakTies, drawCondition } from "./queries.ts";

/*
 * Finds out which rows a store reads and writes, without knowing its layout. Every third row has a unique note, which
 * we look for in the store's I/O. The other notes are "a" and "z", so that few zone maps hold a unique one.
 */

const formatId = (index: number) => vary(`id${100 + index}`);

function listIndexes(values: readonly unknown[], pattern: RegExp): number[] {
  return [...new Set([...JSON.stringify(values).matchAll(pattern)].map((match) => Number(match[1]) - 100))];
}

const listNotedRows = (values: readonly unknown[]) => listIndexes(values, /note(\d+)/g);

/** What has happened to a table since it was loaded. */
interface RecentChanges {
  /** The indexes of the changed rows. */
  readonly changed: readonly number[];
  /** The indexes at which a row was inserted or deleted. */
  readonly moved: readonly number[];
  readonly isMergeDue: boolean;
}

/** A table whose rows are in order of both `id` and `day`. */
class NotedTable {
  readonly col: StoreHarness;
  readonly rows: readonly Row[];
  readonly groupSize: number;
  readonly threshold: number;
  readonly byColumn: boolean;
  readonly setup: string;

  constructor(work: Exercise, random: Choices, byColumn: boolean) {
    const groupSize = random.between(9, 12);
    const groupCount = random.between(5, 7);
    const threshold = random.between(1, 4);
    this.groupSize = groupSize;
    this.threshold = threshold;
    this.byColumn = byColumn;
    const length = groupSize * groupCount;
    this.rows = Array.from({ length }, (_, i) => {
      // The last row group may be small, and any merge may rewrite a small one.
      const unique = i < length - groupSize / 2 ? `note${100 + i}` : "m";
      return { id: formatId(i), day: i, amount: i % 7, note: ["a", "z", unique][i % 3] as string };
    });
    this.setup =
      `${length} rows with consecutive IDs and days were merged, ` +
      `with rowGroupSize = ${groupSize} and mergeThreshold = ${threshold}${byColumn ? ", by column" : ""}.`;
    this.col = new StoreHarness(work, { mergeThreshold: threshold, rowGroupSize: groupSize, byColumn });
    const entryCount = threshold * random.pick([1, groupCount]);
    for (let i = 0; i < entryCount; i++) {
      const rows = this.rows.slice((i * length) / entryCount, ((i + 1) * length) / entryCount);
      this.col.send(this.col.commit(...rows.map((row) => ({ id: row.id as string, row }))).position);
    }
  }

  /** Returns whether a row may be in the same row group as one of the others, or next to it. */
  isNear(index: number, others: readonly number[]): boolean {
    return others.some((other) => Math.abs(other - index) <= this.groupSize);
  }

  /** Lists the rows whose notes are in the zone map of a tiny row group, using a query that prunes every group. */
  listManifestRows(history: string): number[] {
    const where = [{ column: "day", is: "<", to: 0 }] as const;
    this.col.measureReads(history, { from: "orders", columns: ["day"], where });
    return listNotedRows([...this.col.read.values()]);
  }

  /** Checks the writes that the latest entry caused. */
  checkWrites(history: string, { changed, moved, isMergeDue }: RecentChanges): void {
    const exempt = [...changed, ...this.listManifestRows(history)];
    for (const index of listNotedRows(this.col.writtenValues).filter((i) => !exempt.includes(i))) {
      const rewrite = `${history} col rewrote the note of ${formatId(index)}`;
      if (!isMergeDue)
        fail(anomalies.needlessWrite.of(formatId(index)), `${rewrite}, although no merge was due`);
      if (!this.isNear(index, changed))
        fail(anomalies.needlessWrite.of(formatId(index)), `${rewrite}, whose row group wasn't affected`);
      if (this.byColumn && !this.isNear(index, moved))
        fail(anomalies.rewrittenColumn.of(formatId(index)), `${rewrite}, although no note changed`);
    }
  }

  /** Checks the reads of a random query. `delta` has the indexes of the rows in the delta store. */
  checkReads(random: Choices, history: string, delta: readonly number[], column: string): void {
    const domains = { day: [...this.rows.keys()], id: this.rows.map((row) => row.id as string) };
    const where = random.list(0, 2, () => drawCondition(random, domains));
    const exempt = [...delta, ...this.listManifestRows(history)];
    const query: Query = breakTies({ from: "orders", columns: [column], where });
    const read = [...this.col.measureReads(history, query).values()];
    const matches = where.map((condition) =>
      select(this.rows, { from: "orders", columns: ["day"], where: [condition] }).map(
        ({ day }) => day as number,
      ),
    );
    const isNeeded = (i: number) => column === "note" && matches.every((days) => this.isNear(i, days));
    const needless = listNotedRows(read).find((i) => !exempt.includes(i) && !isNeeded(i));
    if (needless !== undefined)
      fail(
        anomalies.needlessRead.of(formatId(needless)),
        `${history} ${toSql(query)} ${column === "note" ? "rules out the row group" : "doesn't use the note"} ` +
          `of ${formatId(needless)} (day ${needless}), but that note was in the log or in a record that col read`,
      );
    const needsIds = delta.length > 0 || where.some((condition) => condition.column === "id");
    if (!needsIds && listIndexes(read, /id(\d+)/g).length === this.rows.length)
      fail(
        anomalies.needlessRead,
        `${history} The delta store is empty, but col read every ID for ${toSql(query)}`,
      );
  }
}

/** Loads a table and changes a few rows until the next merge, checking what the store reads and writes on the way. */
export function checkLocality(
  work: Exercise,
  random: Choices,
  check: "reads" | "writes",
  byColumn = false,
): void {
  const table = new NotedTable(work, random, byColumn);
  const { col, rows, threshold } = table;
  const kinds = random.chance(0.5) ? ["update", "update", "delete", "insert"] : ["update"];
  const changed: number[] = [];
  const moved: number[] = [];
  let history = table.setup;
  const drawChange = (): Change => {
    const index = random.int(rows.length);
    const kind = random.pick(kinds);
    const id = formatId(index) + (kind === "insert" ? "x" : "");
    changed.push(index);
    if (kind !== "update") moved.push(index);
    history += ` Entry ${col.log.end + 1} ${kind === "update" ? "updates the amount of" : `${kind}s`} ${id}.`;
    return { id, row: kind === "delete" ? null : { ...rows[index], id, amount: 10 + col.log.end } };
  };
  for (let count = 1; count <= threshold; count++) {
    if (check === "reads") table.checkReads(random, history, changed, random.pick(["amount", "note"]));
    if (random.chance(0.3)) col.crashAndRestart("all");
    col.writtenValues.length = 0;
    col.send(col.commit(...random.list(1, 3, drawChange)).position);
    if (check === "writes") table.checkWrites(history, { changed, moved, isMergeDue: count === threshold });
  }
  col.checkQuery(history, breakTies({ from: "orders", columns: ["id", "amount"] }));
  if (check === "reads") table.checkReads(random, `${history} That made a merge due.`, [], "amount");
}

/** Merges a deletion and an update in distant row groups, of which only the first may be rewritten in full. */
export function checkMixedMerge(work: Exercise, random: Choices): void {
  const table = new NotedTable(work, random, true);
  const { col, rows, threshold, groupSize } = table;
  const updated = 3 * groupSize + 1;
  const id = formatId(updated);
  for (let count = 1; count <= threshold; count++) {
    const changes: Change[] = [{ id, row: { ...rows[updated], amount: 10 + count } }];
    if (count === threshold) changes.push({ id: formatId(0), row: null });
    col.writtenValues.length = 0;
    col.send(col.commit(...changes).position);
  }
  const history = `${table.setup} The entries of the next merge update the amount of ${id}, and delete ${formatId(0)}.`;
  table.checkWrites(history, { changed: [0, updated], moved: [0], isMergeDue: true });
}
