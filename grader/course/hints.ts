/*
 * Chooses the hints for a part. Besides its three general hints, a part has hints about particular failures, which its
 * chapter's `hints.md` lists. One test can fail for many reasons, so these are selected by the failure's message.
 */
import type { FailureHint, PartRubric } from "./rubric.ts";

/** The name of the file in a chapter's suite folder that holds its failure hints. */
export const failureHintsFile = "hints.md";

/** The heading of the section whose hints apply to every part, after the part's own. */
const anyPart = "Any part";

/** Hints for the failures that any code can cause. A chapter's own hints take precedence. */
const commonHints: readonly FailureHint[] = [
  {
    phrases: ["Cannot read properties of", "Cannot set properties of", "Cannot destructure"],
    text: "Which lookup on that line can come up empty? Messages arrive late, twice, and after a restart, so the entry that you expect may be gone or may never have existed. A `!` or an `as` silences the compiler, but checks nothing.",
  },
  {
    phrases: ["steps without finishing"],
    text: "What changes on each iteration of that loop, and what ends it? Nothing else happens while your code runs, so a handler can't wait in a loop. It has to save its state, return, and continue at the next message or timer.",
  },
];

/** Returns whether a message contains a phrase, in which `*` stands for any text. */
function containsPhrase(message: string, phrase: string): boolean {
  let from = 0;
  for (const piece of phrase.split("*")) {
    const index = message.indexOf(piece, from);
    if (index < 0) return false;
    from = index + piece.length;
  }
  return true;
}

/** Returns the first hint that matches a failure, given as the text that `formatTestMessage` returns. */
export function findFailureHint(
  { failureHints = [] }: Pick<PartRubric, "failureHints">,
  failure: string,
): FailureHint | undefined {
  return [...failureHints, ...commonHints].find(({ phrases }) =>
    phrases.some((phrase) => containsPhrase(failure, phrase)),
  );
}

/** A hint as it is offered to a learner. */
export interface OfferedHint {
  /** A heading, such as "About this failure" or "Hint 2 of 3". */
  readonly label: string;
  /** The hint in Markdown, which also identifies it in the list of revealed hints. */
  readonly text: string;
  readonly isRevealed: boolean;
}

/**
 * Lists a part's hints in the order in which they are revealed: the one about the current failure, if there is one, and
 * then the general ones. Hints that were revealed for earlier failures stay in the list, at its start.
 */
export function listHints(
  part: Pick<PartRubric, "hints" | "failureHints">,
  failure: string | undefined,
  revealed: readonly string[],
): OfferedHint[] {
  const offer = (label: string, text: string) => ({ label, text, isRevealed: revealed.includes(text) });
  const current = failure === undefined ? undefined : findFailureHint(part, failure);
  const earlier = [...(part.failureHints ?? []), ...commonHints].filter(
    (hint) => hint !== current && revealed.includes(hint.text),
  );
  return [
    ...earlier.map(({ text }) => offer("About an earlier failure", text)),
    ...(current ? [offer("About this failure", current.text)] : []),
    ...part.hints.map((text, i) => offer(`Hint ${i + 1} of ${part.hints.length}`, text)),
  ];
}

/**
 * Parses a chapter's `hints.md`, and returns each part's hints in the order in which they are tried. A section is
 * headed by the parts that it applies to. A hint is one or more `> phrase` lines, followed by a paragraph.
 *
 * @throws Error with the file and line, if a heading names an unknown part or a hint lacks its phrases or its text.
 */
export function parseFailureHints(
  markdown: string,
  path: string,
  parts: readonly string[],
): Map<string, FailureHint[]> {
  const sections = new Map<string, FailureHint[]>([...parts, anyPart].map((name) => [name, []]));
  const source = markdown.replaceAll("\r\n", "\n");
  let names: string[] | undefined;
  for (const { 0: block, index } of source.matchAll(/^.+(?:\n.+)*/gm)) {
    const invalid = (problem: string) =>
      new Error(`${path}:${source.slice(0, index).split("\n").length}: ${problem}`);
    if (block.startsWith("## ")) {
      names = block.slice(3).split(", ");
      const unknown = names.find((name) => !sections.has(name));
      if (unknown !== undefined)
        throw invalid(`expected "${anyPart}" or some of ${parts.join(", ")}, got "${unknown}".`);
    } else if (names || block.startsWith(">")) {
      const [, quoted, text] = /^((?:> .+\n)+)((?:[^>\n].*\n?)+)$/.exec(block) ?? [];
      if (quoted === undefined || text === undefined || !names)
        throw invalid(`a hint belongs under a "## PART" heading, as "> phrase" lines followed by its text.`);
      const hint = { phrases: quoted.slice(2, -1).split("\n> "), text: text.replaceAll("\n", " ") };
      for (const name of names) sections.get(name)?.push(hint);
    }
  }
  return new Map(parts.map((part) => [part, [part, anyPart].flatMap((name) => sections.get(name) ?? [])]));
}

/** Returns the phrases that select their hint for none of the failures, because they don't occur or another hint wins. */
export function findUnusedPhrases(
  parts: readonly Pick<PartRubric, "part" | "failureHints">[],
  failures: readonly { readonly part: string; readonly message: string }[],
): string[] {
  const selected = parts.flatMap((rubric) =>
    failures
      .filter(({ part }) => part === rubric.part)
      .map(({ message }) => ({ message, text: findFailureHint(rubric, message)?.text })),
  );
  const unused = parts
    .flatMap(({ failureHints = [] }) => failureHints)
    .flatMap((hint) =>
      hint.phrases.filter(
        (phrase) =>
          !selected.some(({ message, text }) => text === hint.text && containsPhrase(message, phrase)),
      ),
    );
  return [...new Set(unused)];
}
