import { posix } from "node:path";

/**
 * The modules of lib that each may import. A module that is not here may import none; what stands higher stands
 * on what stands lower, and never the other way.
 */
const below: { readonly [module: string]: readonly string[] } = {
  random: [],
  exercise: [],
  sim: ["random", "exercise"],
  history: ["sim", "random"],
  log: ["sim", "random"],
  sql: ["sim"],
  trace: ["nemesis", "history", "sim", "random"],
  nemesis: ["history", "sim", "random", "exercise"],
  check: ["history", "sim", "random"],
  explore: ["check", "history", "sim", "random", "exercise"],
};

/** The rooms of the grader. Each imports only rooms that stand before it, so that the way of the data is a straight one. */
const rooms =
  "build course work fork picture report run sandbox suite replay ask claims real log text book handout tab checks benchmarks class commands".split(
    " ",
  );

/** Why a file may not import something: a sentence, or nothing if it may. */
export function mayImport(path: string, from: string): string | undefined {
  const [top = "", folder = ""] = path.split("/");
  const [kind = "", name = ""] = from.split("/");
  if (
    top === "lib" &&
    from.startsWith("../") &&
    posix.join(posix.dirname(path), from).startsWith(`lib/${folder}/`)
  )
    return undefined;
  if (from.startsWith("./"))
    return /\.tsx?$/.test(from) ? undefined : "write the file's whole name, with .ts";
  switch (top) {
    case "lib":
      return libMay(folder, kind, name);
    case "exercises":
    case "solutions":
      if (kind === "#lib" || from === `#protocol/${folder}`) return undefined;
      return `${top} import #lib, #protocol/${folder} and their own folder`;
    case "chapters":
      return kind === "#work"
        ? "the pages show the protocol and lib; the work is loaded by the reader"
        : undefined;
    default:
      return graderMay(path, folder, from, kind);
  }
}

function libMay(module: string, kind: string, name: string): string | undefined {
  if (kind !== "#lib") return "lib imports no package, nothing of Node's, and nothing above it";
  if (name === module) return "inside a module, import ./file.ts";
  const allowed = below[module] ?? [];
  return allowed.includes(name)
    ? undefined
    : `lib/${module} may import ${allowed.join(", ") || "no other module"}`;
}

function graderMay(path: string, folder: string, from: string, kind: string): string | undefined {
  // Wrong and right answers are laid over solutions, and import what those import.
  const [, answersOf] = /^grader\/(\d\d-[a-z0-9-]+)\/(wrong|right)\//.exec(path) ?? [];
  if (answersOf !== undefined) {
    return kind === "#lib" || from === `#protocol/${answersOf}`
      ? undefined
      : "an answer imports what a solution imports";
  }
  // They measure the solutions, whatever a learner has in exercises/.
  if (folder === "benchmarks") return undefined;
  if (/(exercises|solutions)\//.test(from) && from.startsWith(".."))
    return "work is imported as #work/NN-slug";
  const [, other = ""] = posix.join(posix.dirname(path), from).split("/");
  if (from.startsWith("../") && rooms.includes(folder) && rooms.indexOf(other) > rooms.indexOf(folder))
    return `grader/${folder} stands before grader/${other}, and imports only what stands before it`;
  const isChapter = /^\d\d-/.test(folder);
  if (kind === "#work" && !(isChapter && from === `#work/${folder}`))
    return "only a chapter's own suite imports its work";
  if (!/\/(scenarios|explorations)\.ts$|^grader\/\d\d-[^/]+\/cluster\//.test(path)) return undefined;
  // So that the grader, a replay, a page and a real process run the very same thing.
  return kind === "#lib" || from === `#protocol/${folder}`
    ? undefined
    : "scenarios import #lib, their #protocol, and what stands in cluster/";
}
