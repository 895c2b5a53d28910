import { escapeHtml } from "#support/escape-html.ts";

const isNumber = (cell: string) => /^[−-]?[\d.,]+( ?(%|×|ms|s))?$/.test(cell);

/**
 * Renders a plain-text table as HTML. Columns are separated by two or more spaces, and a first row without digits is
 * the header. Text that isn't a table is rendered as preformatted text.
 */
export function renderTextTable(text: string): string {
  const rows = text
    .trimEnd()
    .split("\n")
    .map((line) => line.trim().split(/ {2,}/));
  // The header row may omit the first column.
  if (rows[0] && rows[0].length + 1 === rows[1]?.length) rows[0].unshift("");
  const [first = []] = rows;
  if (rows.length < 2 || rows.some((row) => row.length !== first.length))
    return `<pre class="plain" tabindex="0"><code>${escapeHtml(text)}</code></pre>\n`;
  const hasHead = !first.some((cell) => /\d/.test(cell));
  const body = hasHead ? rows.slice(1) : rows;
  const classes = first.map((_, i) => (body.every((row) => isNumber(row[i] ?? "")) ? ' class="number"' : ""));
  const renderRow = (row: readonly string[], tag: string) =>
    `<tr>${row.map((cell, i) => `<${tag}${classes[i]}>${escapeHtml(cell)}</${tag}>`).join("")}</tr>`;
  const head = hasHead ? `<thead>${renderRow(first, "th").replace("<th></th>", "<td></td>")}</thead>` : "";
  return (
    `<div class="wide figures" tabindex="0"><table>${head}` +
    `<tbody>${body.map((row) => renderRow(row, "td")).join("")}</tbody></table></div>\n`
  );
}
