import { readFileSync } from "node:fs";
import { join } from "node:path";
import colors from "picocolors";
import { bundleText } from "../../build/bundle-cache.mjs";
import type { Overlay } from "../../compiler/overlay.ts";
import { resolveOverlay } from "../../compiler/resolve-target.ts";
import { type ChapterTarget, UsageError } from "../../course/chapters.ts";
import { type DocExample, findDocExamples } from "../../course/doc-example.ts";
import { wrap } from "../../report/wrap.ts";
import { Grader } from "../../runner/grader.ts";
import type { TestOutcome } from "../../runner/worker/journal.ts";
import { exampleTask } from "../../testkit/example-task.ts";
import { onTerminationSignal } from "../on-signal.ts";

/** What `grade` does where the suites are with an instructor: everything that can be said about work without them. */
export async function runExamplesOnly(
  root: string,
  targets: readonly ChapterTarget[],
  against: string | undefined,
): Promise<number> {
  const grader = await Grader.open({ root });
  const release = onTerminationSignal(() => grader.killWorkers());
  try {
    for (const { slug, part } of targets) {
      if (part !== undefined)
        throw new UsageError(
          `Without suites a chapter is tried as a whole: npm run grade ${slug.slice(0, 2)}.`,
        );
      const path = `chapters/${slug}.md`;
      const text = readFileSync(join(root, path), "utf8");
      const tryout = await tryChapter(
        grader,
        slug,
        resolveOverlay(root, slug, against),
        findDocExamples(path, text),
      );
      console.log(`\n${/^# (.*)$/m.exec(text)?.[1] ?? slug}\n`);
      for (const line of tryoutLines(tryout)) console.log(line);
    }
  } finally {
    release();
    await grader.close();
  }
  console.log("\nNo points: this handout has no suites, because your instructor grades.");
  return 2;
}

/** What can be said about work without suites. */
interface Tryout {
  /** Of loading the work, under "load", and of each example, under its place. */
  readonly outcomes: ReadonlyMap<string, Pick<TestOutcome, "status" | "message" | "where">>;
  readonly types: readonly string[];
}

/** Whether your files load, and what the chapter's examples print. */
async function tryChapter(
  grader: Grader,
  slug: string,
  layers: Overlay,
  examples: readonly DocExample[],
): Promise<Tryout> {
  const bundled = await Promise.all(
    examples.map(async ({ code, expectedOutput }) => ({ script: await bundleText(code), expectedOutput })),
  );
  const inputs = ["load" as const, ...bundled];
  const results = await grader.runTask(exampleTask, { chapter: slug, overlay: layers, inputs });
  const names = ["load", ...examples.map(({ location }) => location)];
  const passed = { status: "passed", message: "" } as const;
  return {
    outcomes: new Map(names.map((name, i) => [name, results[i]?.failure ?? passed])),
    types: (await grader.typeCheck(layers)).map(({ message }) => message),
  };
}

function tryoutLines({ outcomes, types }: Tryout): string[] {
  const lines = [...outcomes].flatMap(([name, { status, message: sentence, where }]) => {
    const what = name === "load" ? "your files load" : `the example in ${name}`;
    if (status === "passed") return [`  ${colors.green("✓")} ${what}`];
    const sign = status === "not-started" ? colors.dim("·") : colors.red("✗");
    const at = where === undefined ? [] : [`      where    ${where}`];
    return [`  ${sign} ${what}`, ...wrap(sentence, 6), ...at];
  });
  if (types.length === 0) return [...lines, `  ${colors.green("✓")} the types fit`];
  return [...lines, `  ${colors.red("✗")} the types fit`, ...types.flatMap((fault) => wrap(fault, 6))];
}
