import MiniSearch from "minisearch";

interface Entry {
  readonly id: string;
  readonly chapter: string;
  readonly title: string;
  readonly text: string;
}

let index: Promise<MiniSearch<Entry>> | undefined;
const entries = new Map<string, Entry>();

async function load(): Promise<MiniSearch<Entry>> {
  const search = new MiniSearch<Entry>({
    fields: ["title", "text"],
    searchOptions: { boost: { title: 4 }, prefix: true, fuzzy: 0.15, combineWith: "AND" },
  });
  const all = (await (await fetch("./search.json")).json()) as Entry[];
  for (const entry of all) entries.set(entry.id, entry);
  search.addAll(all);
  return search;
}

export async function open(dialog: HTMLDialogElement): Promise<void> {
  index ??= load();
  const search = await index;
  const [input, list] = [dialog.querySelector("input"), dialog.querySelector("ol")];
  if (!input || !list) return;
  dialog.onclick = ({ target }) => {
    if (target === dialog) dialog.close();
  };
  const show = () => {
    list.replaceChildren(
      ...search
        .search(input.value)
        .slice(0, 12)
        .map(({ id, terms }) => {
          const { chapter, title, text } = entries.get(id) as Entry;
          const at = Math.max(0, text.toLowerCase().indexOf(terms[0] ?? "") - 50);
          const link = Object.assign(document.createElement("a"), { href: id });
          const words = document.createElement("span");
          words.textContent = `${at > 0 ? "…" : ""}${text.slice(at, at + 150)}…`;
          const head = document.createElement("b");
          head.textContent = title === chapter ? title : `${chapter} › ${title}`;
          link.append(head, words);
          link.onclick = () => dialog.close();
          const item = document.createElement("li");
          item.append(link);
          return item;
        }),
    );
  };
  input.oninput = show;
  show(); // A quick reader has typed before the index was there.
  dialog.onkeydown = (event) => {
    const way = event.key === "ArrowDown" ? 1 : event.key === "ArrowUp" ? -1 : 0;
    if (way === 0) return;
    event.preventDefault();
    const links = [...list.querySelectorAll("a")];
    links[Math.max(0, links.indexOf(document.activeElement as HTMLAnchorElement) + way)]?.focus();
  };
}
