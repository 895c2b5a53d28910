import colors from "picocolors";
import { wrap, wrapHanging, wrapOutput } from "../../report/wrap.ts";
import type { CheckSummary, PropertySummary } from "./summary.ts";

const { bold, dim, green, red } = colors;

/** Formats the result for one part as lines for the terminal. */
export function formatCheckSummary(title: string, { properties, caught, progress }: CheckSummary): string[] {
  return [
    bold(title),
    "",
    ...properties.flatMap((property) => [...formatProperty(property), ""]),
    ...caught.flatMap(({ number, name, evidence: deeds }) => [
      ...wrapHanging(`  ${String(number).padStart(3)}  `, name),
      ...deeds.flatMap((line) => wrap(line, 7).map(dim)),
    ]),
    ...(caught.length > 0 ? [""] : []),
    ...wrap(progress, 0),
  ];
}

function formatProperty({ name, catches, isUseful, rejection }: PropertySummary): string[] {
  if (!rejection)
    return [...wrapHanging(`  ${isUseful ? green("✓") : dim("·")} `, name), ...wrap(catches, 4)];
  const trace = wrapOutput(rejection.trace, 8);
  return [
    ...wrapHanging(`  ${red("✗")} `, name),
    ...rejection.messages.flatMap((text) => ["", ...wrap(text, 6)]),
    ...(trace.length > 0 ? ["", ...trace] : []),
  ];
}
