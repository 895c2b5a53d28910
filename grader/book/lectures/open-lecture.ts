/* Turns lectures.html into the presentation or the recitation sheet that its URL names. */
import type { RecitationWeek } from "../pages/lectures.ts";
import { buildSlides } from "./build-slides.ts";
import { loadLectureText } from "./chapter-passages.ts";
import { Presentation, renderSlides } from "./deck.ts";
import { showRecitation } from "./recitation.ts";

/** Opens `?slides=12-raft`, optionally with `&parts=12.1,12.2` and `&print`, or `?sheet=10-3`. `&key` adds the answers to either. */
export async function openLecture(): Promise<void> {
  const query = new URLSearchParams(location.search);
  const slug = query.get("slides");
  const sheet = query.get("sheet");
  try {
    if (slug !== null) {
      const text = await loadLectureText(slug, query.get("parts")?.split(","));
      const slides = buildSlides(text);
      const elements = renderSlides(text.title, slides);
      if (query.has("key")) for (const slide of elements) slide.classList.add("is-answered");
      if (!query.has("print")) new Presentation(slides, elements);
    } else if (sheet !== null) {
      const weeks: RecitationWeek[] = JSON.parse(document.querySelector("#weeks")?.textContent ?? "[]");
      const week = weeks.find(({ weekCount, number }) => `${weekCount}-${number}` === sheet);
      if (!week) throw new Error(`This book has no recitation sheet "${sheet}".`);
      await showRecitation(week, query.has("key"));
    }
  } catch (error) {
    const notice = { role: "alert", textContent: (error as Error).message };
    document.querySelector(".opening")?.after(Object.assign(document.createElement("blockquote"), notice));
  }
}
