import { expect, test } from "vitest";
import { explore } from "#lib/explore";
import { listChapters } from "../../course/chapters.ts";
import { projectRoot } from "../../course/paths.ts";
import { loadExplorations, loadInProcess, resolveWorkAttribute } from "../../runner/load-in-process.ts";
import { listVariants } from "../../variants/variants.ts";

/** A chapter's explorations on every right answer. A quick run has those of the solution too, because the chapter's suites run them. */
async function cases(): Promise<[name: string, slug: string, work: string][]> {
  const found: [string, string, string][] = [];
  for (const slug of listChapters(projectRoot)) {
    const others = listVariants(projectRoot, slug).filter(({ kind }) => kind === "right");
    for (const name of Object.keys(await loadExplorations(slug))) {
      for (const work of [
        "solutions",
        ...others.map((other) => `grader/suites/${slug}/right/${other.name}`),
      ]) {
        found.push([name, slug, work]);
      }
    }
  }
  return found;
}

test.each(await cases())("%s of %s finds nothing wrong with %s", async (name, slug, work) => {
  const exploration = (await loadExplorations(slug))[name];
  const found = explore(
    exploration?.options((await loadInProcess(resolveWorkAttribute(slug, work))) as never) ?? { nodes: {} },
  );
  expect(found.violation?.message).toBeUndefined();
  expect(found.states).toBeGreaterThan(10);
});
