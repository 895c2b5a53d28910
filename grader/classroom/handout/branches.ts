import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { UsageError } from "../../course/chapters.ts";
import { statePath } from "../../course/paths.ts";
import { buildBookArchive } from "./book.ts";
import { buildHandout, selectChapters } from "./build.ts";
import { type GitEntries, type GitEntry, GitRepository } from "./git.ts";
import { collectSecretLines, decodeAsText } from "./leak-scan.ts";

export interface BranchUpdate {
  readonly name: "handout" | "solutions";
  /** Where it is now, and where it was; undefined if there was none. */
  readonly commit: string;
  readonly previousCommit: string | undefined;
  readonly fileCount: number;
}

/**
 * Makes the two branches from the last commit, or moves them on. Each has a history of its own, which shares no commit with that of the
 * course. Where nothing is new, nothing happens. `makeBook` packs the handout's book.
 */
export async function updateBranches(
  root: string,
  chapters?: string,
  makeBook = buildBookArchive,
): Promise<BranchUpdate[]> {
  const repository = new GitRepository(root);
  const source = repository.run(["rev-parse", "HEAD"]);
  for (const name of ["handout", "solutions"] as const) refuseBranch(repository, name);
  const parent = statePath(root);
  mkdirSync(parent, { recursive: true });
  const folder = mkdtempSync(join(parent, "branches-"));
  try {
    repository.exportCommit(source, folder);
    const options = { chapters: selectChapters(folder, chapters), suites: "sealed" } as const;
    const tree = await buildHandout(folder, options, await makeBook(folder, options));
    if (repository.findTip("handout") !== undefined) refuseHistory(repository, folder);
    const numbers = options.chapters.map((slug) => slug.slice(0, 2)).join(", ");
    const ids = repository.writeBlobs([...tree.values()]);
    const entries = [...tree.keys()].map((path, i): [string, GitEntry] => [
      path,
      { mode: "100644", id: ids[i] as string },
    ]);
    return [
      moved(repository, "handout", new Map(entries), `Handout of the chapters ${numbers}`, source),
      moved(repository, "solutions", solved(repository, source), "The workbook, its stubs solved", source),
    ];
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Fails for a branch that is checked out, and for one that this command hasn't made. */
function refuseBranch(repository: GitRepository, name: string): void {
  if (repository.isCheckedOut(name))
    throw new UsageError(
      `The branch ${name} is checked out, and would move under your feet: switch to another one.`,
    );
  const [foreign] = repository.findTip(name) === undefined ? [] : repository.listForeignCommits(name);
  if (foreign !== undefined)
    throw new UsageError(
      `The branch ${name} has a commit that this command did not make (${foreign}): rename the branch, or delete it.`,
    );
}

/** A branch also hands out everything that it ever contained. */
function refuseHistory(repository: GitRepository, folder: string): void {
  const secrets = collectSecretLines(folder, "sealed");
  for (const [object, content] of repository.readAllObjects("handout")) {
    const [leak] = decodeAsText(content).flatMap((text) => secrets.findIn(text));
    if (leak)
      throw new UsageError(
        `The history of the branch handout shows a line of ${leak.origin} (${object}): delete the branch, and publish a new one.`,
      );
  }
}

/** The whole course, with each solution in the place of its stub. */
function solved(repository: GitRepository, source: string): GitEntries {
  const entries = new Map(repository.readEntries(source));
  for (const [path, entry] of [...entries]) {
    const stub = path.replace(/^solutions\//, "exercises/");
    if (stub !== path) entries.set(stub, entry);
  }
  return entries;
}

function moved(
  repository: GitRepository,
  name: BranchUpdate["name"],
  entries: GitEntries,
  message: string,
  source: string,
): BranchUpdate {
  const before = repository.findTip(name);
  const tree = repository.writeTree(entries);
  const fileCount = entries.size;
  if (before !== undefined && repository.run(["rev-parse", `${before}^{tree}`]) === tree)
    return { name, commit: before, previousCommit: before, fileCount };
  const commit = repository.commit(tree, message, before, source);
  repository.moveBranch(name, commit, before);
  return { name, commit, previousCommit: before, fileCount };
}
