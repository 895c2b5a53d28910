import type { Operation } from "#lib/history";
import { formatMessage, formatValue } from "#lib/trace";
import { readThemeCss } from "./assets.ts";
import { escapeLine } from "./trace-html.ts";

/** A client history that failed a consistency check, with the checker's explanation. */
export interface HistoryPageOptions {
  readonly title: string;
  /** A one-sentence summary of the violation. */
  readonly heading: string;
  /** The checker's description of the witness. */
  readonly explanation: string;
  /** The IDs of the operations that demonstrate the violation. */
  readonly witness: readonly number[];
  readonly operations: readonly Operation<unknown, unknown>[];
}

type AnyOperation = Operation<unknown, unknown>;

/** The maximum number of operations shown in addition to the witness. */
const maxContextOperations = 24;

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
 * Renders a history as a static HTML page, with one column per client and time running downward. The page highlights
 * the witness and includes the operations that started closest to it.
 */
export function renderHistoryHtml({
  title,
  heading,
  explanation,
  witness,
  operations,
}: HistoryPageOptions): string {
  const shown = selectOperations(operations, new Set(witness));
  const times = [...new Set(shown.flatMap((operation) => [operation.invokedMs, getEndMs(operation)]))].sort(
    (a, b) => a - b,
  );
  const clients = [...new Set(shown.map(({ process }) => process))].sort();
  // Grid row 1 holds the client names and column 1 the timestamps, so operations start at 2.
  const rowByMs = new Map(times.map((ms, i) => [ms, i + 2]));
  const cells = [
    ...clients.map((client, i) => `<b style="grid-area:1/${i + 2}">${escapeLine(client)}</b>`),
    ...times.map((ms, i) => `<span class="at" style="grid-area:${i + 2}/1">${ms} ms</span>`),
    ...shown.map((operation) => {
      const column = clients.indexOf(operation.process) + 2;
      const [first, last] = [rowByMs.get(operation.invokedMs)!, rowByMs.get(getEndMs(operation))!];
      const area = `grid-area:${first}/${column}/${Math.max(last, first + 1)}`;
      const kind = `bar ${operation.outcome}${witness.includes(operation.id) ? " bad" : ""}`;
      return `<div class="${kind}" style="${area}">${operation.id}: ${escapeLine(formatOperation(operation))}</div>`;
    }),
  ];
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${escapeLine(title)}</title>
<style>${readThemeCss()}${style}
main { grid-template-columns: 6rem repeat(${clients.length}, minmax(9rem, 1fr)); }</style>
</head>
<body>
<h1>${escapeLine(heading)}</h1>
<p>${escapeLine(explanation)}</p>
<p><small>Time runs downward, with one row for each moment at which an operation started or ended. Operations are
labeled with their line numbers in ${escapeLine(title)}. The witness is outlined in red, and a dotted edge means that no
response arrived. Showing ${shown.length} of
${operations.length} operations.</small></p>
<main>
${cells.join("\n")}
</main>
</body>
</html>
`;
}

/** Returns the time of the response, or of the invocation if no response arrived. */
function getEndMs({ invokedMs, returnedMs }: AnyOperation): number {
  return returnedMs ?? invokedMs;
}

/** Returns the witness and the operations invoked closest to it, sorted by invocation time. */
function selectOperations(operations: readonly AnyOperation[], witness: ReadonlySet<number>): AnyOperation[] {
  const witnessed = operations.filter(({ id }) => witness.has(id));
  const measureDistance = (operation: AnyOperation) =>
    witnessed.reduce(
      (min, { invokedMs }) => Math.min(min, Math.abs(invokedMs - operation.invokedMs)),
      Infinity,
    );
  const context = operations
    .filter(({ id }) => !witness.has(id))
    .map((operation) => ({ operation, distance: measureDistance(operation) }))
    .sort((a, b) => a.distance - b.distance)
    .slice(0, maxContextOperations)
    .map(({ operation }) => operation);
  return [...witnessed, ...context].sort((a, b) => a.invokedMs - b.invokedMs);
}

/** Formats an operation as "put x = 1" or "get x → 1", and a transaction as a list of such steps. */
function formatOperation({ input, output }: AnyOperation): string {
  if (Array.isArray(input)) return ((output ?? input) as unknown[]).map(formatStep).join("; ");
  return output === undefined ? formatStep(input) : `${formatStep(input)} → ${formatValue(output)}`;
}

function formatStep(step: unknown): string {
  const { type, key, value, ...rest } = step as { readonly [field: string]: unknown };
  if (key === undefined || Object.keys(rest).length > 0) return formatMessage(step);
  return `${type} ${key}${value === undefined ? "" : ` = ${formatValue(value)}`}`;
}
