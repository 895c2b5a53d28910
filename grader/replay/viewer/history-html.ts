import type { Operation } from "#lib/history";
import { formatMessage, formatValue } from "#lib/trace";
import { look } from "./assets.ts";
import { escapeLine } from "./trace-html.ts";

export interface HistoryPicture {
  readonly title: string;
  /** What is wrong, as a sentence; and the witness in words. */
  readonly claim: string;
  readonly text: string;
  /** The ids of the operations that show it. */
  readonly witness: readonly number[];
  readonly operations: readonly Operation<unknown, unknown>[];
}

type AnyOperation = Operation<unknown, unknown>;

/** How many operations are shown beside the witness. */
const mostOthers = 24;

const style = `
body { background: var(--paper); color: var(--ink); font: 15px/1.5 var(--sans);
  margin: 2rem auto; max-width: 80rem; padding: 0 1rem; }
h1 { font-size: 1.3rem; }
p { max-width: 50rem; overflow-wrap: anywhere; }
small, .at { color: var(--quiet); }
main { display: grid; gap: 2px 12px; grid-auto-rows: minmax(20px, auto); overflow-x: auto; }
main b { border-bottom: 1px solid var(--quiet); }
.at { font-size: 12px; text-align: right; }
.bar { background: var(--sunken); border: solid var(--quiet); border-width: 0 0 0 3px; font: 12px/18px var(--mono);
  overflow-wrap: anywhere; padding: 0 6px; }
.bad { border-color: var(--red); border-width: 1px 1px 1px 3px; }
.info { border-left-style: dotted; }
.fail { text-decoration: line-through; }`;

/**
 * A page that shows who asked what, from when to when: a column for each client, and time runs down. The operations that
 * show the fault are framed; of the others there are those that began nearest to them. No script, and no network.
 */
export function historyHtml({ title, claim, text, witness, operations }: HistoryPicture): string {
  const near = around(operations, new Set(witness));
  const times = [...new Set(near.flatMap((it) => [it.invokedMs, endOf(it)]))].sort((a, b) => a - b);
  const clients = [...new Set(near.map(({ process }) => process))].sort();
  // The first row has the names, and the first column the times.
  const rowOf = new Map(times.map((ms, i) => [ms, i + 2]));
  const cells = [
    ...clients.map((client, i) => `<b style="grid-area:1/${i + 2}">${escapeLine(client)}</b>`),
    ...times.map((ms, i) => `<span class="at" style="grid-area:${i + 2}/1">${ms} ms</span>`),
    ...near.map((operation) => {
      const column = clients.indexOf(operation.process) + 2;
      const [first, last] = [rowOf.get(operation.invokedMs)!, rowOf.get(endOf(operation))!];
      const area = `grid-area:${first}/${column}/${Math.max(last, first + 1)}`;
      const kind = `bar ${operation.outcome}${witness.includes(operation.id) ? " bad" : ""}`;
      return `<div class="${kind}" style="${area}">${operation.id}: ${escapeLine(toldOf(operation))}</div>`;
    }),
  ];
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${escapeLine(title)}</title>
<style>${look()}${style}
main { grid-template-columns: 6rem repeat(${clients.length}, minmax(9rem, 1fr)); }</style>
</head>
<body>
<h1>${escapeLine(claim)}</h1>
<p>${escapeLine(text)}</p>
<p><small>Time runs down, and a row is a moment at which something began or ended. Each operation has its line's number
in ${escapeLine(title)}. What shows the fault is framed; where the edge is dotted, no answer came. Shown are ${near.length} of
${operations.length} operations.</small></p>
<main>
${cells.join("\n")}
</main>
</body>
</html>
`;
}

/** When it was answered; if it never was, its beginning. */
function endOf({ invokedMs, returnedMs }: AnyOperation): number {
  return returnedMs ?? invokedMs;
}

/** The witness, and what began nearest to it, in the order of time. */
function around(operations: readonly AnyOperation[], witness: ReadonlySet<number>): AnyOperation[] {
  const shown = operations.filter(({ id }) => witness.has(id));
  const distance = (it: AnyOperation) =>
    shown.reduce((least, { invokedMs }) => Math.min(least, Math.abs(invokedMs - it.invokedMs)), Infinity);
  const others = operations
    .filter(({ id }) => !witness.has(id))
    .map((it) => ({ it, far: distance(it) }))
    .sort((a, b) => a.far - b.far);
  return [...shown, ...others.slice(0, mostOthers).map(({ it }) => it)].sort(
    (a, b) => a.invokedMs - b.invokedMs,
  );
}

/** "put x = 1", "get x → 1", and a transaction step by step. */
function toldOf({ input, output }: AnyOperation): string {
  if (Array.isArray(input)) return ((output ?? input) as unknown[]).map(stepOf).join("; ");
  return output === undefined ? stepOf(input) : `${stepOf(input)} → ${formatValue(output)}`;
}

function stepOf(step: unknown): string {
  const { type, key, value, ...rest } = step as { readonly [field: string]: unknown };
  if (key === undefined || Object.keys(rest).length > 0) return formatMessage(step);
  return `${type} ${key}${value === undefined ? "" : ` = ${formatValue(value)}`}`;
}
