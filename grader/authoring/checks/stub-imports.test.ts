/* Checks that a learner never has to import what the course supplies: each stub already does. */

import { existsSync, readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { getDeclaredName, getImportedName, isTypeOnly, parse } from "#engine/compiler/ast.ts";
import { commonImports } from "#engine/compiler/transforms/unbound-names.ts";
import { readChapterText } from "#engine/course/chapter-text.ts";
import { listCoreChapters, readPristineStubs } from "#engine/course/chapters.ts";
import { projectRoot, solutionPath } from "#engine/course/paths.ts";

/** The imports that only our design needs, or that would give it away, by the chapter's number and the file. */
const designChoices: { readonly [file: string]: readonly string[] } = {
  "04/replica.ts": ["loadMaxCounter"],
  "05/range.ts": ["fnv1a"],
  "05/ring.ts": ["fnv1a"],
  "07/crdts.ts": ["mergeSiblings"],
  "12/pre-vote.ts": ["save"],
  "15/row-groups.ts": ["compareCells"],
  "19/fast-database.ts": ["app"],
  "19/splitting-database.ts": ["app"],
};

/** Matches an instruction such as "import `app` from #lib/sim", but not an import statement. */
const importInstruction = /\bimport\b(?! *(?:type )?[{*])[^.;]{0,60}#(?:lib|protocol)\/[\w-]+/gi;

function listValueImports(text: string): { name: string; from: string }[] {
  return parse(text)
    .body.filter((statement) => statement.type === "ImportDeclaration")
    .flatMap((statement) =>
      statement.specifiers
        .filter((specifier) => !isTypeOnly(statement) && !isTypeOnly(specifier))
        .map((specifier) => ({ name: getImportedName(specifier), from: statement.source.value })),
    );
}

/** Returns whether a stub exports a function that is already written. */
function isGivenFunction(stub: string, name: string): boolean {
  return parse(stub).body.some((statement) => {
    const declaration = statement.type === "ExportNamedDeclaration" ? statement.declaration : undefined;
    const isFunction = declaration?.type === "FunctionDeclaration" && getDeclaredName(declaration) === name;
    return isFunction && !stub.slice(statement.start, statement.end).includes("todo(");
  });
}

describe.each(await listCoreChapters(projectRoot))("%s", (slug) => {
  const stubs = readPristineStubs(projectRoot, slug);
  const solved = Object.keys(stubs)
    .filter((file) => existsSync(solutionPath(projectRoot, slug, file)))
    .map((file) => ({
      file,
      imports: listValueImports(readFileSync(solutionPath(projectRoot, slug, file), "utf8")),
    }));

  test("each stub imports the supplied values that its solution uses, except for design choices", () => {
    for (const { file, imports } of solved) {
      const present = listValueImports(stubs[file] ?? "").map(({ name }) => name);
      const missing = imports
        .filter(({ name, from }) => from.startsWith("#") || isGivenFunction(stubs[from.slice(2)] ?? "", name))
        .flatMap(({ name }) => (present.includes(name) ? [] : name));
      expect.soft(missing, file).toEqual(designChoices[`${slug.slice(0, 2)}/${file}`] ?? []);
    }
  });

  test("the compiler can name the library of each value that the solution imports", () => {
    const imports = solved.flatMap(({ imports }) => imports).filter(({ from }) => from.startsWith("#lib/"));
    expect(commonImports).toMatchObject(Object.fromEntries(imports.map(({ name, from }) => [name, from])));
  });

  test("neither the text nor a stub tells the learner to import anything from a library or a protocol", () => {
    const texts = [readChapterText(projectRoot, slug), ...Object.values(stubs)];
    expect(
      texts.flatMap((text) => text.replace(/\s*\n( *\*)?\s*/g, " ").match(importInstruction) ?? []),
    ).toEqual([]);
  });
});
