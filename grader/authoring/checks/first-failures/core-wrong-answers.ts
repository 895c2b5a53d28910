import { readFileSync } from "node:fs";
import { join } from "node:path";
import { loadRubric } from "#engine/course/chapters.ts";
import { listCoreSections } from "#engine/course/core.ts";
import { listVariants, type Variant } from "#engine/variants/variants.ts";

/** Lists the wrong answers to the parts in a chapter's core. */
export async function listCoreWrongAnswers(root: string, slug: string): Promise<Variant[]> {
  const text = readFileSync(join(root, "chapters", `${slug}.md`), "utf8");
  const parts = listCoreSections(text, await loadRubric(root, slug)).map(({ part }) => part);
  return listVariants(root, slug).filter(({ expect }) => expect && parts.includes(expect.part));
}
