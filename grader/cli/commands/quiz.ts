import { createInterface } from "node:readline";
import { pluralize } from "#lib/trace";
import { findTarget, listChapters, UsageError } from "../../course/chapters.ts";
import { chaptersRoot } from "../../course/paths.ts";
import type { QuizQuestion } from "../../course/question.ts";
import { onOwnCode, passedParts } from "../../practice/quiz/on-submission.ts";
import { QuizProgress } from "../../practice/quiz/progress-store.ts";
import { openQuestionSource } from "../../practice/quiz/question-source.ts";
import { chooseQuestions, countAnswers, formatDay } from "../../practice/quiz/spaced-repetition.ts";
import { formatAnswer, formatQuestion } from "../../practice/quiz/terminal.ts";
import { parseArguments, parseInteger } from "../args.ts";

const kinds = {
  count: { placeholder: "N", description: "asks so many questions (5 if you don't say)" },
  answers: {
    description: "prints questions with their answers, and waits for none",
  },
  seed: {
    placeholder: "S",
    description: "with --answers: which questions (0 if you don't say)",
  },
} as const;

/** Asks what a cluster will do. Without a chapter, it asks about those in which the reader has answered something. */
export async function command(args: string[]): Promise<number> {
  const { positionals, values } = parseArguments("quiz", args, kinds, 1);
  const count = parseInteger("count", values.count, 1, 5);
  const seed = parseInteger("seed", values.seed, 0, 0);
  const [asked] = positionals;
  const slugs = asked === undefined ? listChapters(chaptersRoot) : [findTarget(chaptersRoot, asked).slug];
  if (values.answers) return await print(slugs[0] as string, count, seed);
  if (values.seed !== undefined)
    throw new UsageError("--seed chooses what --answers prints: write both, or neither.");
  return await new Sitting(slugs, count).run();
}

/** Questions with answers, for a teacher or a test: each seed has others. */
async function print(slug: string, count: number, seed: number): Promise<number> {
  const { all, load: make } = openQuestionSource(chaptersRoot, slug);
  if (all.length === 0) throw new UsageError(noQuestions([slug]));
  for (let i = 0; i < Math.min(count, all.length); i++) {
    // Steps of a prime number lead through easy and hard questions of all kinds.
    const question = await make(all[((seed * count + i) * 37) % all.length]?.id ?? "");
    if (!question) continue;
    const right = `  Answer: ${question.answer + 1})  ${question.choices[question.answer]}`;
    const lines = [
      question.id,
      "",
      ...formatQuestion(question),
      "",
      right,
      "",
      ...formatAnswer(slug, question),
    ];
    console.log(`${lines.join("\n")}\n`);
  }
  return 0;
}

function noQuestions(slugs: readonly string[]): string {
  return `There are no questions about ${slugs.join(", ")} today. Choose another chapter, or come back tomorrow.`;
}

interface Open {
  readonly slug: string;
  readonly question: QuizQuestion;
  /** Whether the run is one of the reader's own code. */
  readonly isOwn: boolean;
  /** Whether it was asked a few minutes ago, and the answer was wrong. */
  readonly isAgain?: boolean;
}

/** One sitting: what comes back today, then what is new, and at the end once more what was wrong. */
class Sitting {
  readonly #slugs: readonly string[];
  readonly #count: number;
  readonly #memory = new QuizProgress(chaptersRoot);
  readonly #today = formatDay(new Date());

  constructor(slugs: readonly string[], count: number) {
    this.#slugs = slugs;
    this.#count = count;
  }

  async run(): Promise<number> {
    if (this.#memory.warning) console.log(`${this.#memory.warning}\n`);
    const open = await this.#choose();
    if (open.length === 0) throw new UsageError(noQuestions(this.#slugs));
    process.on("SIGINT", () => {
      leave();
      process.exit(130);
    });
    const input = createInterface({ input: process.stdin });
    const lines = input[Symbol.asyncIterator]();
    const count = open.length;
    let rightCount = 0;
    for (let number = 1, next = open.shift(); next; next = open.shift(), number++) {
      const { slug, question, isOwn, isAgain } = next;
      const heading = isAgain ? "once more" : `question ${number} of ${count}`;
      const whose = isOwn ? ", on your own code" : "";
      console.log(`${question.part}, ${heading}${whose}\n\n${formatQuestion(question).join("\n")}\n`);
      const choice = await choiceFrom(lines, question.choices.length);
      if (choice === undefined) {
        leave();
        return 0;
      }
      const isRight = choice === question.answer;
      if (!isAgain) this.#memory.recordAnswer(question.id, isRight, this.#today);
      if (isRight && !isAgain) rightCount++;
      if (!isRight && !isAgain) open.push({ ...next, isAgain: true });
      console.log(
        `\n  ${isRight ? "✓ That's right." : `✗ The answer is: ${question.choices[question.answer]}`}\n`,
      );
      console.log(`${formatAnswer(slug, question).join("\n")}\n`);
    }
    input.close();
    console.log(`You foresaw ${rightCount} of ${count}. ${this.#summary()}`);
    return 0;
  }

  async #choose(): Promise<Open[]> {
    const known = this.#memory.reviews;
    const begun = this.#slugs.filter((slug) => countAnswers(known, slug.slice(0, 2)).asked > 0);
    const slugs = begun.length > 0 ? begun : this.#slugs.slice(0, 1);
    const supplies = new Map(slugs.map((slug) => [slug, openQuestionSource(chaptersRoot, slug)]));
    const all = [...supplies].flatMap(([slug, supply]) =>
      supply.all.map(({ id, missed }) => ({ id, missed, slug })),
    );
    const open: Open[] = [];
    for (const { id, slug } of chooseQuestions(all, known, this.#today, this.#count)) {
      const question = await supplies.get(slug)?.load(id);
      if (question) open.push({ slug, question, isOwn: false });
    }
    return await withOwnCode(open);
  }

  #summary(): string {
    const lines = this.#slugs.flatMap((slug) => {
      const { asked, foreseen } = countAnswers(this.#memory.reviews, slug.slice(0, 2));
      return asked === 0 ? [] : [`${foreseen} of ${pluralize(asked, "question")} about ${slug}`];
    });
    return `So far that makes ${lines.join(", ")}.`;
  }
}

/** Where a part has full marks, the run that is asked about is one of the reader's own code. */
async function withOwnCode(open: readonly Open[]): Promise<Open[]> {
  const passed = passedParts(chaptersRoot);
  const own = new Map<string, QuizQuestion>();
  for (const slug of new Set(open.map((it) => it.slug))) {
    const some = open
      .filter((it) => it.slug === slug && passed.has(it.question.part))
      .map((it) => it.question);
    for (const question of await onOwnCode(chaptersRoot, slug, some)) own.set(question.id, question);
  }
  return open.map((it) => {
    const question = own.get(it.question.id);
    return question ? { ...it, question, isOwn: true } : it;
  });
}

/** The index of a choice; undefined when nothing more can be read. */
async function choiceFrom(lines: AsyncIterator<string>, count: number): Promise<number | undefined> {
  for (;;) {
    process.stdout.write(`Your answer, 1 to ${count}: `);
    const { value, done } = await lines.next();
    if (done) return undefined;
    const number = Number(value);
    if (Number.isInteger(number) && number >= 1 && number <= count) return number - 1;
  }
}

function leave(): void {
  console.log("\nWe stop here. What you have answered is kept.");
}
