import { renderToString } from "preact-render-to-string";
import { HistoryView, layOutHistory } from "#drawing/history-view.tsx";
import type { Operation } from "#lib/history";
import { formatMessage, formatValue } from "#lib/trace";
import { readViewerStyle } from "./assets.ts";
import { toSingleLine } from "./trace-html.tsx";

/** A client history that failed a consistency check, with the checker's explanation. */
export interface HistoryPageOptions {
  readonly title: string;
  /** A one-sentence summary of the violation. */
  readonly heading: string;
  /** The checker's description of the witness. */
  readonly explanation: string;
  /** The IDs of the operations that demonstrate the violation. */
  readonly witness: readonly number[];
  /** What the IDs count in the file. */
  readonly unit: "line" | "entry";
  /** If false, the operations' times are positions in the file, in the same unit as the IDs. */
  readonly hasTimes: boolean;
  readonly operations: readonly Operation<unknown, unknown>[];
}

type AnyOperation = Operation<unknown, unknown>;

/** The maximum number of operations shown in addition to the witness. */
const maxContextOperations = 24;

/** Renders a history as a static HTML page that shows the witness, and the operations that started closest to it. */
export function renderHistoryHtml({
  title,
  heading,
  explanation,
  witness,
  unit,
  hasTimes,
  operations,
}: HistoryPageOptions): string {
  const bars = selectOperations(operations, new Set(witness)).map((operation) => ({
    ...operation,
    text: `${operation.id}: ${formatOperation(operation)}`,
    isWitness: witness.includes(operation.id),
  }));
  const timeFormat = hasTimes ? {} : { formatTime: (position: number) => `${unit} ${position}` };
  const summary = `${bars.length} of ${operations.length} operations, labeled with their ${unit} numbers in ${toSingleLine(title)}`;
  const html = renderToString(
    <html lang="en">
      <head>
        <meta charset="utf-8" />
        <meta name="viewport" content="width=device-width, initial-scale=1" />
        <title>{toSingleLine(title)}</title>
        <style dangerouslySetInnerHTML={{ __html: readViewerStyle() }} />
      </head>
      <body>
        <main class="viewer">
          <header class="failure">
            <h1>{toSingleLine(heading)}</h1>
            <p>{toSingleLine(explanation)}</p>
          </header>
          <section class="pane">
            <h2>
              Client history <small>{summary}</small>
            </h2>
            <HistoryView layout={layOutHistory(bars)} {...timeFormat} />
          </section>
        </main>
      </body>
    </html>,
  );
  return `<!doctype html>\n${html}\n`;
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
