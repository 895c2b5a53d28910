import { resolve } from "node:path";
import { writeHandout } from "#classroom/handout/build.ts";
import { buildOrReuseHandout } from "#classroom/handout/cached-build.ts";
import { checkGeneratedFiles } from "#classroom/handout/check-generated.ts";
import { listPublishedStubs } from "#classroom/handout/published-stubs.ts";
import { selectWork } from "#classroom/handout/select-work.ts";
import type { SuiteMode } from "#engine/course/chapters.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { readManifest } from "#engine/course/releases/handout-manifest.ts";
import { pluralize } from "#lib/text";
import { displayPath } from "#support/files.ts";
import { UsageError } from "#support/usage-error.ts";
import { updateWorkbook } from "#update/update.ts";
import { parseArguments } from "../args.ts";
import type { OptionSpecs } from "../help.ts";

/** The flags that select the work, which `class branches` shares. */
export const selectionFlags = {
  chapters: {
    placeholder: "01,08.2",
    description: "include only these chapters; if parts are named, only they count",
  },
  class: {
    placeholder: "DIR",
    description: "take the chapters and the assigned parts from this class folder",
  },
} satisfies OptionSpecs;

/** Writes a handout to a folder, or updates the handout that is already there. */
export async function command(args: string[]): Promise<number> {
  const flags = {
    out: {
      placeholder: "DIR",
      description: "a new or empty folder, or an existing handout to update",
    },
    ...selectionFlags,
    suites: {
      placeholder: "open|sealed|none",
      description: "include the suites as source code, obfuscated, or not at all (default: sealed)",
    },
  } as const;
  const { values } = parseArguments("class handout", args, flags, 0);
  const { out, suites = "sealed" } = values;
  if (out === undefined)
    throw new UsageError("Specify an output folder: npm run class handout -- --out=DIR.");
  if (!isSuiteMode(suites)) throw new UsageError(`--suites must be open, sealed or none, got "${suites}".`);
  const folder = resolve(out);
  if (folder === projectRoot)
    throw new UsageError("--out points to the workbook itself. Choose another folder.");
  const options = { ...(await selectWork(projectRoot, values)), suites };
  const notes = await checkGeneratedFiles(projectRoot, options.chapters, "Then build again.");
  const tree = await buildOrReuseHandout(projectRoot, options, listPublishedStubs(projectRoot));
  if (readManifest(folder)) {
    const source = { origin: "this build", files: tree, executables: new Set<string>() };
    for (const line of await updateWorkbook(folder, { source, now: new Date() })) console.log(line);
  } else writeHandout(folder, tree);
  const bytes = [...tree.values()].reduce((sum, content) => sum + content.length, 0);
  const contents = `${pluralize(options.chapters.length, "chapter")}, suites ${suites}`;
  console.log(
    `${displayPath(folder)}: ${contents}; ${pluralize(tree.size, "file")}, ${Math.round(bytes / 1000)} kB.`,
  );
  for (const line of notes) console.log(line);
  return 0;
}

function isSuiteMode(text: string): text is SuiteMode {
  return text === "open" || text === "sealed" || text === "none";
}
