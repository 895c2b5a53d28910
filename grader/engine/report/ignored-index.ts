import { readFileSync } from "node:fs";
import { displayPath } from "#support/files.ts";
import { tryParse } from "../compiler/ast.ts";
import { findFile, type Overlay } from "../compiler/overlay.ts";
import { isSafeToParse } from "../compiler/parser-trial.ts";

/** Returns a notice if a submission's index.ts has code that never runs. Only its re-exports by name are read. */
export function findIgnoredIndexCode(overlay: Overlay): string | undefined {
  const path = findFile(overlay, "index.ts");
  const text = path === undefined ? "" : readFileSync(path, "utf8");
  const ignored = (isSafeToParse(text) ? tryParse(text) : undefined)?.body.find(
    (node) => !(node.type === "ExportNamedDeclaration" && node.source) && node.type !== "EmptyStatement",
  );
  if (path === undefined || !ignored) return undefined;
  const line = text.slice(0, ignored.start).split("\n").length;
  return (
    `${displayPath(path)}:${line} is ignored, because index.ts never runs. Move its code to another file, ` +
    'and keep only lines such as export { Server } from "./server.ts".'
  );
}
