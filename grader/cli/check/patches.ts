import { carryEdits } from "#authoring/carry/carry-edits.ts";
import { folders, projectRoot } from "#engine/course/paths.ts";
import { checkPatches } from "#engine/variants/variants.ts";
import { pluralize } from "#lib/text";
import type { ChapterCheck } from "./chapter-check.ts";

/** Checks that the patches fit the code, or makes them fit. It covers the whole chapter, since its parts share files. */
export function checkPatchesFit(check: ChapterCheck): void {
  const { slug, update } = check.request;
  const { carried, paths, problems, staleQuotes } = carryEdits(projectRoot, slug, update);
  if (update) {
    if (carried.length > 0)
      check.print(
        [`Carried the edit into ${pluralize(carried.length, "patch", "patches")}:`, ...carried].join("\n"),
      );
    for (const path of paths) check.print(`${path} was updated.`);
    if (paths.some((path) => path.startsWith(folders.exploits)))
      check.print(
        "No stage grades the exploits, since they need the sandbox. To do that:\n" +
          "npx vitest run --config grader/vitest.config.ts --mode ci sandbox/exploits",
      );
  } else if (paths.length > 0)
    check.fail(["These files quote code that has been edited:", ...paths, check.updateAdvice].join("\n"));
  if (staleQuotes.length > 0)
    check.print(
      [
        "The solution no longer has this code. Correct the places that mean to quote it:",
        ...staleQuotes,
      ].join("\n"),
    );
  check.fail(...problems);
  if (problems.length > 0)
    check.print(
      "Correct those by hand, and run this again. The patches that build on them will be carried then.",
    );
  if (check.problemCount === 0) checkPatches(projectRoot, slug);
}
