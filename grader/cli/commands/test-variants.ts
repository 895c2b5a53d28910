import colors from "picocolors";
import { pluralize } from "#lib/trace";
import { suggestNames } from "../../compiler/did-you-mean.ts";
import {
  type ChapterTarget,
  findPart,
  findTarget,
  listChapters,
  loadRubric,
  UsageError,
} from "../../course/chapters.ts";
import { chaptersRoot } from "../../course/paths.ts";
import { type AnswerResult, checkVariant } from "../../dev/check-variant.ts";
import { Grader } from "../../runner/grader.ts";
import { defaultRuns, defaultSeed } from "../../runner/worker/settings.ts";
import { WorkerPool } from "../../runner/worker-pool.ts";
import { mapCollectingErrors } from "../../variants/authoring-error.ts";
import { buildVariantOverlay, listVariants, type Variant } from "../../variants/variants.ts";
import { parseArguments, parseInteger } from "../args.ts";
import { onTerminationSignal } from "../on-signal.ts";
import { saveWrongAnswer } from "../save-wrong-answer.ts";

const kinds = {
  save: {
    placeholder: "NAME",
    description: "makes a wrong answer of the mistake that is now in solutions/",
  },
  expect: {
    placeholder: "TEXT",
    description: "with --save: the message that it must get, also if no test says it yet",
  },
  isolate: {
    description: "a new fork for each, so that none begins where another has ended",
  },
  seed: { placeholder: "S", description: "the base seed (0 if you don't say)" },
  runs: {
    placeholder: "N",
    description: "the number of runs in a campaign (200 if you don't say)",
  },
} as const;

/** Shows for each wrong answer which part it loses, and with what message; and that right answers lose none. */
export async function command(args: string[]): Promise<number> {
  const { positionals, values } = parseArguments("test:variants", args, kinds, Number.POSITIVE_INFINITY);
  const [asked, ...names] = positionals;
  const target = asked === undefined ? undefined : findTarget(chaptersRoot, asked);
  if (target?.part !== undefined) findPart(await loadRubric(chaptersRoot, target.slug), target.part);
  const seed = parseInteger("seed", values.seed, 0, defaultSeed);
  const seeds = parseInteger("runs", values.runs, 1, defaultRuns);
  const { save: keep, expect: says } = values;
  if (typeof keep === "string") {
    if (target === undefined || names.length > 0)
      throw new UsageError(
        "--save needs one chapter or part, and one name: npm run test:variants 12.1 -- --save NAME",
      );
    const options = {
      name: keep,
      says: says === undefined ? undefined : String(says).replace(/\s+/g, " "),
      seed,
      seeds,
    };
    return await withGrader(async (grader) => {
      for (const line of await saveWrongAnswer(grader, target, options)) console.log(line);
      return 0;
    });
  }
  const answers = chosen(target, names);
  // Before any is graded: a changed line of a solution may spoil many, and their author mends them in one go.
  mapCollectingErrors(answers, ({ slug, name }) => buildVariantOverlay(chaptersRoot, slug, name));
  return await withGrader((grader) => tryAll(grader, answers, seed, seeds), values.isolate === true);
}

async function withGrader(use: (grader: Grader) => Promise<number>, isFresh = false): Promise<number> {
  const host = await WorkerPool.open(chaptersRoot, { isolate: isFresh });
  const grader = await Grader.open({ root: chaptersRoot, pool: host });
  const release = onTerminationSignal(() => grader.killWorkers());
  try {
    return await use(grader);
  } finally {
    release();
    await grader.close();
  }
}

async function tryAll(
  grader: Grader,
  answers: readonly Variant[],
  seed: number,
  seeds: number,
): Promise<number> {
  let unexpected = 0;
  for (const answer of answers) {
    const result = await checkVariant(grader, answer, seed, seeds);
    if (!result.isAsExpected) unexpected++;
    for (const line of resultLines(result)) console.log(line);
  }
  console.log(
    `\n${answers.length - unexpected} of ${pluralize(answers.length, "answer")} treated as they should be (base seed ${seed}).`,
  );
  return unexpected === 0 ? 0 : 1;
}

/** The answers with these names, wherever in the chapter they are; all of the chapter or part if none is named. */
function chosen(target: ChapterTarget | undefined, names: readonly string[]): Variant[] {
  const slugs = target ? [target.slug] : listChapters(chaptersRoot);
  const answers = mapCollectingErrors(slugs, (slug) => listVariants(chaptersRoot, slug)).flat();
  if (names.length === 0)
    return answers.filter(({ expect }) => target?.part === undefined || expect?.part === target.part);
  return names.flatMap((name) => {
    const found = answers.filter((answer) => [answer.name, `${answer.kind}/${answer.name}`].includes(name));
    if (found.length > 0) return found;
    const close = suggestNames(
      name,
      answers.map((answer) => answer.name),
    ).join(" or ");
    const hint =
      close === "" ? `grader/${target?.slug}/wrong and right/ have them all.` : `did you mean ${close}?`;
    throw new UsageError(`${target?.slug} has no answer ${name}: ${hint}`);
  });
}

function resultLines({ answer, isAsExpected, complaint, message, lostTest }: AnswerResult): string[] {
  const { kind, slug, name, expect } = answer;
  const sign = isAsExpected ? colors.green("✓") : colors.red("✗");
  const fate =
    kind === "right" ? (lostTest ? "" : "keeps every part") : lostTest ? `loses ${expect?.part}` : "";
  const lines = [
    `${sign} ${slug.slice(0, 2)} ${kind}/${name} ${[fate, complaint].filter(Boolean).join("; ")}`,
  ];
  if (lostTest)
    lines.push(
      `    ${lostTest}`,
      ...message
        .split("\n")
        .slice(0, 3)
        .map((line) => `      ${line}`),
    );
  return lines;
}
