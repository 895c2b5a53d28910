/* The program that cli.mjs runs instead of any command while an update is unfinished. It runs from the journal's folder. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { changeWorkbook } from "#engine/course/backups/workbook-lock.ts";
import { finishUpdate, journalFile } from "./journal.ts";

/** Finishes the update, or says that it must be finished. If its journal turns out to be useless, this calls `launch`. */
export async function finish(launch: () => void): Promise<void> {
  const [, cliPath = "", command, ...args] = process.argv;
  const root = join(cliPath, "../..");
  const isDryRun = args.includes("--dry-run") || process.env.npm_config_dry_run === "true";
  try {
    const lines = await changeWorkbook(root, () => {
      // The update may have been running until a moment ago.
      if ((command === "update" && !isDryRun) || !existsSync(join(root, journalFile)))
        return finishUpdate(root);
      throw new Error("An update was interrupted. Run `npm run update` to finish it.");
    });
    if (!lines) return launch();
    console.log(["Finished the update that was interrupted.", ...lines].join("\n"));
    process.exitCode = 0;
  } catch (error) {
    console.error((error as Error).message);
  }
}
