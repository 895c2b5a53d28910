import { accessSync, constants } from "node:fs";
import { dirname, resolve } from "node:path";
import { resolveOverlay } from "../../compiler/resolve-target.ts";
import {
  type ChapterTarget,
  findPart,
  findTarget,
  getSuiteMode,
  listChapters,
  loadRubric,
  UsageError,
} from "../../course/chapters.ts";
import { chaptersRoot } from "../../course/paths.ts";
import { Grader } from "../../runner/grader.ts";
import { defaultRuns, defaultSeed } from "../../runner/worker/settings.ts";
import { parseArguments, parseInteger } from "../args.ts";
import { runExamplesOnly } from "../grade/examples-only.ts";
import { type GradeRequest, gradeAll } from "../grade/run.ts";
import { onTerminationSignal } from "../on-signal.ts";

export async function command(args: string[]): Promise<number> {
  const { positionals, values } = parseArguments("grade", args, kinds, 1);
  const request = await readRequest(
    chaptersRoot,
    positionals[0],
    values as unknown as { [name: string]: string | undefined },
  );
  if (request.targets.every(({ slug }) => getSuiteMode(request.root, slug) === "none")) {
    const [extra] = (["watch", "ui", "json", "seed", "runs"] as const).filter(
      (name) => values[name] !== undefined,
    );
    if (extra)
      throw new UsageError(`--${extra} needs suites, and there are none in this handout: leave it out.`);
    return await runExamplesOnly(request.root, request.targets, request.against);
  }
  if (values.watch || values.ui) {
    if (values.watch && values.ui) throw new UsageError("Use --watch or --ui, not both.");
    const [target] = request.targets;
    if (!target || request.targets.length > 1)
      throw new UsageError("Say which chapter: npm run grade 01 -- --watch.");
    if (values.ui) return await (await import("../grade/ui.ts")).serveUi(request, target);
    return await (await import("../grade/watch.ts")).watchChapter(request, target);
  }
  const grader = await Grader.open({ root: request.root });
  const release = onTerminationSignal(() => grader.killWorkers());
  try {
    return await gradeAll(grader, request);
  } finally {
    release();
    await grader.close();
  }
}

const kinds = {
  watch: {
    description: "grades again whenever you save, and first the part that you changed",
  },
  ui: { description: "opens vitest's page, until you press Ctrl-C" },
  against: {
    placeholder: "solutions | DIR",
    description: "grades these files instead of yours",
  },
  seed: {
    placeholder: "S",
    description: "the base seed, for other runs (0 if you don't say)",
  },
  runs: {
    placeholder: "N",
    description: "the number of runs in a campaign (200 if you don't say)",
  },
  json: { placeholder: "FILE", description: "also writes the report to this file" },
} as const;

/** Everything that can be wrong with a request is found here, before anything starts. */
async function readRequest(
  root: string,
  asked: string | undefined,
  values: { readonly [name: string]: string | undefined },
): Promise<GradeRequest> {
  const targets =
    asked === undefined
      ? listChapters(root).map((slug): ChapterTarget => ({ slug }))
      : [findTarget(root, asked)];
  if (targets.length === 0) throw new UsageError("There are no chapters yet.");
  for (const { slug, part } of targets) {
    if (part !== undefined && getSuiteMode(root, slug) !== "none")
      findPart(await loadRubric(root, slug), part);
    if (asked !== undefined) resolveOverlay(root, slug, values.against);
  }
  const request = {
    root,
    targets: targets.filter(({ slug }) => asked !== undefined || hasWork(root, slug, values.against)),
    against: values.against,
    seed: parseInteger("seed", values.seed, 0, defaultSeed),
    seeds: parseInteger("runs", values.runs, 1, defaultRuns),
    json: values.json,
  };
  if (request.targets.length === 0)
    throw new UsageError(`--against ${values.against}: no chapter's work is there.`);
  if (values.json !== undefined) checkWritable(values.json);
  return request;
}

/** Without a chapter on the command line, the chapters that a submission has no file of are left out. */
function hasWork(root: string, slug: string, against: string | undefined): boolean {
  try {
    resolveOverlay(root, slug, against);
    return true;
  } catch {
    return false;
  }
}

function checkWritable(path: string): void {
  try {
    accessSync(dirname(resolve(path)), constants.W_OK);
  } catch (error) {
    throw new UsageError(`--json ${path} cannot be written: ${(error as NodeJS.ErrnoException).code}.`);
  }
}
