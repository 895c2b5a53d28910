import { handoutManifestFile, listChapters } from "#engine/course/chapters.ts";
import { folders } from "#engine/course/paths.ts";
import { parseManifest } from "#engine/course/releases/handout-manifest.ts";
import { joinWords } from "#lib/text";
import { UsageError } from "#support/usage-error.ts";
import { type GitEntries, type GitEntry, GitRepository } from "#update/git.ts";
import { buildBookArchive } from "./book.ts";
import { buildOrReuseHandout } from "./cached-build.ts";
import { checkGeneratedFiles } from "./check-generated.ts";
import { collectSecretLines, findLeaksInHistory, isSolutionNote, type SecretLines } from "./leak-scan.ts";
import { listPublishedStubs } from "./published-stubs.ts";
import { withScratchFolder } from "./scratch-folder.ts";
import { type HandoutSelection, selectWork } from "./select-work.ts";

/** The outcome of updating one generated branch. */
export interface BranchUpdate {
  readonly name: "handout" | "solutions";
  /** The branch's new tip. */
  readonly commit: string;
  /** The tip before the update, or undefined if the branch is new. */
  readonly previousCommit: string | undefined;
  readonly fileCount: number;
}

/**
 * Creates or advances the `handout` and `solutions` branches from HEAD. Neither shares any history with the course, so
 * learners can't reach a solution through git. A branch whose content is unchanged gets no new commit.
 * It prints a note on anything in the commit that students won't get.
 */
export async function updateBranches(
  root: string,
  selection: HandoutSelection = {},
  buildBook = buildBookArchive,
): Promise<BranchUpdate[]> {
  const repository = new GitRepository(root);
  const source = repository.run(["rev-parse", "HEAD"]);
  for (const name of ["handout", "solutions"] as const) assertBranchIsOurs(repository, name);
  return await withScratchFolder(root, async (folder) => {
    repository.exportCommit(source, folder);
    const options = { ...(await selectCommittedWork(root, folder, selection)), suites: "sealed" } as const;
    if (selection.chapters === undefined) assertNoNewChapters(repository, options.chapters);
    const notes = await checkGeneratedFiles(folder, options.chapters, "Then commit, and build again.");
    const published = listPublishedStubs(root);
    const tree = await buildOrReuseHandout(folder, options, published, buildBook);
    if (repository.findTip("handout") !== undefined) {
      console.error("Scanning the history of the branch handout for leaks");
      assertHistoryHasNoLeaks(repository, collectSecretLines(folder, options.suites, published));
    }
    const numbers = options.chapters.map((slug) => slug.slice(0, 2)).join(", ");
    const ids = repository.writeBlobs([...tree.values()]);
    const entries = [...tree.keys()].map((path, i): [string, GitEntry] => [
      path,
      { mode: "100644", id: ids[i] as string },
    ]);
    for (const line of notes) console.log(line);
    return [
      commitToBranch(repository, "handout", new Map(entries), `Handout for chapters ${numbers}`, source),
      commitToBranch(
        repository,
        "solutions",
        replaceStubsWithSolutions(repository, source),
        "The workbook with all exercises solved",
        source,
      ),
    ];
  });
}

/** Selects the work from the `exported` commit. If only the working tree has it, the selection isn't what is wrong. */
async function selectCommittedWork(root: string, exported: string, selection: HandoutSelection) {
  try {
    return await selectWork(exported, selection);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    const { chapters } = await selectWork(root, selection);
    const committed = listChapters(exported);
    const absent = chapters.filter((slug) => !committed.includes(slug));
    throw new UsageError(
      `Branches are built from your last commit, which lacks ${joinWords(absent) || "a chapter or a part that you assigned"}. ` +
        "Add the new files with `git add`, commit them, and build again.",
    );
  }
}

/** A chapter stays in the branch's history for good, so forgetting an option must not release one. */
function assertNoNewChapters(repository: GitRepository, chapters: readonly string[]): void {
  const tip = repository.findTip("handout");
  if (tip === undefined) return;
  const released = parseManifest(repository.run(["show", `${tip}:${handoutManifestFile}`])).chapters;
  const listNumbers = (slugs: readonly string[]) => slugs.map((slug) => slug.slice(0, 2));
  const added = chapters.filter((slug) => !released.includes(slug));
  if (added.length > 0)
    throw new UsageError(
      `Nothing was changed, because this would release ${joinWords(listNumbers(added))}, which the branch handout doesn't have yet. ` +
        "Name all the chapters that students should get, and pass --class again if you did before. " +
        `They now have --chapters="${listNumbers(released)}".`,
    );
}

/** Throws if the branch is checked out, or if it has a commit that this command didn't create. */
function assertBranchIsOurs(repository: GitRepository, name: string): void {
  if (repository.isCheckedOut(name))
    throw new UsageError(
      `The branch ${name} is checked out, so it can't be updated. Switch to another branch first.`,
    );
  const [foreign] = repository.findTip(name) === undefined ? [] : repository.listForeignCommits(name);
  if (foreign !== undefined)
    throw new UsageError(
      `The branch ${name} has a commit that this command didn't create (${foreign}). Rename or delete the branch.`,
    );
}

/** Scans every object in the handout branch's history, because a clone receives old versions too. */
function assertHistoryHasNoLeaks(repository: GitRepository, secrets: SecretLines): void {
  const [leak] = findLeaksInHistory(repository.readAllObjects("handout"), secrets);
  if (leak)
    throw new UsageError(
      `The history of the branch handout leaks a line of ${leak.origin} (${leak.object}):\n  ${leak.line}\n` +
        `If the line gives nothing away, reword it in ${leak.origin}. Otherwise, run \`git branch -D handout\`, build again, ` +
        "and push with --force. Existing clones will still have the line.",
    );
}

/** Returns the files of the `source` commit, with each solution copied over its stub. The notes and settings stay where they are. */
function replaceStubsWithSolutions(repository: GitRepository, source: string): GitEntries {
  const entries = new Map(repository.readEntries(source));
  for (const [path, entry] of [...entries]) {
    const stub = path.replace(new RegExp(`^${folders.solutions}/(?=.+/)`), `${folders.exercises}/`);
    if (stub !== path && !isSolutionNote(path)) entries.set(stub, entry);
  }
  return entries;
}

function commitToBranch(
  repository: GitRepository,
  name: BranchUpdate["name"],
  entries: GitEntries,
  message: string,
  source: string,
): BranchUpdate {
  const previousCommit = repository.findTip(name);
  const tree = repository.writeTree(entries);
  const fileCount = entries.size;
  if (previousCommit !== undefined && repository.run(["rev-parse", `${previousCommit}^{tree}`]) === tree)
    return { name, commit: previousCommit, previousCommit, fileCount };
  const commit = repository.writeCommit(tree, message, previousCommit, source);
  repository.moveBranch(name, commit, previousCommit);
  return { name, commit, previousCommit, fileCount };
}
