/* Turns our code before and after a step into the last hint. */
import { diffComm } from "node-diff3";
import { joinWords } from "#lib/text";
import { type CodeDeclaration, splitIntoDeclarations } from "../compiler/declarations.ts";
import type { HintedEdit } from "../course/hints.ts";
import type { PartRubric } from "../course/rubric.ts";
import { type ChapterSteps, getOurFiles, type PartSteps, type StepTexts } from "./chapter-steps.ts";

/** A line that an edit adds, removes or leaves as it is. */
export interface EditLine {
  readonly sign: "+" | "-" | " ";
  readonly text: string;
}

/** Some consecutive lines, without their common indentation. */
export interface EditExcerpt {
  /** The file, and the function in which the lines start, if any, as in "replica.ts, in #onAck". */
  readonly place: string;
  readonly lines: readonly EditLine[];
}

/** Our edit for a step. `note` says what the excerpts show, unless that is simply the step's own diff. */
export interface StepEdit {
  readonly note?: string;
  readonly excerpts: readonly EditExcerpt[];
}

const contextLines = 6;

/**
 * Returns the diff of a step. A planned step's also quotes the code that did some of its work early. For a failure that
 * points to no step, it quotes our version of the suspected functions, and only without those the whole part's diff.
 *
 * @param theirs The learner's files, by name.
 */
export function describeEdit(
  steps: ChapterSteps,
  { part, stepHints }: Pick<PartRubric, "part" | "stepHints">,
  { shown: step, suspects }: Pick<HintedEdit, "shown" | "suspects">,
  theirs: StepTexts,
): StepEdit {
  const after = getOurFiles(steps, part, step);
  const diffFrom = (start: number) =>
    Object.entries(getOurFiles(steps, part, start)).flatMap(([file, text]) =>
      diffFile(file, text, after[file] ?? ""),
    );
  const own = steps.parts.find((each) => each.part === part) as PartSteps;
  if (step === "whole" && own.changes.length > 2) {
    const involved = listInvolvedCode(steps.stubs, after, theirs, suspects);
    if (involved.length === 0)
      return {
        note: "The failure points to no particular function, so here is the whole part.",
        excerpts: diffFrom(0),
      };
    return {
      note: "Here is our version of the functions that the failure points to. The mistake could still be elsewhere.",
      excerpts: involved.map(({ file, source }) => ({
        place: file,
        lines: markLines(" ", source.split("\n")),
      })),
    };
  }
  const number = step === "whole" ? 1 : step;
  const diff = diffFrom(number - 1);
  const recipe = stepHints?.[number]?.recipe ?? "";
  const named = (own.isPlanned ? listEarlyCode(steps, own, number, recipe) : []).map(({ file, source }) => ({
    place: `${file}, as we already had it`,
    lines: markLines(" ", source.split("\n")),
  }));
  if (diff.length > 0) {
    const next = own.changes[number + 1];
    const helpers = explainHelpers(getOurFiles(steps, part, number - 1), after, theirs, steps.stubs);
    const passesNext = next && Object.keys(next).length === 0;
    const note = [
      ...helpers.notes,
      ...(passesNext ? [`With this edit, our code also passes step ${number + 1}.`] : []),
    ].join(" ");
    const quoted = helpers.excerpts.filter(({ lines }) =>
      named.every((other) => other.lines[0]?.text !== lines[0]?.text),
    );
    return { excerpts: [...diff, ...named, ...quoted], ...(note && { note }) };
  }
  const opening = "Our code already passes this step, so there is no edit.";
  return named.length > 0
    ? { note: `${opening} Here is our version of what the recipe names.`, excerpts: named }
    : { note: `${opening} Here is what we have written for this part so far.`, excerpts: diffFrom(0) };
}

const shorten = (name: string) => name.replace(/.*\./, "");
const calls = (caller: CodeDeclaration, { name }: CodeDeclaration) =>
  name.includes(".") ? caller.properties.has(shorten(name)) : caller.variables.has(name);
const findSame = (list: readonly CodeDeclaration[], { file, name }: CodeDeclaration) =>
  list.find((other) => other.file === file && other.name === name);

/**
 * A lesson leaves the choice of helpers to the learner, so an edit may change or call one of ours that their code lacks. This
 * leads to each changed one from the functions of the stub, and quotes each one that the edit begins to call.
 */
function explainHelpers(
  ...versions: [before: StepTexts, after: StepTexts, theirs: StepTexts, stubs: StepTexts]
) {
  const [before = [], after = [], theirs = [], stubs = []] = versions.map(listFunctions);
  const isChanged = (found: CodeDeclaration) =>
    findSame(before, found)?.code !== findSame(after, found)?.code;
  const lacking = before.filter((found) => !findSame(stubs, found) && !findSame(theirs, found));
  const notes = lacking.filter(isChanged).map((helper) => {
    const callers = new Set([helper]);
    for (const found of callers)
      if (lacking.includes(found)) for (const caller of before) if (calls(caller, found)) callers.add(caller);
    const names = [...callers].filter((found) => !lacking.includes(found)).map(({ name }) => shorten(name));
    const origin = names.length > 0 ? `, which we reach from ${joinWords([...new Set(names)])}` : "";
    return `${shorten(helper.name)} is a helper of ours${origin}. Make its change wherever your code does that job.`;
  });
  const beginsToCall = (caller: CodeDeclaration, helper: CodeDeclaration) => {
    const old = findSame(before, caller);
    return calls(caller, helper) && !(old && calls(old, helper));
  };
  const excerpts = lacking
    .filter((helper) => after.some((caller) => beginsToCall(caller, helper)))
    .flatMap((helper) => findSame(after, helper) ?? [])
    .map(({ file, source }) => ({
      place: `${file}, a helper of ours that this edit calls`,
      lines: markLines(" ", source.split("\n")),
    }));
  return { notes, excerpts };
}

/**
 * Lists our counterparts of the suspected functions, and the helpers of our own that they call. A helper that only the
 * learner has stands for the functions that call it.
 */
function listInvolvedCode(
  stubTexts: StepTexts,
  ourTexts: StepTexts,
  theirTexts: StepTexts,
  suspects: HintedEdit["suspects"],
): CodeDeclaration[] {
  const [stubs = [], ours = [], theirs = []] = [stubTexts, ourTexts, theirTexts].map(listFunctions);
  const findIn = (list: readonly CodeDeclaration[], { file, name }: { file: string; name: string }) =>
    list.filter((found) => `/${file}`.endsWith(`/${found.file}`) && shorten(found.name) === shorten(name));
  const suspected = new Set(suspects.flatMap(({ file, function: name }) => findIn(theirs, { file, name })));
  for (const found of suspected)
    if (findIn(ours, found).length === 0)
      for (const caller of theirs) if (calls(caller, found)) suspected.add(caller);
  const written = ours.filter(({ code }) => stubs.every((stub) => stub.code !== code));
  const helpers = written.filter((found) => findIn(stubs, found).length === 0);
  const involved = new Set([...suspected].flatMap((found) => findIn(written, found)));
  for (const found of involved)
    for (const helper of helpers)
      if (helper.file === found.file && calls(found, helper)) involved.add(helper);
  return [...involved];
}

/**
 * Lists our functions that a step leaves unchanged, but in which the learner may have to write: those that its recipe
 * names, and those of earlier parts that already call what it adds.
 */
function listEarlyCode(
  steps: ChapterSteps,
  { part, files }: PartSteps,
  step: number,
  recipe: string,
): CodeDeclaration[] {
  const stubs = listFunctions(steps.stubs);
  const [start = [], before = [], after = []] = [0, step - 1, step].map((each) =>
    listFunctions(getOurFiles(steps, part, each)),
  );
  const isIn = (list: readonly CodeDeclaration[], { code }: CodeDeclaration) =>
    list.some((found) => found.code === code);
  const written = after.filter(
    (found) => !isIn(before, found) && stubs.some(({ name }) => name === found.name),
  );
  const isNamed = ({ file, name }: CodeDeclaration) =>
    files.includes(file) && recipe.includes(`\`${name.replace(/.*\./, "")}\``);
  const isEarlyCaller = (caller: CodeDeclaration) => {
    const stub = stubs.find(({ name }) => name === caller.name);
    return (
      isIn(start, caller) &&
      written.some(
        ({ name, file }) => files.includes(file) && caller.variables.has(name) && !stub?.variables.has(name),
      )
    );
  };
  return after.filter(
    (found) => isIn(before, found) && !isIn(stubs, found) && (isNamed(found) || isEarlyCaller(found)),
  );
}

function listFunctions(texts: StepTexts): CodeDeclaration[] {
  return Object.entries(texts)
    .flatMap(([file, text]) => splitIntoDeclarations(file, text))
    .filter(({ kind, name }) => name !== "" && ["value", "method", "private"].includes(kind));
}

function markLines(sign: EditLine["sign"], texts: readonly string[] = []): EditLine[] {
  return texts.map((text) => ({ sign, text }));
}

/** Returns the lines that differ between two versions of a file, with some context. */
export function diffFile(file: string, before: string, after: string): EditExcerpt[] {
  if (before === after) return [];
  const lines = diffComm(before.split("\n"), after.split("\n")).flatMap(({ common, buffer1, buffer2 }) => [
    ...markLines(" ", common),
    ...markLines("-", buffer1),
    ...markLines("+", buffer2),
  ]);
  const ranges: { start: number; end: number }[] = [];
  for (const [i, { sign, text }] of lines.entries()) {
    if (sign === " " || text.trim() === "") continue;
    const start = extendContext(lines, i, -1);
    const end = extendContext(lines, i, 1) + 1;
    const last = ranges.at(-1);
    if (last && start <= last.end + 2) last.end = end;
    else ranges.push({ start, end });
  }
  return ranges.map(({ start, end }) => {
    const name = findOpenFunction(lines.slice(0, start));
    return { place: name ? `${file}, in ${name}` : file, lines: dedent(lines.slice(start, end)) };
  });
}

/** Returns the index of the farthest line of context. A blank line or a contract ends it, since what is beyond is unrelated. */
function extendContext(lines: readonly EditLine[], from: number, direction: 1 | -1): number {
  const isBoundary = (index: number) => /^\s*(\/?\*|$)/.test(lines[index]?.text ?? "");
  let index = from;
  while (Math.abs(index - from) < contextLines && !isBoundary(index + direction)) index += direction;
  return index;
}

/** Names the function that some formatted lines end within. */
function findOpenFunction(lines: readonly EditLine[]): string | undefined {
  let open: { name: string; end: string } | undefined;
  for (const { text } of lines.filter(({ sign }) => sign !== "-")) {
    const [, indent = "", name] =
      /^(?:( {2})(?:[a-z]+ )*|(?:export )?function\*? )(#?\w+)[(<](?:.*\{)?$/.exec(text) ?? [];
    if (open && (text === open.end || /^\}|\) \{\}$/.test(text))) open = undefined;
    else if (name) open ??= { name, end: `${indent}}` };
  }
  return open?.name;
}

function dedent(lines: readonly EditLine[]): EditLine[] {
  const indent = Math.min(...lines.map(({ text }) => text.search(/\S/)).filter((column) => column >= 0));
  return lines.map(({ sign, text }) => ({ sign, text: text.slice(indent) }));
}
