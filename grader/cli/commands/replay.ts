import { parseExplorationReplay } from "#lib/explore";
import { parseReplay } from "#lib/nemesis";
import { displayPath } from "../../compiler/overlay.ts";
import { resolveOverlay } from "../../compiler/resolve-target.ts";
import { findPart, loadRubric, UsageError } from "../../course/chapters.ts";
import { chaptersRoot } from "../../course/paths.ts";
import { findTarget } from "../../course/targets.ts";
import { findFirstFailure, readFailures, type SavedFailures } from "../../replay/failure-store.ts";
import { replay } from "../../replay/replay.ts";
import { parseExampleName } from "../../replay/replay-example.ts";
import { wrap, wrapOutput } from "../../report/wrap.ts";
import { parseTestName, parseTestReplay } from "../../runner/test-replay.ts";
import { defaultRuns, defaultSeed } from "../../runner/worker/settings.ts";
import { parseArguments } from "../args.ts";

const options = {
  against: {
    placeholder: "solutions | DIR",
    description: "run these files instead of the ones that were graded",
  },
} as const;

/** Reproduces a failure, given its short name or its replay string, and prints the trace. */
export async function command(args: string[]): Promise<number> {
  const { positionals, values } = parseArguments("replay", args, options, 1);
  const failures = readFailures(chaptersRoot);
  const name = resolveName(positionals[0], failures);
  const saved = failures && Object.hasOwn(failures.byName, name) ? failures.byName[name] : undefined;
  const test = parseTestName(name) ?? parseTestReplay(name);
  const isExample = parseExampleName(name) !== undefined;
  // Reject a malformed replay string before doing anything else.
  if (!test && !isExample && parseExplorationReplay(name) === undefined) parseReplay(name);
  const chapter = name.slice(0, 2);
  const { slug } = findTarget(chaptersRoot, chapter);
  // Loading the rubric also explains that a handout without suites has no tests to replay.
  const rubric = isExample ? undefined : await loadRubric(chaptersRoot, slug);
  const title = test && rubric && findPart(rubric, test.part).tests[test.index];
  const against = values.against ?? saved?.against;
  const overlay = resolveOverlay(chaptersRoot, slug, against);
  if (title) console.log(`${wrap(`${name}: ${title}`, 0).join("\n")}\n`);
  if (against !== undefined) console.log(`Running the files in ${displayPath(overlay[0] as string)}\n`);
  const output = await replay({
    root: chaptersRoot,
    slug,
    overlay,
    target: saved?.replay ?? parseTestName(name) ?? name,
    recording: saved?.recording,
    seed: saved?.seed ?? defaultSeed,
    runs: saved?.runs ?? defaultRuns,
  });
  const passes = `✓ This run ${saved ? "now passes" : "passes"}. To try the others: npm run grade ${test?.part ?? chapter}`;
  const sharing = output.replay === name ? [] : ["", `On another machine: npm run replay ${output.replay}`];
  // A command must stay on one line to be pasted, however long it is.
  console.log([...wrapOutput(output.lines), ...(output.hasFailed ? sharing : ["", passes])].join("\n"));
  return output.hasFailed ? 1 : 0;
}

/** Returns the name of the run to replay. A chapter, part or file stands for its first failure. */
function resolveName(argument: string | undefined, failures: SavedFailures | undefined): string {
  if (argument !== undefined) {
    if (/^\s*[\d.]*\d\//.test(argument)) return argument.trim();
    if (/^test\d+$/.test(argument)) {
      const part = parseTestName(failures?.first ?? "")?.part ?? "01.1";
      throw new UsageError(`A test's name includes its part: npm run replay ${part}/${argument}`);
    }
    const target = findTarget(chaptersRoot, argument);
    const first = findFirstFailure(failures, target);
    if (first !== undefined) return first;
    const name = target.parts?.[0] ?? target.slug.slice(0, 2);
    throw new UsageError(`${name} has no failure to replay. To look for one: npm run grade ${name}`);
  }
  if (failures?.first !== undefined) return failures.first;
  throw new UsageError(
    failures
      ? "The last verdict had no failures. To replay a test anyway, name it: npm run replay 01.1/test2"
      : "There is no failure to replay yet. Grade your code first, for example: npm run grade 01",
  );
}
