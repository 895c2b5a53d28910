import { resolve } from "node:path";
import { readPolicy } from "../../classroom/grading/policy.ts";
import { ResultStore } from "../../classroom/grading/result-store.ts";
import { isFolder } from "../../compiler/overlay.ts";
import { UsageError } from "../../course/chapters.ts";
import { chaptersRoot } from "../../course/paths.ts";
import { parseArguments } from "../args.ts";
import { publishAndSummarize } from "./grade-class.ts";

const options = {
  out: { placeholder: "OUT", description: "the folder for the merged results" },
  config: { placeholder: "class.json", description: "the same file that was passed to `grade:class`" },
} as const;

/** Merges the results of shards that were graded on different machines. */
export async function command(args: string[]): Promise<number> {
  const { positionals, values } = parseArguments("grade:merge", args, options, 10_000);
  const { out, config: path } = values;
  if (out === undefined || positionals.length === 0)
    throw new UsageError(
      "Specify the folders to merge and an output folder: npm run grade:merge OUT1 OUT2 -- --out=OUT.",
    );
  const invalid = positionals.find((folder) => !isFolder(`${folder}/results`));
  if (invalid !== undefined)
    throw new UsageError(`${invalid} contains no results from \`npm run grade:class\`.`);
  const policy = path === undefined ? undefined : readPolicy(path, chaptersRoot);
  const merged = new ResultStore(resolve(out));
  for (const folder of positionals)
    for (const record of new ResultStore(folder).readAll()) merged.save(record);
  return publishAndSummarize(chaptersRoot, resolve(out), merged.readAll(), policy);
}
