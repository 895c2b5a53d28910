const isNumber = (cell: string) => /^[−-]?[\d.,]+( ?(%|×|ms|s))?$/.test(cell);

/**
 * Renders a plain-text table as HTML. Columns are separated by two or more spaces, and a first row without digits is
 * the header. Text that isn't a table is rendered as preformatted text.
 */
export function TextTable({ text }: { text: string }) {
  const rows = text
    .trimEnd()
    .split("\n")
    .map((line) => line.trim().split(/ {2,}/));
  // The header row may omit the first column.
  if (rows[0] && rows[0].length + 1 === rows[1]?.length) rows[0].unshift("");
  const [first = []] = rows;
  if (rows.length < 2 || rows.some((row) => row.length !== first.length))
    return (
      <pre class="plain" tabindex={0}>
        <code>{text}</code>
      </pre>
    );
  const hasHead = !first.some((cell) => /\d/.test(cell));
  const body = hasHead ? rows.slice(1) : rows;
  const classes = first.map((_, i) => (body.every((row) => isNumber(row[i] ?? "")) ? "number" : undefined));
  const renderRow = (row: readonly string[]) => {
    const cells = row.map((cell, i) => {
      // An empty <th> confuses screen readers.
      const Cell = hasHead && row === first && cell !== "" ? "th" : "td";
      return <Cell class={classes[i]}>{cell}</Cell>;
    });
    return <tr>{cells}</tr>;
  };
  return (
    <div class="wide figures" tabindex={0}>
      <table>
        {hasHead && <thead>{renderRow(first)}</thead>}
        <tbody>{body.map(renderRow)}</tbody>
      </table>
    </div>
  );
}
