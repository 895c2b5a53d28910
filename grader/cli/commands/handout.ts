import { resolve } from "node:path";
import { pluralize } from "#lib/trace";
import { buildBookArchive } from "../../classroom/handout/book.ts";
import { buildHandout, selectChapters } from "../../classroom/handout/build.ts";
import { readManifest } from "../../classroom/handout/manifest.ts";
import { formatUpdateSummary, updateHandout, writeHandout } from "../../classroom/handout/update.ts";
import { displayPath } from "../../compiler/overlay.ts";
import { type SuiteMode, UsageError } from "../../course/chapters.ts";
import { projectRoot } from "../../course/paths.ts";
import { parseArguments } from "../args.ts";
import type { OptionSpecs } from "../help.ts";

export const chaptersKind = {
  chapters: { placeholder: "01,05", description: "only these chapters" },
} satisfies OptionSpecs;

/** For instructors: writes what a learner gets into a folder. */
export async function command(args: string[]): Promise<number> {
  const kinds = {
    out: {
      placeholder: "DIR",
      description: "an empty folder, a new one, or a handout to be brought up to date",
    },
    ...chaptersKind,
    suites: {
      placeholder: "open|sealed|none",
      description: "as they are, in a form that you can't read by accident, or left out; sealed unless told",
    },
  } as const;
  const { values } = parseArguments("handout", args, kinds, 0);
  const { out, chapters, suites = "sealed" } = values;
  if (out === undefined) throw new UsageError("Say where to: npm run handout -- --out DIR.");
  if (!isKind(suites)) throw new UsageError(`--suites ${suites}: write open, sealed or none.`);
  const folder = resolve(out);
  if (folder === projectRoot) throw new UsageError("--out is the workbook itself: name another folder.");
  const options = { chapters: selectChapters(projectRoot, chapters), suites };
  const tree = await buildHandout(projectRoot, options, await buildBookArchive(projectRoot, options));
  const old = readManifest(folder);
  if (old)
    for (const line of formatUpdateSummary(updateHandout(folder, old, tree, new Date()))) console.log(line);
  else writeHandout(folder, tree);
  const bytes = [...tree.values()].reduce((sum, content) => sum + content.length, 0);
  const what = `${pluralize(options.chapters.length, "chapter")}, suites ${suites}`;
  console.log(
    `${displayPath(folder)}: ${what}; ${pluralize(tree.size, "file")}, ${Math.round(bytes / 1000)} kB.`,
  );
  return 0;
}

function isKind(text: string): text is SuiteMode {
  return text === "open" || text === "sealed" || text === "none";
}
