import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { isFolder } from "../../compiler/overlay.ts";
import { listChapters, readPristineStubs, type SuiteMode, UsageError } from "../../course/chapters.ts";

/** Shorter lines say too little to give a solution away. */
const shortest = 30;

const sampleBits = 20;

/** A hash of some of the characters that a line has if it begins here. */
function sampleAt(text: string, start: number): number {
  let hash = 0;
  for (let i = 0; i < shortest; i += 5) hash = Math.imul(hash ^ text.charCodeAt(start + i), 0x9e3779b1);
  return hash >>> (32 - sampleBits);
}

export interface LeakedLine {
  readonly line: string;
  /** "solutions/05-partitioning/ring.ts" */
  readonly origin: string;
}

/** Lines that must not be found in a handout: those of solutions, answers and closed suites that neither a stub nor lib/ has. */
export class SecretLines {
  /** Each line with its origin. */
  readonly origins: ReadonlyMap<string, string>;
  /** The lines by their beginnings, so that a text is gone through once, however many lines there are. */
  readonly #byHead = new Map<string, string[]>();
  /** 1 at the sample of each line's beginning. It rules out most places of a text before their beginning is cut out and looked up. */
  readonly #samples = new Uint8Array(2 ** sampleBits);

  /** `origins` says of each line where it is from. What is found in `open` is no secret. */
  constructor(origins: ReadonlyMap<string, string>, open: readonly string[] = []) {
    const all = new Map(origins);
    this.origins = all;
    for (const line of all.keys()) {
      const head = line.slice(0, shortest);
      this.#byHead.set(head, [...(this.#byHead.get(head) ?? []), line]);
      this.#samples[sampleAt(line, 0)] = 1;
    }
    for (const text of open) for (const { line } of this.findIn(text)) all.delete(line);
  }

  /** Every secret line that a text shows, alone or in the midst of something else. */
  findIn(text: string): LeakedLine[] {
    const found = new Map<string, LeakedLine>();
    for (let i = 0; i + shortest <= text.length; i++) {
      if (this.#samples[sampleAt(text, i)] === 0) continue;
      for (const line of this.#byHead.get(text.slice(i, i + shortest)) ?? []) {
        const origin = this.origins.get(line);
        if (origin !== undefined && text.startsWith(line, i)) found.set(line, { line, origin });
      }
    }
    return [...found.values()];
  }
}

/** What the handouts of a project must not show. Open suites are no secret. */
export function collectSecretLines(root: string, suites: SuiteMode): SecretLines {
  const read = (path: string) => readFileSync(join(root, path), "utf8");
  const keep = (path: string, origins: Map<string, string>) => {
    const lines = read(path).split("\n");
    // Of a wrong answer that is what it adds; the rest is the solution's, or a message.
    const own = path.endsWith(".md") ? lines.flatMap((line) => /^\+(.*)$/.exec(line)?.[1] ?? []) : lines;
    for (const line of own.map((text) => text.trim())) if (line.length >= shortest) origins.set(line, path);
  };
  const [answers, tests] = [new Map<string, string>(), new Map<string, string>()];
  for (const path of listFiles(root, "solutions")) keep(path, answers);
  // Claims are written from the text, so they may have lines of its examples.
  const isOpen = (path: string) =>
    suites === "open" || /^grader\/[^/]+\/(stubs\.json|properties\.ts)$/.test(path);
  for (const slug of listChapters(root)) {
    for (const path of listFiles(root, `grader/suites/${slug}`)) {
      if (revealsSolution(path)) keep(path, answers);
      else if (!isOpen(path)) keep(path, tests);
    }
  }
  // What a suite has in common with the rest of the grader gives nothing away. What a solution has might.
  const common = listFiles(root, "grader").filter((path) => /^grader\/\D.*\.ts$/.test(path));
  const stubs = listChapters(root).flatMap((slug) => Object.values(readPristineStubs(root, slug)));
  const library = listFiles(root, "lib").map(read);
  return new SecretLines(new Map([...new SecretLines(tests, common.map(read)).origins, ...answers]), [
    ...stubs,
    ...library,
  ]);
}

/** Whether a file of a chapter is a wrong or a right answer, or shows lines of the solution otherwise. */
export function revealsSolution(path: string): boolean {
  return /^grader\/[^/]+\/((wrong|right)\/|harmless\.md$)/.test(path);
}

/** Refuses a tree that shows secrets, and says which and where, a sentence each. */
export function assertNoLeaks(tree: ReadonlyMap<string, Buffer>, secrets: SecretLines): void {
  const told = [...tree].flatMap(([path, content]) =>
    decodeAsText(content)
      .flatMap((text) => secrets.findIn(text))
      .map(
        ({ line, origin }) =>
          `The handout would show a line of ${origin} in ${path}: write "${line}" differently in one of the two.`,
      ),
  );
  if (told.length > 0) throw new UsageError(told.join("\n"));
}

/** What bytes say when they are read as text. */
export function decodeAsText(content: Buffer): string[] {
  return content.includes(0)
    ? [content.toString(), content.toString("utf16le"), content.subarray(1).toString("utf16le")]
    : [content.toString()];
}

/** The files in a folder and below it, as paths from the root, in order. */
export function listFiles(root: string, folder: string): string[] {
  if (!isFolder(join(root, folder))) return [];
  return (
    readdirSync(join(root, folder), { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => join(entry.parentPath, entry.name).slice(root.length).replaceAll("\\", "/"))
      .map((path) => path.replace(/^\//, ""))
      // What commands have left there.
      .filter((path) => !path.includes(".workbook/"))
      .sort()
  );
}
