/** Rows of cells as a table for a text fence: the first column to the left, the others to the right. The first row is the head. */
export function formatTextTable(rows: readonly (readonly (string | number)[])[]): string {
  const widths = (rows[0] ?? []).map((_, i) => Math.max(...rows.map((row) => String(row[i] ?? "").length)));
  const lineOf = (row: readonly (string | number)[]) =>
    row.map((cell, i) =>
      i === 0 ? String(cell).padEnd(widths[i] ?? 0) : String(cell).padStart(widths[i] ?? 0),
    );
  return rows.map((row) => lineOf(row).join("   ").trimEnd()).join("\n");
}
