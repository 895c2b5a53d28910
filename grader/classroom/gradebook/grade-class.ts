import { type BatchOptions, gradeClass } from "../grading/batch.ts";
import { markClass } from "../marking/mark-class.ts";
import { getVersionKey } from "../store/store.ts";
import type { ClassFolder } from "../work/class-folder.ts";
import { collectClassWork } from "../work/class-work.ts";

/** Grades the work that counts, and then the work in each doubt that would hold a mark if it earned full marks. */
export async function gradeWithDoubts(folder: ClassFolder, options: BatchOptions): Promise<void> {
  await gradeClass(folder, options);
  const hasDoubts = collectClassWork(folder)
    .values()
    .some((all) => all.values().some(({ doubts }) => doubts.length > 0));
  const tried = new Set<string>();
  // A doubt that turns out to be harmless alone may still hold a mark together with an ungraded one.
  while (hasDoubts) {
    const { marks } = await markClass(folder, new Date());
    const versions = marks.flatMap(({ ungraded }) => ungraded.map(getVersionKey));
    const doubted = new Set(versions).difference(tried);
    if (doubted.size === 0) return;
    for (const key of doubted) tried.add(key);
    await gradeClass(folder, { ...options, doubted });
  }
}
