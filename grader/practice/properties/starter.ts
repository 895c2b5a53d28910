import { readFileSync } from "node:fs";
import { suitePath } from "../../course/paths.ts";

const head = `/*
 * Your claims about chapter NN: what must hold for every right design. \`npm run properties NN.1\` first
 * tries them on right designs, and then shows how many wrong answers of part NN.1 they catch.
 *
 * \`example\` makes a few calls, and says whether they did what they should. \`agreement\` and
 * \`never\` look at all that nodes do in the runs of the chapter: see lib/check/invariants.ts.
 */
`;

/** What a learner begins with: the head of the course's own claims, and the first of them. */
export function buildStarterText(root: string, slug: string): string {
  const text = readFileSync(suitePath(root, slug, "properties.ts"), "utf8");
  const list = text.indexOf("PropertyList => [");
  const end = text.indexOf("\n\n", list);
  return `${head.replaceAll("NN", slug.slice(0, 2))}${text.slice(0, end)}\n];\n`;
}
