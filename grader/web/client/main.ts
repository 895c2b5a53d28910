import type { ChapterVerdict } from "../../runner/score.ts";
import { showCards } from "./glossary-popups.ts";
import { isLocalServer, onReport } from "./local-api.ts";
import { keepScores, showProgress } from "./progress.ts";
import { placeClaims } from "./property-buttons.ts";
import { askIn, showForeseen } from "./quiz.ts";
import { noteReading, showReading } from "./reading-progress.ts";
import { playRuns } from "./trace-player.ts";

const root = document.documentElement;
const find = <E extends Element>(selector: string) => document.querySelector<E>(selector) as E;

find("#theme").addEventListener("click", () => {
  const isDark = root.dataset.theme
    ? root.dataset.theme === "dark"
    : matchMedia("(prefers-color-scheme: dark)").matches;
  root.dataset.theme = isDark ? "light" : "dark";
  localStorage.setItem("theme", root.dataset.theme);
});

const menu = find<HTMLButtonElement>("#menu");
const openMenu = (isOpen: boolean) => menu.setAttribute("aria-expanded", String(isOpen));
menu.addEventListener("click", () => openMenu(menu.getAttribute("aria-expanded") !== "true"));
document.addEventListener("keydown", ({ key }) => {
  if (key !== "Escape" || menu.getAttribute("aria-expanded") !== "true") return;
  openMenu(false);
  menu.focus();
});

const openFinder = async () => {
  // Open at once: what is typed while the code comes belongs into the field.
  const dialog = find<HTMLDialogElement>("#finder");
  dialog.showModal();
  (await import("./search.ts")).open(dialog);
};
find("#search").addEventListener("click", openFinder);
document.addEventListener("keydown", (event) => {
  const { target } = event;
  const isTyping =
    target instanceof HTMLElement && (target.isContentEditable || target.matches("input, textarea"));
  if (isTyping || event.ctrlKey || event.metaKey || event.altKey) return;
  if (event.key === "/") {
    event.preventDefault();
    openFinder();
  } else if (event.key === "e" && write) {
    event.preventDefault();
    openBench();
  }
});

showCards();
playRuns(document);
showProgress();
addEventListener("graded", (event) => {
  const { parts } = (event as CustomEvent<ChapterVerdict>).detail;
  // Verdicts count in hundredths of a point.
  keepScores(
    "page",
    parts.map(({ rubric: { part }, points }) => ({ part, points: points / 100 })),
  );
});
if (isLocalServer) {
  const readReport = async () => keepScores("terminal", await (await fetch("./report.json")).json());
  onReport(readReport);
  readReport();
} else {
  // All of the book comes along in the background, so that it can be read without a network afterwards.
  addEventListener("load", () => navigator.serviceWorker?.register("./offline.js"));
}

// "Line 24" in the text shows which line of the run is meant.
for (const [type, isLit] of [
  ["pointerover", true],
  ["pointerout", false],
] as const)
  document.addEventListener(type, ({ target }) => {
    const link = target instanceof Element && target.closest<HTMLAnchorElement>("a.line");
    if (link) document.getElementById(link.hash.slice(1))?.classList.toggle("lit", isLit);
  });

// The exercises beside the text: their code loads when a reader wants to write.
const write = document.querySelector<HTMLButtonElement>("#write");
const openBench = async (wanted?: string) => {
  const { open } = await import("../editor/workspace.tsx");
  await open(find("#bench"), write?.dataset.chapter ?? "", wanted);
};
write?.addEventListener("click", () => openBench());
if (write && (localStorage.getItem("bench") === "open" || location.hash.startsWith("#run="))) openBench();
// Where the text names a file of the exercises, or says how to grade a part, one can do so at once.
for (const code of document.querySelectorAll("article code")) {
  const [, file, part] =
    /^(?:exercises\/[\w-]+\/([\w-]+\.ts)|npm run grade (\d\d\.\d))$/.exec(code.textContent ?? "") ?? [];
  const wanted = file ?? part;
  if (!write || !wanted || code.closest("a, pre")) continue;
  const button = document.createElement("button");
  button.className = "file";
  button.title = file ? "Write it here" : "Grade it here";
  button.addEventListener("click", () => openBench(wanted));
  code.replaceWith(button);
  button.append(code);
}

// Below each part of a chapter, a reader can say what must hold. Only a clone has what such a claim is tried on.
if (import.meta.env.DEV && write) placeClaims(write.dataset.chapter ?? "", openBench);

// The section that is being read is marked in the list beside the text.
const headings = [...document.querySelectorAll<HTMLElement>("h2[id]")];
const markSection = () => {
  const read = headings.findLast((heading) => heading.getBoundingClientRect().top < innerHeight / 3);
  for (const link of document.querySelectorAll<HTMLAnchorElement>("#sections a"))
    link.ariaCurrent = link.hash.slice(1) === read?.id ? "true" : null;
};
addEventListener("scroll", markSection, { passive: true });
markSection();

// A figure's code comes when the figure is about to be seen.
const near = new IntersectionObserver(
  async (entries) => {
    for (const { target, isIntersecting } of entries) {
      if (!isIntersecting) continue;
      near.unobserve(target);
      const { mount } = await import("../figures/mount.tsx");
      mount(target as HTMLElement);
    }
  },
  { rootMargin: "600px" },
);
for (const place of document.querySelectorAll("[data-live]")) near.observe(place);

// So do the questions at the end of a chapter.
const asking = new IntersectionObserver(
  async (entries) => {
    for (const { target, isIntersecting } of entries) {
      if (!isIntersecting) continue;
      asking.unobserve(target);
      await askIn(target as HTMLElement);
    }
  },
  { rootMargin: "600px" },
);
for (const place of document.querySelectorAll(".ask")) asking.observe(place);
showForeseen();
showReading();
if (write) noteReading(write.dataset.chapter ?? "");
