/* Extracts the text that client/search/results.ts searches. */
import { isDeepStrictEqual } from "node:util";
import type { Token } from "markdown-it";
import { type CourseWording, selectWording } from "./course-wording.ts";
import { type ParsedPage, terminalCaption } from "./markdown.tsx";
import { getNotes, readFence, readPlainText, splitSections } from "./tokens.ts";

/** A section of the book, or a fold in one. */
export interface SearchEntry {
  /** Its address. */
  readonly id: string;
  readonly chapter: string;
  readonly title: string;
  /** The title of the fold, if it is one. */
  readonly fold?: string;
  /** For the answer to a Predict box, the question. Only a reader who has answered that may find it. */
  readonly question?: string;
  /** The prose, the captions of the live figures, and the code blocks and tables. */
  readonly text: string;
  readonly figures: string;
  readonly code: string;
  /** The only readers who see this text, unless all do. */
  readonly wording?: CourseWording;
}

/** Lists a page's entries in the search index. A section that the short course words differently has one for each wording. */
export function listSearchEntries(name: string, page: ParsedPage): SearchEntry[] {
  const tokens = page.tokens.flatMap((token) => [token, ...(getNotes(token).searchable ?? [])]);
  const [full = [], short = []] = (["full", "short"] as const).map((wording) =>
    listEntries(name, page.title, selectWording(tokens, wording)),
  );
  const isIn = (entries: readonly SearchEntry[], entry: SearchEntry) =>
    entries.some((other) => isDeepStrictEqual(other, entry));
  return [
    ...full.map((entry) => (isIn(short, entry) ? entry : { ...entry, wording: "full" as const })),
    ...short.filter((entry) => !isIn(full, entry)).map((entry) => ({ ...entry, wording: "short" as const })),
  ];
}

/** Lists one entry for each section, and another for each of its folds. */
function listEntries(name: string, chapter: string, all: readonly Token[]): SearchEntry[] {
  const sections = splitSections(all, "h1", "h2", "h3").filter(({ id }) => id !== "");
  return sections.flatMap(({ id, title, tokens }) => {
    const createEntry = (anchor: string, body: readonly Token[]) => ({
      id: `${name}.html#${anchor}`,
      chapter,
      title,
      ...readFields(body),
    });
    const shown: Token[] = [];
    const folds = new Map<string, { fold: string; body: Token[] }>();
    let body = shown;
    for (const token of tokens.slice(3)) {
      if (token.type === "fold_open") {
        const foldId = String(token.attrGet("id"));
        body = folds.get(foldId)?.body ?? [];
        folds.set(foldId, { fold: token.content, body });
      }
      if (token.type === "fold_close") body = shown;
      body.push(token);
    }
    // Its own entry links to a folded passage, which opens it.
    const folded = [...folds].map(([foldId, { fold, body }]) => ({ ...createEntry(foldId, body), fold }));
    const answers = tokens
      .flatMap((token) => getNotes(token).prediction ?? [])
      .map(({ question, answer }) => ({ ...createEntry(id, answer), fold: "Answer", question }));
    return [createEntry(id, shown), ...folded, ...answers];
  });
}

/** Sorts text into prose, captions and code. Like code, a table makes a poor excerpt in a search result. */
function readFields(tokens: readonly Token[]) {
  const text: string[] = [];
  const figures: string[] = [];
  const code: string[] = [];
  let isInTable = false;
  for (const token of tokens) {
    const { attributes } = readFence(token);
    if (attributes.has("trace") || attributes.has("puzzle")) continue;
    if (token.tag === "table") isInTable = token.type === "table_open";
    else if (attributes.has("live")) figures.push(token.content);
    else if (token.type === "code_block") code.push(terminalCaption, token.content);
    else if (token.type === "fence") code.push(attributes.get("quote")?.split("#")[0] ?? "", token.content);
    else (isInTable ? code : text).push(readPlainText(token));
  }
  const join = (pieces: string[]) => pieces.join(" ").replace(/\s+/g, " ").trim();
  return { text: join(text), figures: join(figures), code: join(code) };
}
