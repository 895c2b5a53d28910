import { existsSync } from "node:fs";
import { type CodeDeclaration, splitIntoDeclarations } from "#engine/compiler/declarations.ts";
import { listChapters, readPristineStubs } from "#engine/course/chapters.ts";
import { exercisePath, suitePath } from "#engine/course/paths.ts";
import { listPartFiles, type PartRubric } from "#engine/course/rubric.ts";
import { joinWords } from "#lib/text";
import { readTextFile } from "#support/text-file.ts";

/** Returns a declaration's name without its class, as a hint writes it. */
const getShortName = ({ name }: CodeDeclaration) => name.slice(name.lastIndexOf(".") + 1);

/**
 * Returns a paragraph for each of a part's files that lacks something which its stub declares and `hint` names. That
 * happens if the learner has restructured the file, or if an update held back new code that clashed with theirs.
 */
export function describeMissingDeclarations(root: string, rubric: PartRubric, hint: string): string[] {
  if (!hint.includes("`")) return [];
  const slug = listChapters(root).find((name) => name.startsWith(rubric.part.slice(0, 2)));
  if (slug === undefined || !existsSync(suitePath(root, slug, "stubs.json"))) return [];
  const stubs = readPristineStubs(root, slug);
  return listPartFiles(rubric).flatMap((file) => {
    const path = exercisePath(root, slug, file);
    const declared = splitIntoDeclarations(file, existsSync(path) ? readTextFile(path) : "").map(
      getShortName,
    );
    const missing = splitIntoDeclarations(file, stubs[file] ?? "")
      .filter(({ kind, name }) => kind !== "import" && name !== "")
      .map(getShortName)
      .filter((name) => hint.includes(`\`${name}\``) && !declared.includes(name))
      .map((name) => `\`${name}\``);
    if (missing.length === 0) return [];
    return (
      `The current stub has ${joinWords([...new Set(missing)])}, but your ${file} doesn't. You can apply this hint to ` +
      `your own design, or back up the file and start it again from that stub: npm run reset ${slug}/${file}`
    );
  });
}
