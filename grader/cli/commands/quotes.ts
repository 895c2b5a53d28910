import { join } from "node:path";
import { projectRoot } from "../../course/paths.ts";
import { regenerateSnippets } from "../../docgen/snippets.ts";
import { writeFileAtomic } from "../../report/json.ts";
import { parseArguments } from "../args.ts";

/** For authors: makes what the documents quote anew. With --check it changes nothing and only tells. */
export async function command(args: string[]): Promise<number> {
  const kinds = {
    check: { type: "boolean", placeholder: "", description: "changes nothing and only tells" },
  } as const;
  const { values } = parseArguments("quotes", args, kinds, 0);
  let troubleCount = 0;
  for (const { path, text, differences, errors: faults } of await regenerateSnippets()) {
    for (const sentence of [...faults, ...differences]) console.log(sentence);
    troubleCount += faults.length + (values.check ? differences.length : 0);
    if (!values.check && differences.length > 0) writeFileAtomic(join(projectRoot, path), text);
  }
  const done = values.check ? "Every quotation is right." : "Every quotation is right now.";
  console.log(troubleCount === 0 ? done : `${troubleCount} to mend: see above.`);
  return troubleCount === 0 ? 0 : 1;
}
