/* Searches the index that pages/search-index.ts builds. This module is loaded when the search is first opened. */
import MiniSearch from "minisearch";
import type { SearchEntry } from "#book/pages/search-index.ts";
import { findPhrases, locateWords, splitWords } from "./words.ts";

/** A section that matches a search. */
export interface SearchResult {
  readonly entry: SearchEntry;
  /** The words to mark: the whole phrase if the section has it, and otherwise each word that matched. */
  readonly marks: readonly string[];
  readonly excerpt: string;
  /** The words from the excerpt's first mark on, by which the page finds that mark. It is "" if the title matched. */
  readonly quote: string;
}

/** In this order, the fields are preferred for an excerpt. */
const fields = ["title", "text", "figures", "code"] as const;
const maxResults = 12;
const excerptWords = 26;
const quoteWords = 12;

/** Indexes the entries, and returns a function that searches them, given a wording and the Predict questions that are answered. */
export function createSearch(entries: readonly SearchEntry[]) {
  const index = new MiniSearch({
    fields: [...fields],
    tokenize: splitWords,
    searchOptions: {
      boost: { title: 4, figures: 1.5, code: 0.2 },
      prefix: true,
      fuzzy: 0.15,
      combineWith: "AND",
    },
  });
  // A fold has its section's title, and a search for that mustn't give away our answer.
  const searched = entries.map((entry) => (entry.fold ? { ...entry, title: "" } : entry));
  index.addAll(searched.map((entry, id) => ({ ...entry, id })));
  const plainTexts: string[] = [];
  const readPlain = (id: number) =>
    (plainTexts[id] ??= fields
      .map((field) => ` ${splitWords(searched[id]?.[field] ?? "").join(" ")} `)
      .join("|"));
  return (
    query: string,
    wording: SearchEntry["wording"],
    answered: readonly string[] = [],
  ): SearchResult[] => {
    const known = new Set(answered.map((question) => splitWords(question).join()));
    const isVisible = ({ question, wording: only = wording }: SearchEntry) =>
      only === wording && (question === undefined || known.has(splitWords(question).join()));
    const words = splitWords(query);
    // The reader may not have finished the last word.
    const patterns = [" ", "\\S* "].map((end) => new RegExp(` ${words.join(" ")}${end}`));
    return index
      .search(query, { filter: ({ id }) => isVisible(entries[id] as SearchEntry) })
      .map(({ id, terms, score }) => {
        const [whole, begun] = patterns.map((pattern) => pattern.exec(readPlain(id))?.[0].trim());
        const phrase = words.length > 1 ? (whole ?? begun ?? findReordered(readPlain(id), words)) : undefined;
        const rank = phrase === undefined ? 0 : whole ? 3 : begun ? 2 : 1;
        return { id, marks: phrase ? [phrase] : terms, rank, score: begun ? 4 * score : score };
      })
      .sort((a, b) => b.rank - a.rank || b.score - a.score)
      .slice(0, maxResults)
      .map(({ id, marks }) => ({
        entry: entries[id] as SearchEntry,
        marks,
        ...chooseExcerpt(searched[id] as SearchEntry, marks, words.length),
      }));
  };
}

/** Finds a run of exactly these words in another order, such as "w r > n" for "R + W > N". */
function findReordered(plainText: string, words: readonly string[]): string | undefined {
  const runs = plainText.match(new RegExp(`( (${words.join("|")})){${words.length}}(?= )`, "g")) ?? [];
  return runs.find((run) => words.every((word) => `${run} `.includes(` ${word} `)))?.trim();
}

/** Quotes the sentence that has the most of the marks. If that is the title, the section's start is quoted instead. */
function chooseExcerpt(entry: SearchEntry, marks: readonly string[], wordCount: number) {
  const sentences = fields.flatMap((field) => {
    const pieces = entry[field].split(/(?<=[.?!]) /);
    // A phrase may run on into the next sentence, so the marks are found in the whole field.
    const spans = findPhrases(entry[field], marks);
    let end = 0;
    return pieces.map((piece) => {
      const start = end;
      end += piece.length + 1;
      const own = spans.filter((span) => span.start >= start && span.start < end);
      const distinct = new Set(own.map((span) => entry[field].slice(span.start, span.end).toLowerCase()));
      return { field, start, first: own[0]?.start ?? start, count: Math.min(wordCount, distinct.size) };
    });
  });
  const best = sentences.reduce((a, b) => (b.count > a.count ? b : a));
  const isTitle = best.field === "title";
  const text = isTitle ? entry.text : entry[best.field];
  const { start, first } = isTitle ? { start: 0, first: 0 } : best;
  const before = text.slice(start, first).split(" ");
  const lead = before.slice(-excerptWords / 2);
  const words = (lead.join(" ") + text.slice(first)).split(" ");
  const opening = lead.length < before.length ? "… " : "";
  const excerpt = `${opening}${words.slice(0, excerptWords).join(" ")}${words.length > excerptWords ? " …" : ""}`;
  const quoted = isTitle ? [] : locateWords(text.slice(first)).slice(0, quoteWords);
  return { excerpt, quote: quoted.map(({ word }) => word).join(" ") };
}
