import { type Reading, type ReadSection, withSection } from "../server/reading-progress.ts";
import { isLocalServer } from "./local-api.ts";

const readingHere = (): Reading => JSON.parse(localStorage.getItem("reading") ?? "{}");

function keep(read: ReadSection): void {
  if (isLocalServer) fetch("./reading.json", { method: "POST", body: JSON.stringify(read) });
  else localStorage.setItem("reading", JSON.stringify(withSection(readingHere(), read)));
}

/** What is on the screen for less time has only been passed on the way to something else. */
const passingMs = 1000;

/** Notes each section of a chapter whose end the reader sees. */
export function noteReading(chapter: string): void {
  const headings = [...document.querySelectorAll("article > h2[id]")];
  const ends = new Map(headings.map((heading) => [endOf(heading), heading.id]));
  const visible = new Set<Element>();
  const seen = new IntersectionObserver((entries) => {
    for (const { target, isIntersecting } of entries) {
      visible.delete(target);
      if (!isIntersecting) continue;
      visible.add(target);
      setTimeout(() => {
        if (!visible.delete(target)) return;
        seen.unobserve(target);
        keep({ chapter, section: ends.get(target) ?? "", of: headings.length });
      }, passingMs);
    }
  });
  for (const end of ends.keys()) seen.observe(end);
}

/** The last element before the next section. */
function endOf(heading: Element): Element {
  let end = heading;
  for (let next = end.nextElementSibling; next && !next.matches("h2, .ask"); next = end.nextElementSibling)
    end = next;
  return end;
}

/** Writes into the list of chapters how much of each the reader has read. */
export async function showReading(): Promise<void> {
  const places = document.querySelectorAll<HTMLElement>(".read[data-chapter]");
  if (places.length === 0) return;
  const reading: Reading = isLocalServer ? await (await fetch("./reading.json")).json() : readingHere();
  for (const place of places) {
    const { read, of } = reading[place.dataset.chapter ?? ""] ?? { read: [], of: 0 };
    place.textContent =
      read.length === 0 ? "" : read.length >= of ? "read" : `${read.length} of ${of} sections read`;
  }
}
