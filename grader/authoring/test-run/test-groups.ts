/* Which checks a change can affect. `.ci/run --since=COMMIT` runs only those. */

/** The groups of test files. A file belongs to the first that it matches. */
export const testGroups = {
  conventions: /\/checks\/conventions\/|\/test-run\//,
  text: new RegExp(
    "^grader/(book/(text|pages|syllabus|lectures|stills|diagrams)|quiz|engine/course|authoring/steps)/|" +
      "/(chapter-consistency|contracts|rubric|safety-labels|solution-notes|search-spoilers|experiments)\\.",
  ),
  book: /^grader\/(book|viewer|drawing|puzzles|suites\/[^/]+\/figures)\/|\/checks\/puzzle/,
  cluster: /^grader\/(cluster|labs|real-time|history|suites\/[^/]+\/(store|lab))\//,
  suites: /^grader\/suites\//,
  grading: /^grader\/authoring\//,
  leaks: /^grader\/classroom\/handout\/(build|leak-scan)\./,
  classroom: /^grader\/classroom\//,
  commands: /^grader\/(cli|update)\//,
  engine: /^grader\//,
  lib: /^lib\//,
};

/** The steps of `.ci/run` that are selected like groups of tests. */
export const selectableSteps = ["alternatives", "handouts", "windows", "learner", "node-versions"] as const;

export type CheckGroup = keyof typeof testGroups | (typeof selectableSteps)[number];

/** What a change to some paths selects, besides the group `conventions`. */
export interface SelectionRule {
  /** It captures what tests call the changed thing: a `chapter`'s number, a `package` of the grader, or a `file` name. */
  readonly paths: RegExp;
  /** The groups of which every file runs. After a change to a chapter, the tests that name only other chapters are skipped. */
  readonly groups: readonly CheckGroup[];
  /** The groups of which only the files that mention the changed thing run. */
  readonly searched: readonly CheckGroup[];
  /** The files of any group that contain this run too. */
  readonly readers?: RegExp;
}

const tests = Object.keys(testGroups) as CheckGroup[];
const chapterGroups = ["text", "grading", "leaks", "alternatives"] as const;

/** The first rule that matches a path applies. A path that has none selects everything. */
export const selectionRules: readonly SelectionRule[] = [
  {
    paths: /^chapters\/(further-|lectures\/|images\/(stills\/)?)?(?<chapter>\d\d)-/,
    groups: ["text", "leaks"],
    searched: ["book", "commands"],
    readers: /"chapters"[,\]]|chapterPath|readChapterText|"search\.json"/,
  },
  {
    paths: /^(exercises|solutions|grader\/suites(?=\/[^/]+\/(store|lab)\/))\/(?<chapter>\d\d)-/,
    groups: [...chapterGroups, "cluster"],
    searched: tests,
  },
  { paths: /^grader\/suites\/(?<chapter>\d\d)-/, groups: chapterGroups, searched: tests },
  {
    paths: /^(docs\/(.+\/)?|(grader|lib)\/(.+\/)?(?=README))?(?<file>[^/]+\.md)$/,
    groups: ["text", "leaks"],
    searched: tests,
  },
  {
    paths: /^grader\/(?<package>classroom)\/handout\//,
    groups: ["classroom", "leaks", "commands", "handouts"],
    searched: tests,
  },
  { paths: /^grader\/(?<package>classroom)\//, groups: ["classroom", "leaks", "commands"], searched: tests },
  {
    paths: /^grader\/(?<package>book)\//,
    groups: ["book", "text", "classroom", "leaks", "commands", "handouts", "windows"],
    searched: tests,
  },
  {
    paths: /^grader\/(?<package>cluster|labs|real-time|history)\//,
    groups: ["cluster", "text", "leaks", "commands", "handouts", "windows"],
    searched: tests,
  },
  { paths: /^grader\/authoring\/windows\//, groups: ["windows"], searched: [] },
  // Tests of every kind use these, but grading doesn't.
  {
    paths: /^grader\/(cli|update|viewer|drawing|quiz|puzzles)\//,
    groups: [...tests, "handouts", "windows", "learner", "node-versions"],
    searched: [],
  },
];

/** What the rules can't see: a change to a path on the left also selects the checks on the right. */
export const indirectUses: readonly (readonly [paths: RegExp, checks: RegExp])[] = [
  // The book's SQL console runs the cluster's engine.
  [/^grader\/cluster\//, /\/(figures|rebuild|cached-build)\.slow\./],
  [/^grader\/book\/editor\/takeover\//, /\/followed-failures\//],
  // These steps quote a few chapters' code, hints and verdicts.
  [/^(exercises|solutions)\/(01|05|12|14)-|\/(01|12|14)-[^/]+\/store\/|\/05-[^/]+\/hints/, /^windows$/],
  [/^solutions\/(01|10)-|\/10-[^/]+\/store\//, /^handouts$/],
  [/^solutions\/(05|08)-|^grader\/(suites\/05-|classroom\/)/, /^node-versions$/],
];
