/* Release 1.2 refuses to update to a release that lacks this file, so it must keep its path. */
import { resolve } from "node:path";
import { updateWorkbook } from "#classroom/update/update.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { UsageError } from "#support/usage-error.ts";
import { wrapOutput } from "#support/wrap.ts";
import { parseArguments } from "../args.ts";

const options = {
  "dry-run": { description: "say what would change, without changing it" },
} as const;

/** Takes a new release, and merges its stubs with the learner's work. */
export async function command(args: string[]): Promise<number> {
  // The instructions of release 1.2 pass this flag to whichever release is the latest. In PowerShell, npm consumes it.
  if (process.env.npm_config_into || args.some((arg) => arg.split("=")[0] === "--into"))
    throw new UsageError(
      "Nothing was changed, because --into is gone. A workbook from 1.1 or earlier must go through release 1.2: " +
        'see "Updating from 1.1 or earlier" in docs/guide.md.',
    );
  const { positionals, values } = parseArguments("update", args, options, 1);
  const [source] = positionals;
  if (source !== undefined && resolve(source) === resolve(projectRoot))
    throw new UsageError(
      "A workbook can't be updated from itself. One folder must have your work, and the other the new release.",
    );
  const lines = await updateWorkbook(projectRoot, { source, isDryRun: values["dry-run"], now: new Date() });
  for (const line of wrapOutput(lines)) console.log(line);
  return 0;
}
