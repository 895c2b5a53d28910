import { createHash } from "node:crypto";
import { lstatSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { listChapters, readPristineStubs, UsageError } from "../../course/chapters.ts";
import { readCommitTimes } from "./commit-times.ts";
import { filesInZip } from "./zip.ts";

/** What a learner has handed in: only the files that count at home too, as texts. */
export interface ClassSubmission {
  /** The name of its folder or archive, without ".zip". */
  readonly name: string;
  /** The same, so that it can be the name of a file anywhere. */
  readonly id: string;
  /** By chapter and name: "05-partitioning/ring.ts". */
  readonly files: ReadonlyMap<string, string>;
  /** When each chapter was last committed, if it is a git checkout. */
  readonly commitTimes: { readonly [chapter: string]: string };
  /** Why it can't be graded, as a sentence; undefined if it can. */
  readonly rejection: string | undefined;
}

const mostBytes = 1_000_000;
const mostFiles = 500;
const mostArchive = 100e6;
/** Folders that a learner's tree has and that hold no work. */
const passedBy = new Set([
  "node_modules",
  ".git",
  ".workbook",
  "solutions",
  "grader",
  "lib",
  "chapters",
  "__MACOSX",
]);

/** The names of a class's submissions: each folder and each zip archive in `folder`. */
export function listSubmissions(folder: string): string[] {
  const names = readdirSync(folder, { withFileTypes: true })
    .filter((entry) => entry.isDirectory() || entry.isSymbolicLink() || entry.name.endsWith(".zip"))
    .map(({ name }) => name)
    .filter((name) => !name.startsWith("."))
    .sort();
  if (names.length > 0) return names;
  throw new UsageError(
    `${folder} has no submissions: put a folder or a .zip archive for each learner there.`,
  );
}

/**
 * Reads one submission. Nothing in it is run, unpacked or followed. What counts is the learner's TypeScript in a chapter's folder, as it
 * does at home: the files that the chapter names, and others that these import. If the class has one chapter, its files may lie there without
 * a folder.
 */
export function readSubmission(
  root: string,
  folder: string,
  entry: string,
  chapters: readonly string[],
): ClassSubmission {
  const name = entry.replace(/\.zip$/, "");
  const files = new Map<string, string>();
  let committed = {};
  let refusal: string | undefined;
  try {
    const only = chapters.length === 1 ? `${chapters[0]}/` : "";
    const slugs = listChapters(root);
    const add = (path: string, read: () => Buffer) => {
      const placed = path.includes("/") ? path : only + path;
      const [, slug = "", name = ""] = /(?:^|\/)(\d\d-[a-z0-9-]+)\/([\w-]+\.ts)$/.exec(placed) ?? [];
      if (!slugs.includes(slug) || given.has(name.toLowerCase())) return;
      if (path.split("/").some((piece) => passedBy.has(piece))) return;
      const file = `${slug}/${name}`;
      if (/^\/|^[A-Za-z]:|\\|(^|\/)\.\.(\/|$)/.test(path))
        throw new Error(`${path} leads out of the submission`);
      if (files.has(file)) throw new Error(`it has ${file} twice`);
      if (files.size === mostFiles) throw new Error(`it has more than ${mostFiles} files of the chapters`);
      files.set(file, read().toString("utf8"));
    };
    const path = join(folder, entry);
    const kind = lstatSync(path);
    if (kind.isSymbolicLink()) throw new Error("it is a link");
    if (kind.isDirectory()) {
      readTree(path, "", add);
      committed = readCommitTimes(path, chapters);
    } else if (kind.size > mostArchive) throw new Error("the archive has more than 100 MB");
    else readArchive(readFileSync(path), add);
    if (![...files.keys()].some((file) => isNamed(root, file)))
      throw new Error("it has none of the files that the chapters name");
  } catch (error) {
    refusal = `The submission can't be read: ${(error as Error).message}.`;
    files.clear();
  }
  return { name, id: idOf(name), files, commitTimes: committed, rejection: refusal };
}

type Add = (path: string, read: () => Buffer) => void;

function readTree(folder: string, above: string, add: Add): void {
  for (const entry of readdirSync(join(folder, above), { withFileTypes: true })) {
    const path = above === "" ? entry.name : `${above}/${entry.name}`;
    if (passedBy.has(entry.name)) continue;
    const whole = join(folder, path);
    if (entry.isDirectory()) {
      if (path.split("/").length < 8) readTree(folder, path, add);
    } else {
      add(path, () => {
        const { size } = lstatSync(whole);
        if (!entry.isFile()) throw new Error(`${path} is a link`);
        if (size > mostBytes) throw new Error(`${path} has more than ${mostBytes} bytes`);
        return readFileSync(whole);
      });
    }
  }
}

function readArchive(archive: Buffer, add: Add): void {
  for (const file of filesInZip(archive)) {
    add(file.name, () => {
      if (file.isLink) throw new Error(`${file.name} is a link`);
      return file.read(mostBytes);
    });
  }
}

/** The protocol is no learner's to change, and claims are about other work. */
const given = new Set(["protocol.ts", "properties.ts"]);

/** Whether a chapter names this file, and not only a learner. */
function isNamed(root: string, file: string): boolean {
  const [slug = "", name = ""] = file.split("/");
  return Object.hasOwn(readPristineStubs(root, slug), name);
}

/** Two names that differ only in what no file's name can hold stay apart. */
function idOf(name: string): string {
  const safe = name
    .normalize("NFC")
    .replace(/[^A-Za-z0-9_-]+/g, "-")
    .slice(0, 60);
  const hash = createHash("sha256").update(name).digest("hex").slice(0, 8);
  return safe === name && name !== "" && !/^(con|prn|aux|nul|com\d|lpt\d)$/i.test(name)
    ? name
    : `${safe}-${hash}`;
}
