import { escapeHtml } from "../../course/escape-html.ts";

const isNumber = (cell: string) => /^[−-]?[\d.,]+( ?(%|×|ms|s))?$/.test(cell);

/** A table that was written as text: two spaces part the columns, and a first line without any number has the heads. */
export function columns(text: string): string {
  const rows = text
    .trimEnd()
    .split("\n")
    .map((line) => line.trim().split(/ {2,}/));
  // Heads may stand over all columns but the first.
  if (rows[0] && rows[0].length + 1 === rows[1]?.length) rows[0].unshift("");
  const [first = []] = rows;
  if (rows.length < 2 || rows.some((row) => row.length !== first.length))
    return `<pre class="plain" tabindex="0"><code>${escapeHtml(text)}</code></pre>\n`;
  const hasHead = !first.some((cell) => /\d/.test(cell));
  const body = hasHead ? rows.slice(1) : rows;
  const kinds = first.map((_, i) => (body.every((row) => isNumber(row[i] ?? "")) ? ' class="number"' : ""));
  const cells = (row: readonly string[], tag: string) =>
    `<tr>${row.map((cell, i) => `<${tag}${kinds[i]}>${escapeHtml(cell)}</${tag}>`).join("")}</tr>`;
  const head = hasHead ? `<thead>${cells(first, "th").replace("<th></th>", "<td></td>")}</thead>` : "";
  return `<div class="wide figures" tabindex="0"><table>${head}<tbody>${body.map((row) => cells(row, "td")).join("")}</tbody></table></div>\n`;
}

/** A fraction that was drawn in three lines, or an equation of such fractions, as mathematics; nothing for any other text. */
export function formulaOf(text: string): string | undefined {
  const [above = "", line = "", below = "", ...others] = text.trimEnd().split("\n");
  if (!/^\s*─+( = ─+)*$/.test(line) || below === "" || others.length > 0) return undefined;
  const row = (side: string) => {
    const signs = side.match(/[\p{L}]+|[\d.]+|\S/gu) ?? [];
    const tagOf = (sign: string) => (/^\p{L}/u.test(sign) ? "mi" : /^\d/.test(sign) ? "mn" : "mo");
    return `<mrow>${signs.map((sign) => `<${tagOf(sign)}>${escapeHtml(sign)}</${tagOf(sign)}>`).join("")}</mrow>`;
  };
  const starts = [...line.matchAll(/^|=/g)].map(({ index }) => index);
  const fractions = starts.map((start, i) => {
    const [top, bottom] = [above, below].map((side) => row(side.slice(start, starts[i + 1])));
    return `<mfrac>${top}${bottom}</mfrac>`;
  });
  return `<p class="formula" tabindex="0"><math display="block">${fractions.join("<mo>=</mo>")}</math></p>\n`;
}
