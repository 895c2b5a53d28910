import MiniSearch from "minisearch";

interface Entry {
  readonly id: string;
  readonly chapter: string;
  readonly title: string;
  readonly text: string;
}

let index: Promise<MiniSearch<Entry>> | undefined;
const entries = new Map<string, Entry>();

async function loadIndex(): Promise<MiniSearch<Entry>> {
  const search = new MiniSearch<Entry>({
    fields: ["title", "text"],
    searchOptions: { boost: { title: 4 }, prefix: true, fuzzy: 0.15, combineWith: "AND" },
  });
  const all = (await (await fetch("./search.json")).json()) as Entry[];
  for (const entry of all) entries.set(entry.id, entry);
  search.addAll(all);
  return search;
}

/** Loads the search index if necessary, and connects it to the dialog's input and result list. */
export async function attachSearch(dialog: HTMLDialogElement): Promise<void> {
  index ??= loadIndex();
  const search = await index;
  const [input, list] = [dialog.querySelector("input"), dialog.querySelector("ol")];
  if (!input || !list) return;
  dialog.onclick = ({ target }) => {
    if (target === dialog) dialog.close();
  };
  const showResults = () => {
    list.replaceChildren(
      ...search
        .search(input.value)
        .slice(0, 12)
        .map(({ id, terms }) => {
          const { chapter, title, text } = entries.get(id) as Entry;
          const start = Math.max(0, text.toLowerCase().indexOf(terms[0] ?? "") - 50);
          const link = Object.assign(document.createElement("a"), { href: id });
          const excerpt = document.createElement("span");
          excerpt.textContent = `${start > 0 ? "…" : ""}${text.slice(start, start + 150)}…`;
          const heading = document.createElement("b");
          heading.textContent = title === chapter ? title : `${chapter} › ${title}`;
          link.append(heading, excerpt);
          link.onclick = () => dialog.close();
          const item = document.createElement("li");
          item.append(link);
          return item;
        }),
    );
  };
  input.oninput = showResults;
  showResults(); // The reader may have typed while the index was loading.
  dialog.onkeydown = (event) => {
    const direction = event.key === "ArrowDown" ? 1 : event.key === "ArrowUp" ? -1 : 0;
    if (direction === 0) return;
    event.preventDefault();
    const links = [...list.querySelectorAll("a")];
    links[Math.max(0, links.indexOf(document.activeElement as HTMLAnchorElement) + direction)]?.focus();
  };
}
