import { resolve } from "node:path";
import { readPolicy } from "../../classroom/grading/policy.ts";
import { ResultStore } from "../../classroom/grading/result-store.ts";
import { isFolder } from "../../compiler/overlay.ts";
import { UsageError } from "../../course/chapters.ts";
import { chaptersRoot } from "../../course/paths.ts";
import { parseArguments } from "../args.ts";
import { conclude } from "./grade-class.ts";

const kinds = {
  out: { placeholder: "OUT", description: "where the results of the whole class go" },
  config: { placeholder: "class.json", description: "the same as for `grade:class`" },
} as const;

/** For instructors: makes one class of the shares that several machines have graded. */
export async function command(args: string[]): Promise<number> {
  const { positionals, values } = parseArguments("grade:merge", args, kinds, 10_000);
  const { out, config: path } = values;
  if (out === undefined || positionals.length === 0)
    throw new UsageError("Say which results belong together: npm run grade:merge -- OUT1 OUT2 --out OUT.");
  const strange = positionals.find((folder) => !isFolder(`${folder}/results`));
  if (strange !== undefined) throw new UsageError(`${strange} has no results of \`npm run grade:class\`.`);
  const policy = path === undefined ? undefined : readPolicy(path, chaptersRoot);
  const whole = new ResultStore(resolve(out));
  for (const folder of positionals)
    for (const record of new ResultStore(folder).readAll()) whole.save(record);
  return conclude(chaptersRoot, resolve(out), whole.readAll(), policy);
}
