/*
 * Fills in a chapter's stubs with as much of the solution as a learner has written by the end of a step.
 *
 * A function of the stubs keeps its comment, and gets the solution's code once its step has come, less the statements that
 * a plan leaves for later. Whatever only the solution declares is added once other code mentions it.
 */
import { readFiles } from "../compiler/compile-folder.ts";
import { readPristineStubs } from "../course/chapters.ts";
import { folders, solutionPath } from "../course/paths.ts";
import { listPartFiles, listSteps, type Rubric, wholePartHeading } from "../course/rubric.ts";
import { createAuthoringError } from "./authoring-error.ts";
import {
  formatImport,
  listBindings,
  listMentions,
  type OutlineItem,
  type OutlineStatement,
  outlineSource,
  removeStatements,
} from "./source-outline.ts";
import type { StepFiles } from "./step-patches.ts";
import { type CodeSelector, readStepPlans, type StepPlans, stepPlansFile } from "./step-plans.ts";

/** The end of a step. Step 0 is the start of the part. */
interface LessonPoint {
  readonly part: string;
  readonly step: number;
}

interface PlanEntry extends LessonPoint {
  readonly selector: CodeSelector;
}

interface PlannedFile {
  readonly stub: readonly OutlineItem[];
  /** The comments at the end of the stub. */
  readonly footer: string;
  readonly solution: readonly OutlineItem[];
  /** The entries of every part's plan for the file, in the order of the lessons. */
  readonly entries: readonly PlanEntry[];
  /** The step that first edits the file, if any does. */
  readonly firstEdit: LessonPoint | undefined;
}

/** A file as it is being filled in. `mentions` has the names that its code and its importers need. */
interface FileDraft extends PlannedFile {
  readonly now: LessonPoint;
  readonly mentions: Set<string>;
}

const compare = (a: LessonPoint, b: LessonPoint) =>
  Number(a.part.slice(3)) - Number(b.part.slice(3)) || a.step - b.step;
const isImport = ({ node }: OutlineItem) => node.type === "ImportDeclaration";
const isMatch = (selector: CodeSelector, { text }: OutlineStatement) =>
  typeof selector !== "string" && text.search(selector) === 0;
/** Stubs are wrapped more narrowly than solutions, and have other comments. */
const squeeze = (code: string) => code.replace(/\/\/.*|\/\*[\s\S]*?\*\/|[\s,;()|]/g, "");

/** A chapter's stubs, solution and plans. */
export class PartialSolution {
  readonly plans: StepPlans;
  readonly #files = new Map<string, PlannedFile>();

  /** @throws AuthoringError if a plan names a part, a step, a file or code that doesn't exist. */
  constructor(root: string, rubric: Rubric) {
    this.plans = readStepPlans(root, rubric.chapter);
    const stubs = readPristineStubs(root, rubric.chapter);
    const allEntries = Object.entries(this.plans).flatMap(([part, files]) =>
      Object.entries(files).flatMap(([file, plan]) =>
        Object.keys(plan)
          .map(Number)
          .flatMap((step) => (plan[step] ?? []).map((selector) => ({ part, step, file, selector }))),
      ),
    );
    for (const { file, text } of readFiles([solutionPath(root, rubric.chapter)])) {
      const entries = allEntries.filter((entry) => entry.file === file).sort(compare);
      const part = rubric.parts.find((each) => listPartFiles(each).includes(file))?.part;
      const firstEdit = part === undefined || entries[0]?.part === part ? entries[0] : { part, step: 1 };
      const stub = outlineSource(stubs[file] ?? "");
      const footer = stubs[file]?.slice(stub.at(-1)?.node.end).replace(/.*/, "") ?? "";
      this.#files.set(file, { stub, footer, solution: outlineSource(text), entries, firstEdit });
    }
    for (const { part, step, file, selector } of allEntries) {
      const reject = (problem: string) =>
        createAuthoringError(
          `${folders.suites}/${rubric.chapter}/${stepPlansFile}`,
          `Step ${step} of ${part} ${problem}. Correct the plan.`,
        );
      const own = rubric.parts.find((each) => each.part === part);
      const sections = own && listSteps(own).filter(({ heading }) => heading !== wholePartHeading);
      if (!sections || step < 1 || step > Math.max(1, sections.length)) throw reject("isn't in the suite");
      const items = this.#files.get(file)?.solution.flatMap((item) => item.members ?? item) ?? [];
      const isSelected = (item: OutlineItem) =>
        listNames(item).includes(selector) ||
        item.statements.some((statement) => isMatch(selector, statement));
      if (!items.some(isSelected))
        throw reject(`selects ${selector}, which the solution's ${file} doesn't have`);
    }
  }

  /** Returns all of a learner's files at the end of a step. Those in `written` are taken as they are. */
  build(now: LessonPoint, written: StepFiles): StepFiles {
    const drafts = new Map(
      [...this.#files].map(([name, file]) => [name, { ...file, now, mentions: new Set<string>() }]),
    );
    const files = new Map<string, string>();
    // A helper may mention further ones, here or in another file, so repeat until nothing is added.
    for (let isGrowing = true; isGrowing;) {
      isGrowing = false;
      for (const [name, draft] of drafts) {
        const text = written.get(name) ?? renderFile(draft);
        if (text === files.get(name)) continue;
        files.set(name, text);
        isGrowing = true;
        for (const mention of listMentions(text)) draft.mentions.add(mention);
        for (const [, names = "", from = ""] of text.matchAll(/\{([^{}]*)\} from "\.\/(.+)"/g))
          for (const mention of listMentions(names)) drafts.get(from)?.mentions.add(mention);
      }
    }
    return files;
  }
}

/** Returns the names that select an item, in order of precedence. */
function listNames({ name, className = name, body }: OutlineItem): CodeSelector[] {
  return body ? [name, className, "*"] : [name];
}

function findEntry(entries: readonly PlanEntry[], item: OutlineItem): PlanEntry | undefined {
  return listNames(item).flatMap((name) => entries.filter(({ selector }) => selector === name))[0];
}

function renderFile(draft: FileDraft): string {
  const [stub = [], solution = []] = [draft.stub, draft.solution].map((items) =>
    items.filter((item) => !isImport(item)),
  );
  return `${(renderImports(draft) + renderItems(draft, stub, solution) + draft.footer).trim()}\n`;
}

/** Adds to the stub's imports those of the solution that are in use. */
function renderImports({ stub, solution, mentions }: FileDraft): string {
  const present = new Set([
    ...stub.flatMap(listBindings).map(({ text }) => text),
    ...stub.map(({ name }) => name),
  ]);
  const missing = new Map<string, { name: string; text: string }[]>();
  for (const item of solution) {
    const bindings = listBindings(item).filter(
      ({ name, text }) => mentions.has(name) && !present.has(name) && !present.has(text),
    );
    if (bindings.length > 0) missing.set(item.name, [...(missing.get(item.name) ?? []), ...bindings]);
  }
  const lines = stub.filter(isImport).map((item) => {
    const added = missing.get(item.name);
    missing.delete(item.name);
    if (!added) return item.prefix + item.text;
    const bindings = new Map([...listBindings(item), ...added].map(({ name, text }) => [name, text]));
    return item.prefix + formatImport([...bindings.values()], item.name);
  });
  for (const [from, bindings] of missing)
    lines.push(
      `\n${formatImport(
        bindings.map(({ text }) => text),
        from,
      )}`,
    );
  return lines.join("");
}

/** Keeps the stub's order, and puts each of the solution's other items after the one that it follows there. */
function renderItems(
  draft: FileDraft,
  stubs: readonly OutlineItem[],
  solutions: readonly OutlineItem[],
): string {
  const rows = stubs.map((stub): { stub?: OutlineItem; solution?: OutlineItem } => ({ stub }));
  let position = -1;
  for (const solution of solutions) {
    const row = rows.find((each) => each.stub?.name === solution.name && !each.solution);
    position = row ? rows.indexOf(row) : position + 1;
    if (row) row.solution = solution;
    else rows.splice(position, 0, { solution });
  }
  return rows
    .map(({ stub, solution }) =>
      stub ? renderStub(draft, stub, solution) : solution && renderHelper(draft, solution),
    )
    .join("");
}

function renderStub(draft: FileDraft, stub: OutlineItem, solution: OutlineItem | undefined): string {
  const [part] = stub.todoParts.toSorted();
  const entries = draft.entries.filter((entry) => part === undefined || entry.part === part);
  const due = findEntry(entries, stub) ?? (part === undefined ? draft.firstEdit : { part, step: 1 });
  const isDue = due !== undefined && compare(due, draft.now) <= 0;
  if (isDue && !solution) {
    // The solution does this work elsewhere, but the contract still holds.
    if (part !== undefined) return stub.prefix.replace("/**", `/* In place of ${stub.name}:`).trimEnd();
    if (stub.name.startsWith("#") && !draft.mentions.has(`.${stub.name}`)) return "";
  }
  let text = isDue && solution ? cutBack(draft, solution) : stub.text;
  if (squeeze(text) === squeeze(stub.text)) text = stub.text;
  else if (solution && squeeze(getSignature(solution)) === squeeze(getSignature(stub)))
    text = getSignature(stub) + text.slice(getSignature(solution).length);
  return (
    stub.prefix +
    text +
    (stub.members ? `${renderItems(draft, stub.members, solution?.members ?? [])}\n}` : "")
  );
}

function renderHelper(draft: FileDraft, item: OutlineItem): string {
  const { name, className, prefix, members } = item;
  const entry = findEntry(draft.entries, item);
  const isDue = compare(entry ?? draft.firstEdit ?? draft.now, draft.now) <= 0;
  // Nothing in the file needs to mention a handler, such as onTimer.
  const isPublic = className !== undefined && !name.startsWith("#");
  if (!draft.mentions.has(className ? `.${name}` : name) && !(isPublic && isDue)) return "";
  if (members) return `${prefix}${item.text}${renderItems(draft, [], members)}\n}`;
  if (isDue || !entry || entry.selector === "*") return prefix + cutBack(draft, item);
  const indent = className ? "  " : "";
  return `${prefix}${getSignature(item)}{\n${indent}  return todo("${entry.part}");\n${indent}}`;
}

function getSignature({ text, node, body = node }: OutlineItem): string {
  return text.slice(0, body.start - node.start);
}

function cutBack({ entries, now }: FileDraft, item: OutlineItem): string {
  return removeStatements(item, (statement) => {
    const entry = entries.find(({ selector }) => isMatch(selector, statement));
    return entry && compare(entry, now) > 0 ? entry.part : undefined;
  });
}
