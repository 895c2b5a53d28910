import { existsSync, readdirSync, statSync } from "node:fs";
import { isAbsolute, join, relative } from "node:path";

/** Folders laid over one another: a file comes from the first layer that has it. */
export type Overlay = readonly string[];

/** The path of a file in the first layer that has it. */
export function findFile(layers: Overlay, file: string): string | undefined {
  return layers.map((layer) => join(layer, file)).find((path) => existsSync(path));
}

/** They lie beside the work: what is given, and what a learner claims of other work. */
const beside = new Set(["protocol.ts", "properties.ts"]);

/** The names of the work's files in all layers. */
export function listOverlayFiles(layers: Overlay): string[] {
  const names = new Set<string>();
  for (const layer of layers) {
    if (!existsSync(layer)) continue;
    for (const name of readdirSync(layer)) {
      if (name.endsWith(".ts") && !beside.has(name) && !name.endsWith(".d.ts")) names.add(name);
    }
  }
  return [...names].sort();
}

/** A path as a learner would type it: relative to where the command was started, unless it lies elsewhere. */
export function displayPath(path: string): string {
  const fromHere = relative(process.cwd(), path);
  return fromHere.startsWith("..") || isAbsolute(fromHere) ? path : fromHere;
}

export function isFolder(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false;
}
