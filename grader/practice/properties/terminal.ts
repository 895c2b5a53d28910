import colors from "picocolors";
import { wrap, wrapHanging } from "../../report/wrap.ts";
import type { CheckSummary, PropertySummary } from "./summary.ts";

const { bold, dim, green, red } = colors;

/** What is printed about the claims of a part. */
export function formatCheckSummary(
  title: string,
  { properties: claims, caught, progress: soFar }: CheckSummary,
): string[] {
  return [
    bold(title),
    "",
    ...claims.flatMap((claim) => [...formatProperty(claim), ""]),
    ...caught.flatMap(({ number, name, deeds }) => [
      `  ${String(number).padStart(3)}  ${name}`,
      ...deeds.flatMap((line) => wrap(line, 7).map(dim)),
    ]),
    ...(caught.length > 0 ? [""] : []),
    soFar,
  ];
}

function formatProperty({ name: claim, catches, isUseful, rejection: refusal }: PropertySummary): string[] {
  if (!refusal) return [...wrapHanging(`  ${isUseful ? green("✓") : dim("·")} `, claim), `    ${catches}`];
  const story = refusal.trace.map((line) => `        ${line}`);
  return [
    ...wrapHanging(`  ${red("✗")} `, claim),
    ...refusal.messages.flatMap((text) => ["", ...wrap(text, 6)]),
    ...(story.length > 0 ? ["", ...story] : []),
  ];
}
