import colors from "picocolors";
import { hanging, wrap } from "../../report/wrap.ts";
import type { ToldClaim, ToldTrial } from "./summary.ts";

const { bold, dim, green, red } = colors;

/** What is printed about the claims of a part. */
export function trialLines(title: string, { claims, caught, soFar }: ToldTrial): string[] {
  return [
    bold(title),
    "",
    ...claims.flatMap((claim) => [...claimLines(claim), ""]),
    ...caught.flatMap(({ number, name, deeds }) => [
      `  ${String(number).padStart(3)}  ${name}`,
      ...deeds.flatMap((line) => wrap(line, 7).map(dim)),
    ]),
    ...(caught.length > 0 ? [""] : []),
    soFar,
  ];
}

function claimLines({ claim, catches, isUseful, refusal }: ToldClaim): string[] {
  if (!refusal) return [...hanging(`  ${isUseful ? green("✓") : dim("·")} `, claim), `    ${catches}`];
  const story = refusal.story.map((line) => `        ${line}`);
  return [
    ...hanging(`  ${red("✗")} `, claim),
    ...refusal.says.flatMap((text) => ["", ...wrap(text, 6)]),
    ...(story.length > 0 ? ["", ...story] : []),
  ];
}
