/* A class grades with its own lib/ and protocols, so points that depend on a student's edits to them would be false. */

import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { joinWords } from "#lib/text";
import { readTextFile } from "#support/text-file.ts";
import { UsageError } from "#support/usage-error.ts";
import { getName, isAstNode, ParseError, parse } from "../compiler/ast.ts";
import { stripTypes } from "../compiler/transforms/strip-types.ts";
import { listChapters, readPristineStubs } from "../course/chapters.ts";
import { listLayerSlugs, toExercisePath } from "../course/layers.ts";
import { folders } from "../course/paths.ts";
import {
  type FileHashes,
  type FileTree,
  hashContent,
  readManifest,
} from "../course/releases/handout-manifest.ts";

/**
 * Checks that a chapter would be graded with the lib/ and the protocols that were handed out. Only a handout is checked,
 * because a clone belongs to no class, and may be a maintainer's.
 *
 * @throws UsageError if one of them has been edited.
 */
export function assertHandoutIsUnedited(root: string, slug: string): void {
  const manifest = readManifest(root);
  if (!manifest) return;
  // A handout has no stubs for a layer that it omits, so only the hash of that protocol is known.
  const omitted = listLayerSlugs(slug).filter((layer) => !listChapters(root).includes(layer));
  const protocols = omitted.map((layer) => toExercisePath(layer, "protocol.ts"));
  const edited = Object.entries(manifest.files).flatMap(([path, hash]) => {
    if (!(path.startsWith(`${folders.lib}/`) && path.endsWith(".ts")) && !protocols.includes(path)) return [];
    const file = join(root, path);
    if (!existsSync(file)) return path;
    if (hashContent(readFileSync(file)) === hash) return [];
    return hashCode(readTextFile(file)) === manifest.code?.[path] ? [] : path;
  });
  if (edited.length > 0)
    throw new UsageError(
      `You have changed ${joinWords(edited)}, but a class grades with the original, so your points here could be wrong. ` +
        "Move any code that you need into your own files. Then undo the changes, or copy the original from a new " +
        "download of the handout.",
    );
  assertProtocolsAreUnedited(root, slug);
}

/**
 * Checks the protocols of a chapter and its layers. Comments, layout and types may differ, since they don't run.
 *
 * @throws UsageError if the rest of one differs from its stub.
 */
export function assertProtocolsAreUnedited(root: string, slug: string): void {
  for (const chapter of listChapters(root).filter(
    (name) => name === slug || listLayerSlugs(slug).includes(name),
  )) {
    const path = toExercisePath(chapter, "protocol.ts");
    const original = readPristineStubs(root, chapter)["protocol.ts"] ?? "";
    const current = existsSync(join(root, path)) ? readTextFile(join(root, path)) : "";
    if (current === original || hashCode(current) === hashCode(original)) continue;
    throw new UsageError(
      `You have changed the code in ${path}, but a class grades with the original, so your points here could be wrong. ` +
        `Move any constant or function that you need into your own files. Then restore it, with a backup: npm run reset ${path}`,
    );
  }
}

/** Returns the `code` of a handout's manifest. */
export function hashSuppliedCode(tree: FileTree): FileHashes {
  const isSupplied = (path: string) =>
    path.startsWith(`${folders.lib}/`) ? path.endsWith(".ts") : path.endsWith("/protocol.ts");
  const supplied = [...tree].filter(([path]) => isSupplied(path));
  return Object.fromEntries(supplied.map(([path, content]) => [path, hashCode(String(content))]));
}

/** Hashes a module without what an editor may change as it saves: layout, quotes and imports. Nor do comments and types count. */
function hashCode(text: string): string {
  const normalize = function (this: { computed?: boolean }, key: string, value: unknown): unknown {
    if (["start", "end", "raw"].includes(key)) return undefined;
    if (key === "key" && !this.computed && isAstNode(value) && value.type !== "PrivateIdentifier")
      return value.type === "Literal" ? String(value.value) : getName(value);
    return typeof value === "bigint" ? `${value}n` : value;
  };
  try {
    // Stripping leaves an empty statement in place of some types.
    const statements = parse(stripTypes(text)).body.filter(
      ({ type }) => type !== "EmptyStatement" && type !== "ImportDeclaration",
    );
    return hashContent(Buffer.from(JSON.stringify(statements, normalize)));
  } catch (error) {
    if (error instanceof ParseError) return hashContent(Buffer.from(text));
    throw error;
  }
}
