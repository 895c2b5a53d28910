/*
 * Chooses which of a learner's files to replace, so that they can continue from our code.
 *
 * It starts with the files that the part's steps have edited so far, and adds those that share a design with them, as
 * Raft's do. A file stays if it is used only through index.ts's interface, which any design has. So does that of a later
 * or optional part, as long as it fits ours. The learner's own files always stay.
 */
import { joinWords } from "#lib/text";
import { splitIntoDeclarations } from "../compiler/declarations.ts";
import type { StepChoice } from "../course/hints.ts";
import {
  type ChapterSteps,
  getOurFiles,
  listChanges,
  type PartSteps,
  type StepTexts,
} from "./chapter-steps.ts";
import { canRelink, type FileLink, followLinks, listImported, listLinks } from "./file-links.ts";
import { formatStep } from "./skipped-steps.ts";

/** The step to skip, and the learner's files of its chapter. */
export interface SkipRequest {
  readonly part: string;
  readonly step: StepChoice;
  readonly theirs: StepTexts;
  /** Whether the step was graded with these very files, and didn't pass. */
  readonly isFailing: boolean;
}

/** The effect of a skip. */
export interface SkipPlan {
  /** The new text of each file that changes. It is empty if the learner has our code already. */
  readonly texts: ReadonlyMap<string, string>;
  /** The paragraphs to show before anything is replaced. */
  readonly offer: readonly string[];
}

const indexFile = "index.ts";

/** Plans a skip. It changes nothing. */
export function planSkip(steps: ChapterSteps, request: SkipRequest): SkipPlan {
  const planner = new SkipPlanner(steps, request);
  const name = formatStep(request);
  const narrow = planner.plan(`You can continue from our code as it is after ${name}.`);
  if (narrow.texts.size > 0) return narrow;
  if (request.isFailing) {
    planner.includeAllThatRuns();
    const wide = planner.plan(
      `You have our code for ${name}, so the fault is probably in a file that it uses. You can take our version of those too.`,
    );
    if (wide.texts.size > 0) return wide;
  }
  return { ...narrow, offer: [`You already have our code as it is after ${name}.`] };
}

class SkipPlanner {
  readonly #steps: ChapterSteps;
  readonly #part: PartSteps;
  readonly #ours: StepTexts;
  readonly #theirs: StepTexts;
  readonly #ourLinks: readonly FileLink[];
  readonly #theirLinks: readonly FileLink[];
  /** The exports of our index.ts, and where theirs has moved some of them. */
  readonly #exports: readonly FileLink[];
  readonly #movedExports: readonly FileLink[];
  /** The files that the part's tests load in our design. */
  readonly #running: ReadonlySet<string>;
  /** The files that will have our text, which some may have already. */
  readonly #taken: Set<string>;

  constructor(steps: ChapterSteps, { part, step, theirs }: SkipRequest) {
    this.#steps = steps;
    this.#ours = getOurFiles(steps, part, step);
    this.#part = steps.parts.find((each) => each.part === part) as PartSteps;
    this.#theirs = theirs;
    const isExport = ({ user }: FileLink) => user === indexFile;
    this.#ourLinks = listLinks(this.#ours).filter((link) => !isExport(link));
    this.#theirLinks = listLinks(theirs).filter((link) => !isExport(link));
    this.#exports = listLinks(this.#ours).filter(isExport);
    this.#movedExports = listLinks(theirs).filter(
      (link) =>
        isExport(link) &&
        this.#exports.some(({ name, provider }) => name === link.name && provider !== link.provider),
    );
    this.#taken = new Set(listChanges(this.#part, step).slice(1).flatMap(Object.keys));
    const tested = this.#exports.filter(({ name }) => this.#part.testedExports?.includes(name));
    this.#running = followLinks(this.#ourLinks, [...this.#taken, ...tested.map(({ provider }) => provider)]);
    for (const file of this.#running)
      if (!(file in theirs) || this.#lacksEarlierCore(file)) this.#taken.add(file);
  }

  includeAllThatRuns(): void {
    for (const file of this.#running) this.#taken.add(file);
  }

  plan(opening: string): SkipPlan {
    const taken = this.#taken;
    for (let size = 0; size < taken.size;) {
      size = taken.size;
      for (const link of this.#ourLinks) {
        if (taken.has(link.user) && this.#needsOurProvider(link)) taken.add(link.provider);
        if (taken.has(link.provider) && this.#needsOurUser(link)) taken.add(link.user);
      }
      for (const file of this.#listBroken())
        if (this.#running.has(file) || this.#isEarlier(this.#findOwner(file))) taken.add(file);
    }
    const changed = Object.entries(this.#ours).filter(
      ([file, text]) => taken.has(file) && text !== this.#theirs[file],
    );
    const texts = new Map([...changed, ...this.#restoreExports()]);
    const broken = this.#listBroken();
    const offer = [
      `${opening} That replaces all of ${joinWords([...texts.keys()])}. Your code is backed up, and you can undo this.`,
      ...this.#describeOtherParts([...texts.keys()]),
      ...(broken.length > 0
        ? [
            `You keep ${joinWords(broken)}, but our code lacks something that is imported there, so expect type errors.`,
          ]
        : []),
    ];
    return { texts, offer };
  }

  /** Returns the first part that writes in a file. A file that the course supplies has none. */
  #findOwner(file: string): PartSteps | undefined {
    return this.#steps.parts.find(({ files }) => files.includes(file));
  }

  #isEarlier(other: PartSteps | undefined): boolean {
    return other !== undefined && this.#steps.parts.indexOf(other) < this.#steps.parts.indexOf(this.#part);
  }

  /** Returns whether a file is supplied, or belongs to this part or to the core before it. */
  #isFoundation(file: string): boolean {
    const owner = this.#findOwner(file);
    return !owner || this.#part.files.includes(file) || (this.#isEarlier(owner) && !owner.isOptional);
  }

  #lacksEarlierCore(file: string): boolean {
    return this.#steps.parts.some(
      (other) =>
        this.#isEarlier(other) &&
        !other.isOptional &&
        listUnwritten(file, this.#theirs[file], other).length > 0,
    );
  }

  #isInterface({ name, provider }: FileLink): boolean {
    const isMoved = this.#movedExports.some((link) => link.name === name);
    return !isMoved && this.#exports.some((link) => link.name === name && link.provider === provider);
  }

  /** Returns whether an import is of something that a learner may have designed differently. */
  #sharesDesign(link: FileLink): boolean {
    if (this.#isInterface(link)) return false;
    const versions = [this.#steps.stubs, this.#ours, this.#theirs].map(
      (files) => listImported(files, link)[0],
    );
    return versions.some((found) => !found || found.kind === "class" || found.code !== versions[0]?.code);
  }

  #needsOurProvider(link: FileLink): boolean {
    if (this.#isInterface(link) && listImported(this.#ours, link)[0]?.kind === "value") return false;
    return (
      (this.#isFoundation(link.provider) && this.#sharesDesign(link)) ||
      !canRelink(link, this.#ours, this.#theirs)
    );
  }

  #needsOurUser(link: FileLink): boolean {
    const { user, provider } = link;
    if (!this.#isFoundation(user) || !this.#running.has(user) || !this.#sharesDesign(link)) return false;
    // A file that this part starts can plug into their earlier code, provided that their code calls it.
    const isCalled = this.#theirLinks.some((each) => each.user === user && each.provider === provider);
    return this.#part.files.includes(user) || this.#findOwner(provider) !== this.#part || !isCalled;
  }

  /** Lists the files that stay, but need something that only their version of a replaced file has. */
  #listBroken(): string[] {
    const links = this.#theirLinks.filter(({ user }) => !this.#taken.has(user));
    const broken = new Set(
      links
        .filter((link) => this.#taken.has(link.provider) && !canRelink(link, this.#theirs, this.#ours))
        .map(({ user }) => user),
    );
    // A file of the course can be replaced, which repairs its importers, but one of their own can't.
    for (const file of broken)
      for (const { user, provider } of links)
        if (provider === file && !(file in this.#ours)) broken.add(user);
    return [...broken];
  }

  /** Rewrites index.ts if it would lead the tests away from our code. Other exports stay where they have moved. */
  #restoreExports(): [file: string, text: string][] {
    const kept = this.#movedExports.filter((moved) =>
      this.#exports.some(({ name, provider }) => name === moved.name && !this.#taken.has(provider)),
    );
    if (kept.length === this.#movedExports.length) return [];
    if (kept.length === 0) return [[indexFile, this.#steps.stubs[indexFile] as string]];
    const links = this.#exports.map((link) => kept.find(({ name }) => name === link.name) ?? link);
    return [
      [indexFile, links.map(({ name, provider }) => `export { ${name} } from "./${provider}";\n`).join("")],
    ];
  }

  /** Returns whether they have removed a later part's `todo`, or edited a function that is only for that part. */
  #hasStarted(later: PartSteps): boolean {
    return later.files.some((file) => {
      const [stubs = [], ours = [], theirs = []] = [this.#steps.stubs, this.#ours, this.#theirs].map(
        (texts) => listUnwritten(file, texts[file], later),
      );
      const unshared = stubs.filter((code) => ours.includes(code) && code.split("todo(").length === 2);
      return (
        theirs.length < Math.min(stubs.length, ours.length) || unshared.some((code) => !theirs.includes(code))
      );
    });
  }

  #describeOtherParts(files: readonly string[]): string[] {
    const { parts } = this.#steps;
    const listShared = (other: PartSteps) =>
      files.filter(
        (file) => other.files.includes(file) || other.changes.slice(1).some((change) => file in change),
      );
    const others = parts.filter((other) => other !== this.#part && listShared(other).length > 0);
    const earlier = others.filter((other) => this.#isEarlier(other)).map(({ part }) => part);
    const later = others.filter((other) => !this.#isEarlier(other) && this.#hasStarted(other));
    const work = `${joinWords(later.map(({ part }) => part))} in ${joinWords([...new Set(later.flatMap(listShared))])}`;
    return [
      ...(earlier.length > 0 ? [`The code there for ${joinWords(earlier)} becomes ours too.`] : []),
      ...(later.length > 0 ? [`Any work of yours on ${work} will be only in the backup.`] : []),
    ];
  }
}

/** Returns the code of each function in a file that has a part's `todo`. */
function listUnwritten(file: string, text: string | undefined, { part }: PartSteps): string[] {
  return splitIntoDeclarations(file, text ?? "")
    .map(({ code }) => code)
    .filter((code) => code.includes(`todo("${part}")`));
}
