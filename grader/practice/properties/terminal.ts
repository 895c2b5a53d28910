import colors from "picocolors";
import { wrap, wrapHanging } from "../../report/wrap.ts";
import type { CheckSummary, PropertySummary } from "./summary.ts";

const { bold, dim, green, red } = colors;

/** Formats the result for one part as lines for the terminal. */
export function formatCheckSummary(title: string, { properties, caught, progress }: CheckSummary): string[] {
  return [
    bold(title),
    "",
    ...properties.flatMap((property) => [...formatProperty(property), ""]),
    ...caught.flatMap(({ number, name, evidence: deeds }) => [
      `  ${String(number).padStart(3)}  ${name}`,
      ...deeds.flatMap((line) => wrap(line, 7).map(dim)),
    ]),
    ...(caught.length > 0 ? [""] : []),
    progress,
  ];
}

function formatProperty({ name, catches, isUseful, rejection }: PropertySummary): string[] {
  if (!rejection) return [...wrapHanging(`  ${isUseful ? green("✓") : dim("·")} `, name), `    ${catches}`];
  const trace = rejection.trace.map((line) => `        ${line}`);
  return [
    ...wrapHanging(`  ${red("✗")} `, name),
    ...rejection.messages.flatMap((text) => ["", ...wrap(text, 6)]),
    ...(trace.length > 0 ? ["", ...trace] : []),
  ];
}
