import type { ListedRule } from "./rules.ts";

/**
 * The grading rules for one part of a chapter. A part has one suite, one section in the text and one `todo` label.
 */
export interface PartRubric {
  /** The part's ID, such as "05.2", as it appears in `todo`, in the chapter's headings and on the command line. */
  readonly part: string;
  readonly title: string;
  /** The points for the whole part, of which `computePoints` awards a share. */
  readonly points: number;
  /** How long the part takes a typical learner, including its text, and how hard it is. */
  readonly effort?: PartEffort;
  /** Marks an optional part, whose points are reported separately from the chapter's total. */
  readonly stretch?: true;
  /** Marks a challenge that starts from working code, so that its guarantees earn nothing without a lower cost. */
  readonly inheritsGuarantees?: true;
  /** The main file that a learner edits for this part, such as "hash.ts". */
  readonly file: string;
  /** Any other files that a learner edits for this part. */
  readonly also?: readonly string[];
  /**
   * The functions to write, in the order in which the chapter teaches them, such as "isQuorum" or "Router.onTimer". By
   * default, that is their order in `file` and then in `also`.
   */
  readonly order?: readonly string[];
  /** The files that a step changes, by its number, unless that is just `file`. `npm run check` derives them from the steps. */
  readonly stepFiles?: { readonly [step: number]: readonly string[] };
  /** The part's functions, such as "Router.onTimer", in which the solution also does a later part's work. `compare` withholds them. */
  readonly spoilers?: readonly string[];
  /** The part's calls of `todo` in the original stubs, in teaching order. `loadRubricWithTodos` adds them. */
  readonly todos?: readonly TodoCall[];
  /** Marks a part whose failures can be caused by the earlier parts' files, so that its verdict includes their warnings. */
  readonly spreads?: true;
  /** The fields of the nodes' configuration that only other parts use, which a failure's "Setup" line leaves out. */
  readonly ignoredSettings?: readonly string[];
  /** The types of the messages that the protocol lets a node send before it syncs. The diagnosis never blames them for that. */
  readonly sentBeforeSync?: readonly string[];
  /** The workload in the chapter's `scenarios/workloads.ts` whose costs a pass shows. They never affect its points. */
  readonly workload?: string;
  /** The files to suggest when a rule is violated, by the rule's ID, where they differ from the part's own. */
  readonly filesByRule?: { readonly [rule: string]: readonly string[] };
  /** The titles that the part's test file declares, in order. A test that is missing from a run counts as failed. */
  readonly tests: readonly string[];
  /** The heading of each test in the part's checklist, which is the title of its `describe` block. */
  readonly headings?: readonly string[];
  /** The IDs of the costs and conventions that are the subject of this part, which its ordinary tests may check. */
  readonly teaches?: readonly string[];
  /** The hints of each step, by its number, from the chapter's `hints.md`. */
  readonly stepHints?: { readonly [step: number]: StepHints };
  /** The hints of each target of its workload, by its number, from the same file. */
  readonly targetHints?: { readonly [target: number]: TargetHints };
  /** Hints about particular failures, from the chapter's `hints.md`. The first one that matches is offered. */
  readonly failureHints?: readonly FailureHint[];
}

/** A call of `todo` that the compiler has found. */
export interface TodoCall {
  readonly part: string;
  /** The file's name, such as "hash.ts", and its path for messages. */
  readonly file: string;
  readonly path: string;
  readonly line: number;
  /** The innermost named function that contains the call, with its class if it has one, as in "Participant.#commit". */
  readonly function: string;
  /** A hash of that function's body. It ignores types, layout, comments, and code that can't run or has no effect. */
  readonly fingerprint: number;
  /** Whether that function also has a `todo` of another part. */
  readonly isShared: boolean;
  /** Whether the call is a statement of the function's body that follows others, and whether others follow it. */
  readonly hasCodeBefore: boolean;
  readonly hasCodeAfter: boolean;
  /** Whether a chain of references leads to it from an export of index.ts. */
  readonly isReachable: boolean;
}

/** An author's estimate of the work in a part. */
export interface PartEffort {
  readonly minutes: number;
  readonly difficulty: "easy" | "medium" | "hard";
}

/** Formats an estimate as the text and the book state it, such as "45 minutes, easy" or "2.5 hours, hard". */
export function formatEffort({ minutes, difficulty }: PartEffort): string {
  if (minutes === 60) return `1 hour, ${difficulty}`;
  return `${minutes < 120 ? `${minutes} minutes` : `${minutes / 60} hours`}, ${difficulty}`;
}

/** The written hints of one step, in Markdown. */
export interface StepHints {
  /** The anomalies that this step alone prevents. A test of the whole part that finds one links to this step. */
  readonly anomalies: readonly string[];
  readonly question: string;
  readonly recipe: string;
}

/** The hints of one target, in Markdown. */
export interface TargetHints {
  readonly idea: string;
  readonly trap: string;
  readonly recipe: string;
}

/** A hint for the failures that have one of the named anomalies. */
export interface FailureHint {
  readonly anomalies: readonly string[];
  /** What must occur in the failing run for the hint to make sense: types of messages, or "crash". */
  readonly needs?: readonly string[];
  /** The step whose failures it is about. Without one, it is for the tests that belong to no step. */
  readonly step?: number;
  /** The hint, as one paragraph of Markdown. */
  readonly text: string;
}

/** A chapter's manifest: its place in the course, and its parts. It is the only source of points. */
export interface Rubric {
  /** The chapter's slug, such as "05-partitioning", which is also the name of its folders. */
  readonly chapter: string;
  readonly title: string;
  /** Marks an instructor's own chapter, which the editorial checks, the syllabus and the bibliography leave out. */
  readonly isLocal?: true;
  /** What the reader builds in the core, as a phrase for the table of contents. */
  readonly summary?: string;
  /** The title of its section of the book, which is "More exercises" by default. */
  readonly section?: string;
  /** The label of the cover's button if this chapter comes first. The button then opens the editor. */
  readonly invitation?: string;
  /** The name of one of its puzzles, which the cover then shows instead of the first chapter's first figure. */
  readonly coverPuzzle?: string;
  /** The content of the chapter's reached-todos.json, if it has one. It is here so that handouts seal it with the tests' titles. */
  readonly reachedTodos?: ReachedTodos;
  /** Marks the chapter that builds the whole database, whose page has the SQL console. */
  readonly hasConsole?: true;
  /** The numbers of the chapters that a syllabus must put before it, such as "10". */
  readonly prerequisites?: readonly string[];
  /** The standard terms that its text must name, separated by commas. Case, punctuation and endings are ignored. */
  readonly requiredTerms?: string;
  /** The rules that the chapter's suite checks, from its `rules.ts`. */
  readonly rules: readonly ListedRule[];
  readonly parts: readonly PartRubric[];
}

/** A rubric as its author writes it in `rubric.ts`. `loadRubric` adds each part's test titles and failure hints. */
export interface RubricDefinition extends Omit<Rubric, "parts"> {
  readonly parts: readonly PartDefinition[];
}

type PartDefinition = Omit<
  PartRubric,
  "tests" | "headings" | "failureHints" | "stepHints" | "targetHints" | "todos"
>;

/** Validates a rubric when its module loads, so that the author sees any mistake before a learner can. */
export function rubric(definition: RubricDefinition): RubricDefinition {
  const number = definition.chapter.slice(0, 2);
  if (!/^\d\d-[a-z0-9-]+$/.test(definition.chapter))
    throw new Error(`Invalid chapter name: expected the form NN-slug, got "${definition.chapter}".`);
  const seen = new Set<string>();
  for (const { part, points, file, teaches = [] } of definition.parts) {
    const invalid = (problem: string) =>
      new Error(`Invalid rubric for ${definition.chapter}: part ${part} ${problem}.`);
    if (!/^\d\d\.\d+$/.test(part) || !part.startsWith(`${number}.`))
      throw invalid(`must have an ID of the form ${number}.N`);
    if (seen.has(part)) throw invalid("is listed twice");
    if (!(points > 0)) throw invalid("has no points");
    if (!file.endsWith(".ts")) throw invalid("must name a .ts file");
    const unknown = teaches.find((id) => !definition.rules.some((rule) => rule.id === id));
    if (unknown !== undefined) throw invalid(`teaches "${unknown}", which isn't in rules.ts`);
    seen.add(part);
  }
  return definition;
}

/** One heading of a part's contract, with the titles of the tests that check it. */
export interface ChecklistSection {
  readonly heading: string;
  readonly tests: readonly string[];
}

/** Groups a part's tests by heading, in the order of its test file. */
export function buildChecklist({ tests, headings = [] }: PartRubric): ChecklistSection[] {
  const getHeading = (index: number) => headings[index] ?? "";
  return [...new Set(tests.map((_, i) => getHeading(i)))].map((heading) => ({
    heading,
    tests: tests.filter((_, i) => getHeading(i) === heading),
  }));
}

/** Returns the number in a heading such as "Step 2: The source", or undefined for any other heading. */
export function getStepNumber(heading: string): number | undefined {
  const [, number] = /^Step (\d+): /.exec(heading) ?? [];
  return number === undefined ? undefined : Number(number);
}

/**
 * Returns a part's steps in order, or nothing if it has none. A step is a section of the checklist whose heading has
 * the form "Step 2: The source", and the text teaches it under the same heading.
 * The tests of the whole part, and then the costs and conventions, follow the last one.
 */
export function listSteps(part: PartRubric): ChecklistSection[] {
  const sections = buildChecklist(part);
  return sections.some(({ heading }) => getStepNumber(heading) !== undefined) ? sections : [];
}

/** Returns the headings of a part's numbered steps, which leaves out the whole part and its costs. */
export function listStepHeadings(part: PartRubric): string[] {
  return listSteps(part).flatMap(({ heading }) => (getStepNumber(heading) === undefined ? [] : heading));
}

/** Returns all files that a learner edits for a part. */
export function listPartFiles({ file, also = [] }: PartRubric): readonly string[] {
  return [file, ...also];
}

/** Sorts calls of `todo` into the order in which the chapter teaches their functions. */
export function sortTodos(part: PartRubric, todos: readonly TodoCall[]): TodoCall[] {
  const rank = (list: readonly string[], item: string) => [...list, item].indexOf(item);
  const order = part.order ?? [];
  const files = listPartFiles(part);
  return todos.toSorted(
    (a, b) => rank(order, a.function) - rank(order, b.function) || rank(files, a.file) - rank(files, b.file),
  );
}

/** The checklist heading of the tests that exercise all the steps together, so that a slip in any of them can fail one. */
export const wholePartHeading = "The whole part";

/** The checklist heading of the tests that check a cost or a convention. Together, they have at most a tenth of the weight. */
export const minorTestsHeading = "Costs and conventions";

/** Returns whether a test is under the heading "Budgets". Such a test earns credit for coming close: see `computePoints`. */
export function isBudgetTest({ headings = [] }: Pick<PartRubric, "headings">, index: number): boolean {
  return headings[index] === "Budgets";
}

/** Returns whether a part is a design challenge, which is so if it has budgets. */
export function isChallenge({ headings = [] }: Pick<PartRubric, "headings">): boolean {
  return headings.some((_, index) => isBudgetTest({ headings }, index));
}

/**
 * Returns the weight of each test. The weights add up to the part's points, in hundredths, and aren't rounded. For
 * example, 10 points over three tests, of which the last is under {@link minorTestsHeading}, gives 450, 450 and 100.
 */
export function splitPoints({
  points,
  tests,
  headings = [],
}: Pick<PartRubric, "points" | "tests" | "headings">): number[] {
  const isMinor = tests.map((_, i) => headings[i] === minorTestsHeading);
  const minorCount = isMinor.filter(Boolean).length;
  const total = Math.round(points * 100);
  const minorTotal = Math.min(total / 10, (total * minorCount) / tests.length);
  return isMinor.map((minor) =>
    minor ? minorTotal / minorCount : (total - minorTotal) / (tests.length - minorCount),
  );
}

/** The generated file in a chapter's suite folder that holds its {@link ReachedTodos}. */
export const reachedTodosFile = "reached-todos.json";

/** For each part, the `todo` at which most tests stop when they run on the stubs, and that of each other test by its title. */
export interface ReachedTodos {
  readonly [part: string]: {
    readonly usual: string;
    readonly exceptions?: { readonly [test: string]: string };
  };
}
