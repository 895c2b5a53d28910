/* Shows slides one at a time under a clicker's control, or all together for printing. */
import { escapeHtml } from "#support/escape-html.ts";
import type { Slide } from "./build-slides.ts";
import { type FigureStepper, startFigure } from "./figure-steps.ts";
import "./slides.css";

/** The size that slides are laid out for, which slides.css also has. The whole slide is then scaled to the window. */
const slideWidth = 1120;
const slideHeight = 630;
/** A taller body gets another layout. */
const maxBodyHeight = 620;
/** How long a key waits for a figure to load, before it moves on without it. */
const figureWaitMs = 4000;

/** Replaces the page with the slides, and returns their elements. */
export function renderSlides(title: string, slides: readonly Slide[]): HTMLElement[] {
  const sections = slides.map(
    (
      { kind, title: heading, body, passage },
      i,
    ) => `<section class="slide is-${kind}" aria-label="Slide ${i + 1}">
<h2>${heading}</h2><div class="slide-area"><div class="slide-body">${body}</div></div>
<footer><span>${escapeHtml([...new Set([title, passage.section])].join(" · "))}</span>${i + 1}</footer></section>`,
  );
  document.title = `Slides: ${title}`;
  document.body.className = "deck";
  (document.querySelector("main") as HTMLElement).innerHTML = sections.join("");
  // The book's style sheet leaves these out of a printed page.
  for (const run of document.querySelectorAll(".run")) run.classList.remove("run");
  for (const figure of document.querySelectorAll<HTMLElement>("[data-live]")) {
    figure.dataset.figure = figure.dataset.live;
    delete figure.dataset.live;
  }
  for (const body of document.querySelectorAll<HTMLElement>(".slide-body")) keepScaled(body);
  return [...document.querySelectorAll<HTMLElement>(".slide")];
}

/** Scales a slide's body to the room below its title. Drawings may grow, and text may only shrink. */
function keepScaled(body: HTMLElement): void {
  const area = body.parentElement as HTMLElement;
  const slide = area.parentElement as HTMLElement;
  const maxScale = body.querySelector("figure, pre") ? 1.7 : 1;
  let height = 0;
  const fit = () => {
    // Once the lecturer is stepping through a figure, it doesn't grow back, or it would twitch with each caption.
    const isStarted = slide.matches(".is-started");
    height = Math.max(body.offsetHeight, isStarted ? height : 0);
    // A tall figure may have a wider layout. A tall diagram or trace doesn't, so its title moves aside.
    if (!isStarted && height > maxBodyHeight)
      slide.classList.add(slide.matches(".is-figure") ? "is-wide" : "is-tall");
    body.style.scale = String(
      Math.min(maxScale, area.clientWidth / body.offsetWidth, area.clientHeight / height),
    );
  };
  // Changing the layout from within the observer's callback would be reported as a loop.
  const observer = new ResizeObserver(() => requestAnimationFrame(fit));
  observer.observe(body);
  observer.observe(area);
}

/** Runs a presentation. The URL's hash has the number of the current slide, and may also name one of the chapter's headings. */
export class Presentation {
  readonly #slides: readonly Slide[];
  readonly #elements: readonly HTMLElement[];
  readonly #steppers = new Map<number, Promise<FigureStepper | undefined>>();
  #index = 0;
  #isWaiting = false;
  #notes: Window | null = null;

  constructor(slides: readonly Slide[], elements: readonly HTMLElement[]) {
    this.#slides = slides;
    this.#elements = elements;
    document.body.classList.add("is-presenting");
    const resize = () => {
      const scale = Math.min(innerWidth / slideWidth, innerHeight / slideHeight);
      document.body.style.setProperty("--deck-scale", String(scale));
    };
    addEventListener("resize", resize);
    addEventListener("hashchange", () => this.#followHash());
    // Capturing the keys keeps them from a slider or a button that was clicked.
    addEventListener("keydown", (event) => this.#onKey(event), true);
    addEventListener("pagehide", () => this.#notes?.close());
    this.#addToolbar();
    resize();
    this.#followHash();
  }

  #addToolbar(): void {
    const toolbar = document.body.appendChild(document.createElement("nav"));
    toolbar.className = "deck-toolbar";
    const print = `${escapeHtml(location.search)}&print`;
    toolbar.innerHTML = `<a href="./lectures.html">Lectures</a><a href="${print}">Print</a><a href="${print}&key">Print with answers</a>`;
    const actions = {
      "Notes (N)": () => this.#openNotes(),
      "Full screen (F5)": enterFullScreen,
      Back: () => this.#step(-1),
      Next: () => this.#step(1),
    };
    for (const [textContent, onclick] of Object.entries(actions))
      toolbar.append(Object.assign(document.createElement("button"), { textContent, onclick }));
  }

  #followHash(): void {
    const name = decodeURIComponent(location.hash.slice(1));
    const heading = this.#slides.findIndex(({ passage }) => passage.id === name);
    this.#show(heading >= 0 ? heading : Math.trunc(Number(name) || 1) - 1);
  }

  #onKey(event: KeyboardEvent): void {
    const target = event.target as Element;
    const isTyping = target.closest("textarea, input:not([type=range]), [contenteditable=true]") !== null;
    if (isTyping && event.key === "Escape") (target as HTMLElement).blur();
    if (isTyping && !/^(Page|F5)/.test(event.key)) return;
    if (event.key === " " && target.closest("button, [role=button]")) return;
    const action = event.ctrlKey || event.metaKey || event.altKey ? undefined : this.#findAction(event);
    if (!action) return;
    event.preventDefault();
    event.stopPropagation();
    // The first key after blanking only brings the slide back.
    if (document.body.classList.contains("is-blank")) document.body.classList.remove("is-blank");
    else action();
  }

  #findAction({ key, shiftKey, repeat }: KeyboardEvent): (() => void) | undefined {
    const move = (direction: 1 | -1) => () =>
      shiftKey || repeat ? this.#show(this.#index + direction) : this.#step(direction);
    if (["PageDown", "ArrowRight", "ArrowDown", " "].includes(key)) return move(1);
    if (["PageUp", "ArrowLeft", "ArrowUp"].includes(key)) return move(-1);
    if (["b", "B", "."].includes(key)) return () => document.body.classList.add("is-blank");
    if (["F5", "f", "F"].includes(key)) return enterFullScreen;
    if (["n", "N"].includes(key)) return () => this.#openNotes();
    if (key === "Home") return () => this.#show(0);
    return key === "End" ? () => this.#show(this.#slides.length - 1) : undefined;
  }

  /** Takes a step within the slide, or else turns to the next slide in that direction. After the last, the screen goes blank. */
  async #step(direction: 1 | -1): Promise<void> {
    if (this.#isWaiting) return;
    const index = this.#index;
    this.#isWaiting = true;
    const timeout = new Promise<undefined>((resolve) => setTimeout(resolve, figureWaitMs));
    const stepper = await Promise.race([this.#steppers.get(index), timeout]);
    this.#isWaiting = false;
    if (index !== this.#index) return;
    if (stepper?.(direction)) this.#elements[index]?.classList.add("is-started");
    else if (index + direction === this.#slides.length) document.body.classList.add("is-blank");
    else this.#show(index + direction);
  }

  #show(wanted: number): void {
    this.#index = Math.max(0, Math.min(wanted, this.#slides.length - 1));
    for (const [i, element] of this.#elements.entries()) element.inert = i !== this.#index;
    history.replaceState(null, "", `#${this.#index + 1}`);
    // The next figure is loaded and rewound before anyone sees it.
    for (const i of [this.#index, this.#index + 1]) {
      const slide = this.#elements[i];
      if (slide && !this.#steppers.has(i)) this.#steppers.set(i, startSlide(slide));
    }
    this.#showNotes();
  }

  #openNotes(): void {
    this.#notes = window.open("", "notes", "popup,width=720,height=800");
    // The clicker's keys go to whichever window has the focus.
    if (this.#notes) this.#notes.onkeydown = (event) => this.#onKey(event);
    this.#showNotes();
  }

  #showNotes(): void {
    if (!this.#notes || this.#notes.closed) return;
    const { title, notes } = this.#slides[this.#index] as Slide;
    const next = this.#slides[this.#index + 1]?.title ?? "The end";
    this.#notes.document.title = `Notes for slide ${this.#index + 1} of ${this.#slides.length}`;
    this.#notes.document.body.innerHTML = `<style>body { margin: 1em; font: 22px/1.45 system-ui }
pre, .margin-notes { white-space: pre-wrap; font-size: 16px } :is(h2, h3) > :not(b) { display: block; font-weight: 400 }</style>
<h2>${title}</h2>${notes}<hr><h3>Next: ${next}</h3>`;
  }
}

/** Returns what the clicker does within a slide, if anything: it reveals an answer, or steps through a figure. */
async function startSlide(slide: HTMLElement): Promise<FigureStepper | undefined> {
  if (slide.matches(".is-question"))
    return (direction) =>
      slide.matches(".is-answered") !== slide.classList.toggle("is-answered", direction > 0);
  const figure = slide.querySelector<HTMLElement>("[data-figure], [data-trace]");
  // If a figure fails to load, its still remains.
  return figure ? await startFigure(figure).catch((error) => void console.error(error)) : undefined;
}

function enterFullScreen(): void {
  // The browser refuses if the key was pressed in the window of the notes.
  document.documentElement.requestFullscreen().catch(() => {});
}
