import { resolve } from "node:path";
import { projectRoot } from "#engine/course/paths.ts";
import { UsageError } from "#support/usage-error.ts";
import { wrapOutput } from "#support/wrap.ts";
import { updateWorkbook } from "#update/update.ts";
import { parseArguments } from "../args.ts";
import { askInTerminal, confirmUpdate } from "../ask.ts";

const options = {
  "dry-run": { description: "say what would change, without changing it" },
} as const;

/** Takes a new release, and merges its stubs with the learner's work. */
export async function command(args: string[]): Promise<number> {
  const { positionals, values } = parseArguments("update", args, options, 1);
  const [source] = positionals;
  if (source !== undefined && resolve(source) === resolve(projectRoot))
    throw new UsageError(
      "A workbook can't be updated from itself. One folder must have your work, and the other the new release.",
    );
  const isDryRun = values["dry-run"];
  const confirm = async (texts: ReadonlyMap<string, string>) =>
    print(await confirmUpdate(projectRoot, texts, isDryRun ? undefined : askInTerminal));
  print(await updateWorkbook(projectRoot, { source, isDryRun, now: new Date(), confirm }));
  return 0;
}

function print(lines: string[]): void {
  for (const line of wrapOutput(lines)) console.log(line);
}
