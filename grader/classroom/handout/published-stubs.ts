/* Finds the earlier versions of the stubs in git. Students may have those, so their lines stay public after a stub changes. */
import { posix } from "node:path";
import { countTodos } from "#engine/compiler/find-todos.ts";
import { folders } from "#engine/course/paths.ts";
import { joinStubLines } from "#engine/course/stub-file.ts";
import { GitRepository } from "#update/git.ts";
import { hashStub, releasedStubs } from "../intake/released-stubs.ts";

/** The distinct texts of each stub, oldest first, by a name such as "08-clocks/vector.ts". */
type StubHistory = Map<string, Set<string>>;

/**
 * Returns the texts of the stubs that were in a release or on the handout branch, or have been committed since the last
 * release, which is all that git knows about a handout in a folder. Someone's answer doesn't count as a stub, even if it
 * was recorded as one. There are none if `root` isn't a git repository.
 */
export function listPublishedStubs(root: string): string[] {
  const repository = GitRepository.tryOpen(root);
  if (!repository) return [];
  const committed = readStubHistory(repository, "HEAD");
  const tip = repository.findTip("handout");
  const handedOut: StubHistory = tip === undefined ? new Map() : readStubHistory(repository, tip);
  const entries = [...repository.readEntries("HEAD")].filter(
    ([path]) => posix.dirname(posix.dirname(path)) === folders.suites && path.endsWith("/stubs.json"),
  );
  const current = new Map(
    [...repository.readFiles(new Map(entries))].flatMap(([path, content]) => parseStubs(path, content)),
  );
  return [...new Set([...committed.keys(), ...handedOut.keys()])].flatMap((name) => {
    const isReleased = (text: string) =>
      releasedStubs.includes(hashStub(posix.dirname(name), posix.basename(name), text));
    const versions = [...(committed.get(name) ?? [])];
    const published = versions.filter(isReleased);
    const later = versions.slice(versions.findLastIndex(isReleased) + 1);
    for (const text of new Set([...later, ...(handedOut.get(name) ?? [])]))
      if (isReleased(text) || !isWithdrawnAnswer(text, published.at(-1), current.get(name)))
        published.push(text);
    return published;
  });
}

/** Returns whether a version lacks a `todo` that both the stub before it and today's have. A missing file counts as having one. */
function isWithdrawnAnswer(text: string, previous: string | undefined, current: string | undefined): boolean {
  if (text === previous || text === current) return false;
  return [previous, current].every((stub) => countTodos(text) < (stub === undefined ? 1 : countTodos(stub)));
}

function readStubHistory(repository: GitRepository, commit: string): StubHistory {
  const history: StubHistory = new Map();
  for (const [path, content] of repository.readVersions(commit, `${folders.suites}/*/stubs.json`))
    for (const [name, text] of parseStubs(path, content))
      history.set(name, (history.get(name) ?? new Set<string>()).add(text));
  return history;
}

function parseStubs(path: string, content: Buffer): [name: string, text: string][] {
  const slug = posix.basename(posix.dirname(path));
  try {
    return Object.entries(joinStubLines(JSON.parse(String(content)))).map(([file, text]) => [
      `${slug}/${file}`,
      text,
    ]);
  } catch {
    // No handout can have been built from a damaged file, such as one with conflict markers.
    return [];
  }
}
