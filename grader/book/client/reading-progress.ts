import { markSectionRead, type ReadingProgress, type ReadSection } from "../server/reading-progress.ts";
import { isLocalServer } from "./local-api.ts";
import { readStoredJson, writeStored } from "./storage.ts";

const readLocalProgress = (): ReadingProgress => readStoredJson("reading") ?? {};

function saveSection(read: ReadSection): void {
  if (isLocalServer) fetch("./reading.json", { method: "POST", body: JSON.stringify(read) });
  else writeStored("reading", markSectionRead(readLocalProgress(), read));
}

/** A section's end must stay visible this long to count as read, so that scrolling past it doesn't. */
const minVisibleMs = 1000;

/** Marks each section of the chapter as read when the reader reaches its end. */
export function trackReading(chapter: string): void {
  const headings = [...document.querySelectorAll("article > h2[id]")];
  const ends = new Map(headings.map((heading) => [findSectionEnd(heading), heading.id]));
  const visible = new Set<Element>();
  const observer = new IntersectionObserver((entries) => {
    for (const { target, isIntersecting } of entries) {
      visible.delete(target);
      if (!isIntersecting) continue;
      visible.add(target);
      setTimeout(() => {
        if (!visible.delete(target)) return;
        observer.unobserve(target);
        saveSection({ chapter, section: ends.get(target) ?? "", of: headings.length });
      }, minVisibleMs);
    }
  });
  for (const end of ends.keys()) observer.observe(end);
}

/** Returns the last element of the section that starts at this heading. */
function findSectionEnd(heading: Element): Element {
  let end = heading;
  for (let next = end.nextElementSibling; next && !next.matches("h2, .quiz"); next = end.nextElementSibling)
    end = next;
  return end;
}

/** Shows each chapter's reading progress in the table of contents. */
export async function showReadingProgress(): Promise<void> {
  const elements = document.querySelectorAll<HTMLElement>(".read[data-chapter]");
  if (elements.length === 0) return;
  const reading: ReadingProgress = isLocalServer
    ? await (await fetch("./reading.json")).json()
    : readLocalProgress();
  for (const element of elements) {
    const { read, of } = reading[element.dataset.chapter ?? ""] ?? { read: [], of: 0 };
    element.textContent =
      read.length === 0 ? "" : read.length >= of ? "read" : `${read.length} of ${of} sections read`;
  }
}
