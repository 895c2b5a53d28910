import { render } from "preact";
import "./figures.css";
import type { Figure } from "./frame.tsx";

type Chapter = { readonly figures: { readonly [name: string]: Figure } };
const chapters = import.meta.glob("./chapters/*.tsx") as { readonly [path: string]: () => Promise<Chapter> };

/** Puts a live figure where the text has a place for it: `data-live="12/cut-leader"`. What stood there stays for paper. */
export async function mount(place: HTMLElement): Promise<void> {
  const [number = "", name = ""] = (place.dataset.live ?? "").split("/");
  const path = Object.keys(chapters).find((it) => it.startsWith(`./chapters/${number}-`));
  const figure = path && (await chapters[path]?.())?.figures[name];
  if (!path || !figure) throw new Error(`The text has a figure ${place.dataset.live}, and there is none`);
  const live = document.createElement("div");
  place.append(live);
  place.classList.add("is-live");
  render(
    <figure.View slug={path.slice("./chapters/".length, -".tsx".length)} figure={`${number}/${name}`} />,
    live,
  );
}
