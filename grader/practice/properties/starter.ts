import { readFileSync } from "node:fs";
import { suitePath } from "../../course/paths.ts";

const header = `/*
 * Your properties for chapter NN: statements that hold for every correct
 * solution. \`npm run properties NN.1\` first checks them on correct solutions,
 * and then shows how many wrong answers of part NN.1 they catch.
 *
 * \`example\` makes a few calls and returns whether the results are right.
 * \`agreement\` and \`never\` observe every action of every node in the chapter's
 * simulated runs. They are documented in lib/check/invariants.ts.
 */
`;

/** Builds the learner's initial file: the chapter's built-in properties.ts, truncated after its first property. */
export function buildStarterText(root: string, slug: string): string {
  const text = readFileSync(suitePath(root, slug, "properties.ts"), "utf8");
  const listStart = text.indexOf("PropertyList => [");
  const end = text.indexOf("\n\n", listStart);
  return `${header.replaceAll("NN", slug.slice(0, 2))}${text.slice(0, end)}\n];\n`;
}
