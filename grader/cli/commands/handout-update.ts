import { resolve } from "node:path";
import { readManifest } from "../../classroom/handout/manifest.ts";
import { formatUpdateSummary, readHandout, updateHandout } from "../../classroom/handout/update.ts";
import { displayPath, isFolder } from "../../compiler/overlay.ts";
import { handoutManifestFile, UsageError } from "../../course/chapters.ts";
import { projectRoot } from "../../course/paths.ts";
import { parseArguments } from "../args.ts";

/** Takes over what is new in a newer handout, for learners who have theirs as a folder. */
export async function command(args: string[]): Promise<number> {
  const { positionals } = parseArguments("handout:update", args, {}, 1);
  const [from] = positionals;
  const old = readManifest(projectRoot);
  if (!old)
    throw new UsageError(
      `This isn't a handout (it has no ${handoutManifestFile}): update a clone with \`git pull\`.`,
    );
  if (from === undefined)
    throw new UsageError("Say where the newer handout is: npm run handout:update -- ../the-new-one.");
  const folder = resolve(from);
  if (!isFolder(folder))
    throw new UsageError(`There is no folder ${displayPath(folder)}: unpack the newer handout first.`);
  if (folder === projectRoot)
    throw new UsageError("This is the handout itself: name the folder of the newer one.");
  for (const line of formatUpdateSummary(updateHandout(projectRoot, old, readHandout(folder), new Date())))
    console.log(line);
  return 0;
}
