/*
 * Finds the other readings of an upload: its work on a chapter, with files that select-files.ts didn't use in place of those that they
 * resemble. None of them counts by itself, but one that earns more holds the mark, so a file can be renamed or moved without being lost.
 */

import { posix } from "node:path";
import { listLayerSlugs, toLayerFiles } from "#engine/course/layers.ts";
import { decodeText } from "#support/decode-text.ts";
import { foldFileName } from "#support/fold-file-name.ts";
import { mapFiles } from "../store/hash.ts";
import {
  type ChapterCatalog,
  formatNames,
  isStub,
  listHelperNames,
  maxSourceBytes,
  packAdvice,
  type SelectedWork,
  type UploadedFile,
  ungradedFileName,
} from "./select-files.ts";

/** Another reading of the work on a chapter. Its `edited` files are those that only this reading uses. */
export interface AlternativeWork extends Pick<SelectedWork, "chapter" | "bytes" | "edited" | "problem"> {
  readonly alternative: string;
}

/** A file that could be the one with this name in a chapter. */
interface Substitute {
  readonly chapter: string;
  readonly name: string;
  readonly file: UploadedFile;
  readonly bytes: Buffer;
  readonly text: string;
  /** Whether it defines one of the stub's exports, or is imported. Otherwise only its name is like the stub's. */
  readonly isLikely: boolean;
}

type ReadFile = Pick<Substitute, "file" | "bytes" | "text">;

/** Each one may have to be graded. */
const maxSubstitutes = 16;

const listExports = (text: string) =>
  Array.from(
    text.matchAll(/^\s*export\s+(?:(?:abstract|async|default)\s+)*(?:class|function\*?|const|let)\s+(\w+)/gm),
    ([, name]) => name,
  );

const getStem = (name: string) => foldFileName(name).replace(/\.ts$/, "");
const isNamedAfter = ({ path }: UploadedFile, name: string) =>
  foldFileName(posix.basename(path)).includes(getStem(name)) && !ungradedFileName.test(posix.basename(path));

/** Returns the alternatives to some works, given all the files of their upload. It throws if one of those can't be read. */
export async function findAlternatives(
  files: readonly UploadedFile[],
  works: readonly SelectedWork[],
  catalog: ChapterCatalog,
): Promise<AlternativeWork[]> {
  const read: ReadFile[] = [];
  // A larger file couldn't be graded under any name.
  for (const file of files.filter(({ isRegular, size }) => isRegular && size <= maxSourceBytes)) {
    const bytes = await file.read();
    const text = decodeText(bytes);
    if (/\bexport\b/.test(text) && !text.includes("\0")) read.push({ file, bytes, text });
  }
  const stubs = Object.entries(catalog.stubs).flatMap(([chapter, own]) =>
    Object.entries(own).map(([name, text]) => ({ chapter, name, exports: listExports(text) })),
  );
  const substitutes = read.flatMap((one) => {
    const defined = listExports(one.text);
    const home = works.find(({ edited }) => edited.includes(one.file))?.chapter;
    let matches = stubs.flatMap(({ chapter, name, exports }) => {
      const isLikely = exports.some((exported) => defined.includes(exported));
      return isLikely || (!home && isNamedAfter(one.file, name)) ? { ...one, chapter, name, isLikely } : [];
    });
    if (matches.some(({ chapter, name }) => isStub(catalog, chapter, name, one.text))) return [];
    const preferences: ((match: Substitute) => boolean)[] = [
      ({ chapter }) => one.text.includes(`#protocol/${chapter}`),
      ({ isLikely }) => isLikely,
      ({ chapter }) => chapter === (home ?? posix.basename(posix.dirname(one.file.path))),
    ];
    for (const isPreferred of preferences)
      if (matches.some(isPreferred)) matches = matches.filter(isPreferred);
    return matches;
  });
  const findWork = (chapter: string) => works.find((work) => work.chapter === chapter);
  const placed = new Set([
    ...works.flatMap(({ sources }) => sources),
    ...substitutes.flatMap((one) => (one.isLikely ? one.file : [])),
  ]);
  const unplaced = read.filter(
    ({ file }) => !placed.has(file) && !ungradedFileName.test(posix.basename(file.path)),
  );
  const own = Object.keys(catalog.stubs).flatMap((chapter) => {
    const ofChapter = substitutes.filter((one) => one.chapter === chapter);
    return combine(chapter, findWork(chapter), ofChapter, unplaced, catalog);
  });
  // A chapter's work includes that on its layers, and so has their alternatives too.
  const withLayers = (work: Pick<SelectedWork, "chapter" | "bytes">, other?: AlternativeWork) => {
    const layers = listLayerSlugs(work.chapter).flatMap((slug) =>
      other?.chapter === slug ? other : (findWork(slug) ?? []),
    );
    return Object.assign({}, work.bytes, ...layers.map(({ chapter, bytes }) => toLayerFiles(chapter, bytes)));
  };
  const layered = works.flatMap((work) =>
    own
      .filter(
        ({ chapter, problem }) =>
          work.edited.length > 0 && !problem && listLayerSlugs(work.chapter).includes(chapter),
      )
      .map((layer) => ({ ...layer, chapter: work.chapter, bytes: withLayers(work, layer) })),
  );
  return [...own.map((one) => (one.problem ? one : { ...one, bytes: withLayers(one) })), ...layered];
}

/** Fills the gaps in a chapter's work, and then tries each other substitute: alone, and with those that are named alike. */
function combine(
  chapter: string,
  work: SelectedWork | undefined,
  ofStubs: readonly Substitute[],
  unplaced: readonly ReadFile[],
  { stubs }: ChapterCatalog,
): AlternativeWork[] {
  const { files = {}, bytes = {} } = work ?? {};
  const texts = [...Object.values(files), ...ofStubs.map(({ text }) => text)];
  const helpers = new Set(
    texts.flatMap(listHelperNames).filter((name) => !Object.hasOwn(stubs[chapter] ?? {}, name)),
  );
  const ofHelpers = [...helpers].flatMap((name) => {
    const named = unplaced.filter(({ file }) => isNamedAfter(file, name));
    // A helper that is missing may have been given any name.
    const strays = name in files ? [] : unplaced;
    return (named.length > 0 ? named : strays).map((one) => ({ ...one, chapter, name, isLikely: true }));
  });
  const all = [...ofStubs, ...ofHelpers].filter(({ name, text }) => files[name] !== text);
  const distinct = [...new Map(all.map((one) => [`${one.name} ${one.text}`, one])).values()];
  if (distinct.length > maxSubstitutes) {
    const labels = formatNames(distinct.map(({ file }) => file.label));
    const problem = `It has too many versions of the files of chapter ${chapter.slice(0, 2)}: ${labels}. ${packAdvice}`;
    return [{ chapter, bytes: {}, edited: distinct.map(({ file }) => file), alternative: labels, problem }];
  }
  const gaps = distinct.filter(({ name, isLikely }) => isLikely && !(name in files));
  const alike = Map.groupBy(all, ({ file, name }) => foldFileName(file.label).replace(getStem(name), ""));
  const readings = [[], ...distinct.map((one) => [one]), ...alike.values()].map((chosen) => {
    const byName = new Map([...gaps, ...chosen].map((one) => [one.name, one]));
    const used = [...byName.values()];
    return {
      chapter,
      bytes: { ...bytes, ...mapFiles(Object.fromEntries(byName), (one) => one.bytes) },
      edited: used.map(({ file }) => file),
      alternative: formatNames(used.map(({ file, name }) => `${file.label} as ${name}`)),
    };
  });
  return [
    ...new Map(
      readings.filter(({ edited }) => edited.length > 0).map((one) => [one.alternative, one]),
    ).values(),
  ];
}
