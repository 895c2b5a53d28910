/*
 * Narrows the files that dependencies.ts finds for a part down to pieces, so that work on one part needn't take the
 * tick from another in the same file.
 */
import {
  getChapterImports,
  getFileLayer,
  listLayers,
  resolveImportedFile,
  selectLayerFiles,
} from "../course/layers.ts";
import { listDependencies, readExports } from "./dependencies.ts";
import { linkLayers, listUnfinishedParts } from "./link-layers.ts";
import { type ModulePiece, type PiecedModule, splitModule, toExportTrigger } from "./module-pieces.ts";
import type { SourceFile } from "./submission.ts";

/** Maps the names of a chapter's files, and those of its layers, such as "12-raft/log.ts", to their text. */
export type ChapterFiles = { readonly [file: string]: string };

/** All that can affect the tests of a part. */
export interface PartDependencies {
  readonly pieces: readonly ModulePiece[];
  /** The files that its tests load. */
  readonly imported: readonly string[];
  /** Describes each file that won't load, each name that its file doesn't export, and each export that has moved. */
  readonly irregularities: readonly string[];
}

/** A chapter's modules, linked to those of its layers as the compiler would link them. */
export class ModuleGraph {
  readonly #slug: string;
  readonly #files: ChapterFiles;
  readonly #modules: ReadonlyMap<string, PiecedModule>;
  readonly #stubPieces: readonly ModulePiece[];
  readonly #exports: ChapterFiles;
  readonly #stubExports: ChapterFiles;

  constructor(slug: string, files: ChapterFiles, stubs: ChapterFiles) {
    this.#slug = slug;
    this.#files = files;
    const sources = listSources(files);
    const substituted = listLayers(slug).filter((layer) => {
      const own = sources.filter(({ file }) => getFileLayer(file) === layer.slug);
      return layer.substituteExports && listUnfinishedParts(layer.parts, own).length > 0;
    });
    const split = (source: SourceFile) => {
      const layer = getFileLayer(source.file);
      const names = Object.keys(selectLayerFiles(files, layer)).filter((name) => name !== "index.ts");
      return splitModule(source, { slug: layer ?? slug, files: names, hasLibrary: () => true });
    };
    const running = sources.filter(
      ({ file }) => !substituted.some((layer) => layer.slug === getFileLayer(file)),
    );
    this.#modules = new Map(linkLayers(slug, running, split).map((module) => [module.file, module]));
    this.#stubPieces = listSources(stubs).flatMap((source) => split(source).pieces);
    this.#stubExports = readExports([stubs["index.ts"] ?? ""]);
    this.#exports = { ...this.#stubExports, ...readExports([files["index.ts"] ?? ""]) };
  }

  /** Returns whether a piece is just as the stubs have it. */
  isPristine({ file, name, code }: ModulePiece): boolean {
    return this.#stubPieces.some((stub) => stub.file === file && stub.name === name && stub.code === code);
  }

  /** Returns whether a piece is a function, and the only piece of that name. */
  isSoleFunction({ file, name, isHoisted, origin }: ModulePiece): boolean {
    return isHoisted && !origin && this.#list(file).filter((other) => other.name === name).length === 1;
  }

  /**
   * Finds what a part depends on.
   *
   * @param partFiles The files whose exports count as tested if the chapter has no index.ts.
   * @param neverRuns Tells the functions that the tests are known not to call. What only they use is left out.
   */
  findDependencies(
    part: string,
    partFiles: readonly string[],
    neverRuns: (piece: ModulePiece) => boolean,
  ): PartDependencies {
    const hasIndex = Object.keys(this.#exports).length > 0;
    const exports = hasIndex ? this.#exports : Object.fromEntries(partFiles.map((file) => [file, file]));
    const used = getChapterImports(this.#slug).testedExports?.[part] ?? Object.keys(exports);
    const { relevant, imported } = listDependencies(exports, [...this.#modules.values()], used);
    const tested = used.flatMap((name) => this.#findExport(exports[name], hasIndex ? name : "*"));
    const loading = imported
      .flatMap((file) => this.#list(file))
      .filter((piece) => piece.runsOnLoad || this.#isNewLibraryImport(piece));
    // Another part's file fails on its own, so what it does while loading matters only if that touches these files.
    const meddling = relevant
      .filter((file) => !imported.includes(file))
      .flatMap((file) => this.#list(file))
      .filter(
        (piece) =>
          piece.runsOnLoad &&
          !piece.onlyExtends &&
          [...this.#follow([piece], () => false)].some(({ file }) => imported.includes(file)),
      );
    const reached = this.#follow([...tested, ...loading, ...meddling], neverRuns);
    const moved = used.filter((name) => hasIndex && exports[name] !== this.#stubExports[name]);
    const missing = used.filter((name) => hasIndex && this.#findExport(exports[name], name).length === 0);
    return {
      pieces: relevant.flatMap((file) => this.#list(file)).filter((piece) => reached.has(piece)),
      imported,
      irregularities: [
        ...moved.map((name) => `${name} is in ${exports[name]}`),
        ...missing.map((name) => `${name} is missing`),
        ...imported.flatMap((file) => this.#listLoadProblems(file)),
      ],
    };
  }

  #list(file: string | undefined): readonly ModulePiece[] {
    return this.#modules.get(file ?? "")?.pieces ?? [];
  }

  #findExport(file: string | undefined, name: string): ModulePiece[] {
    const matches = (trigger: string) =>
      name === "*"
        ? trigger.startsWith(toExportTrigger(""))
        : [name, "*"].map(toExportTrigger).includes(trigger);
    return this.#list(file).filter(({ triggers }) => triggers.some(matches));
  }

  /** A misspelled name can keep a file from loading, and only the stubs' names are known to exist. */
  #isNewLibraryImport(piece: ModulePiece): boolean {
    return (
      piece.origin !== undefined &&
      !resolveImportedFile(piece.file, piece.origin.from) &&
      !this.isPristine(piece)
    );
  }

  #listLoadProblems(file: string): string[] {
    const module = this.#modules.get(file);
    if (!module) return [`${file} is missing or substituted`];
    // Nothing is known about a file that can't be parsed, not even what it imports.
    if (module.error && module.pieces.length === 0)
      return [JSON.stringify(Object.entries(this.#files).sort())];
    const problems = module.error ? [`${file} is rejected`] : [];
    for (const { from, names } of module.imports) {
      const target = resolveImportedFile(file, from);
      if (!target && names.length === 0) problems.push(`${file} loads ${from}`);
      for (const [name] of names)
        if (target && this.#findExport(target, name).length === 0) problems.push(`${target} lacks ${name}`);
    }
    return problems;
  }

  #follow(roots: readonly ModulePiece[], neverRuns: (piece: ModulePiece) => boolean): Set<ModulePiece> {
    const reached = new Set(roots);
    // Iterating over a set also visits the items that are added along the way.
    for (const piece of reached) {
      if (neverRuns(piece)) continue;
      const { file, origin, mentions } = piece;
      const targets = origin
        ? this.#findExport(resolveImportedFile(file, origin.from), origin.name)
        : this.#list(file).filter(({ triggers }) => triggers.some((name) => mentions.includes(name)));
      for (const target of targets) reached.add(target);
    }
    return reached;
  }
}

function listSources(files: ChapterFiles): SourceFile[] {
  return Object.entries(files)
    .filter(([file]) => file !== "index.ts" && !/(^|\/)protocol\.ts$/.test(file))
    .map(([file, text]) => ({ file, path: file, text }));
}
