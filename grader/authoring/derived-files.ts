/* Rewrites the lines of handwritten files that only repeat what another file says. Each function returns the files that would change. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import MagicString from "magic-string";
import { updateSafetySentence } from "#book/text/lint-chapter.ts";
import { formatPartFacts } from "#book/text/lint-lessons.ts";
import { getDeclaredName, getLiteralValue, parse, tryParse, walk } from "#engine/compiler/ast.ts";
import { listOverlayFiles } from "#engine/compiler/overlay.ts";
import { listDeclarations } from "#engine/compiler/restore-part.ts";
import { listChapterFiles } from "#engine/course/chapter-text.ts";
import { chapterPath, exercisePath, solutionPath, suitePath } from "#engine/course/paths.ts";
import type { Rubric } from "#engine/course/rubric.ts";
import { readTextFile } from "#support/text-file.ts";

/** The new content of a file. Code still needs formatting. */
export interface DerivedFile {
  readonly path: string;
  readonly text: string;
  /** A clause that says what is out of date. */
  readonly reason: string;
}

function derive(path: string, reason: string, rewrite: (text: string) => string): DerivedFile[] {
  if (!existsSync(path)) return [];
  const old = readTextFile(path);
  const text = rewrite(old);
  return text === old ? [] : [{ path, text, reason }];
}

/** Derives the line of facts under each part's heading, and the sentence that lists the safety invariants, where the text has them. */
export function deriveChapterText(root: string, rubric: Rubric): DerivedFile[] {
  return listChapterFiles(root, rubric.chapter).flatMap((file) =>
    derive(
      chapterPath(root, file),
      "a part's line of facts or the list of safety invariants has changed",
      (text) =>
        updateSafetySentence(text, rubric).replace(
          /(?<=^## (\d\d\.\d+) .*\n\n)\*(.* · )?[\d.]+ points( · .*)?\*$/gm,
          (line, name) => {
            const part = rubric.parts.find((each) => each.part === name);
            return part ? formatPartFacts(part) : line;
          },
        ),
    ),
  );
}

/** Adds to the index.ts of the stubs and of the solution whatever else the protocol's `Exercise` lists and one of their files exports. */
export function deriveIndexes(root: string, slug: string): DerivedFile[] {
  const protocol = tryParse(readTextFile(exercisePath(root, slug, "protocol.ts")));
  const exercise = protocol && listDeclarations(protocol).get("Exercise");
  const members = exercise?.type === "TSInterfaceDeclaration" ? exercise.body.body : [];
  const names = members.flatMap((member) => getDeclaredName(member) ?? []);
  return [exercisePath(root, slug), solutionPath(root, slug)].flatMap((folder) =>
    derive(join(folder, "index.ts"), "it lacks an export that `Exercise` lists", (text) => {
      const missing = names.filter((name) => !text.split(/"[^"]*"|\W/).includes(name));
      const lines = missing.flatMap((name) => {
        const declaration = new RegExp(`^export \\w+ ${name}\\b`, "m");
        const file = listOverlayFiles([folder]).find((each) =>
          declaration.test(readTextFile(join(folder, each))),
        );
        return file ? `export { ${name} } from "./${file}";\n` : [];
      });
      return text + lines.join("");
    }),
  );
}

/** Sets a part's `order` or its `stepFiles` in rubric.ts. */
export function deriveRubric(
  root: string,
  slug: string,
  part: string,
  field: "order" | "stepFiles",
  value: object,
): DerivedFile[] {
  const property = `${field}: ${JSON.stringify(value)}`;
  return derive(suitePath(root, slug, "rubric.ts"), `the steps of ${part} need ${property}`, (text) => {
    const code = new MagicString(text);
    walk(parse(text), (node) => {
      if (node.type !== "ObjectExpression") return;
      const [id, file, old] = ["part", "file", field].map((name) =>
        node.properties.find((each) => getDeclaredName(each) === name),
      );
      if (id?.type !== "Property" || getLiteralValue(id.value) !== part) return;
      if (old) code.overwrite(old.start, old.end, property);
      else code.appendLeft((file ?? id).end, `, ${property}`);
    });
    return code.toString();
  });
}
