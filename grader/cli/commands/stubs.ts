import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { pluralize } from "#lib/trace";
import { listChapters, loadRubric, UsageError } from "../../course/chapters.ts";
import { chaptersRoot, exercisePath, suitePath } from "../../course/paths.ts";
import { writeFileAtomic } from "../../report/json.ts";
import { parseArguments } from "../args.ts";

/** For authors: writes each chapter's stubs.json from exercises/. */
export async function command(args: string[]): Promise<number> {
  parseArguments("stubs", args, {}, 0);
  for (const slug of listChapters(chaptersRoot)) {
    const stubs = readStubs(chaptersRoot, slug);
    for (const { part, file } of (await loadRubric(chaptersRoot, slug)).parts) {
      if (!stubs[file])
        throw new UsageError(`exercises/${slug}/${file} is missing, and part ${part} needs it.`);
      if (!Object.values(stubs).some((text) => text.includes(`todo("${part}")`))) {
        throw new UsageError(
          `exercises/${slug} has no todo("${part}"): is this a stub, or a learner's work? Nothing was written.`,
        );
      }
    }
    const path = suitePath(chaptersRoot, slug, "stubs.json");
    const text = stubsText(stubs);
    const isSame = existsSync(path) && readFileSync(path, "utf8") === text;
    if (!isSame) writeFileAtomic(path, text);
    console.log(`${slug}: ${pluralize(Object.keys(stubs).length, "file")}${isSame ? ", as they were" : ""}`);
  }
  return 0;
}

/** What stubs.json must say of the files in exercises/: a check compares the two. */
function stubsText(stubs: { readonly [file: string]: string }): string {
  return `${JSON.stringify(stubs, null, 2)}\n`;
}

export function readStubs(root: string, slug: string): { [file: string]: string } {
  const folder = exercisePath(root, slug);
  const names = readdirSync(folder)
    .filter((name) => name.endsWith(".ts"))
    .sort();
  return Object.fromEntries(names.map((name) => [name, readFileSync(join(folder, name), "utf8")]));
}
