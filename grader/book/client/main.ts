import { enableCopyButtons } from "./copy-commands.ts";
import { allParts, buildPath } from "./course-path.ts";
import { createElement } from "./create-element.ts";
import { enableGlossaryPopups } from "./glossary-popups.ts";
import { enableRecovery, loadOrOfferRetry } from "./loading.ts";
import { enableOfflineUse } from "./offline.ts";
import { openEditor, restoreEditor } from "./open-editor.ts";
import { enablePaging } from "./paging.ts";
import { enableContinue, isOffered } from "./path-view.ts";
import { enablePredictBoxes } from "./predict.ts";
import { recheckProgress, showProgress } from "./progress.ts";
import { onProgress, openProgress, updateProgress } from "./progress-store.ts";
import { showPuzzleProgress } from "./puzzle-progress.ts";
import { showQuizProgress, startQuiz } from "./quiz/quiz.ts";
import { showReadingProgress, trackReading } from "./reading/reading-progress.ts";
import { enableSearch, openSearch } from "./search/dialog.ts";
import { readShortcutKey } from "./shortcut-key.ts";
import { enableSteps } from "./steps.ts";
import { onStoredChange, writeStored } from "./storage.ts";

openProgress(allParts);
for (const show of [showProgress, showPuzzleProgress, showQuizProgress, showReadingProgress]) {
  show();
  onProgress(show);
}

const root = document.documentElement;
const find = <E extends Element>(selector: string) => document.querySelector<E>(selector) as E;

find("#theme").addEventListener("click", () => {
  const isDark = root.dataset.theme
    ? root.dataset.theme === "dark"
    : matchMedia("(prefers-color-scheme: dark)").matches;
  root.dataset.theme = isDark ? "light" : "dark";
  writeStored("theme", root.dataset.theme);
});

const contents = find<HTMLElement>("#contents");
contents.addEventListener(
  "click",
  ({ target }) => (target as Element).closest("a") && contents.hidePopover(),
);

find("#export-work").addEventListener("click", () =>
  import("../editor/storage/transfer.ts")
    .then(({ exportWork }) => exportWork())
    .catch(({ message }: Error) => alert(`Your work couldn't be exported. ${message}`)),
);

find("#search").addEventListener("click", openSearch);
document.addEventListener("keydown", (event) => {
  const { target } = event;
  if (readShortcutKey(event) === "k" && !event.shiftKey) {
    event.preventDefault();
    openSearch();
  }
  const isTyping =
    target instanceof HTMLElement && (target.isContentEditable || target.matches("input, textarea"));
  if (isTyping || event.ctrlKey || event.metaKey || event.altKey) return;
  if (event.key === "/") {
    event.preventDefault();
    openSearch();
  } else if (event.key === "e" && editorButton) {
    event.preventDefault();
    openEditor();
  }
});

// In these places the first click of a double click puts something new under the pointer, which the reader hasn't seen yet.
const changingControls = [
  ":is(.quiz, .predict, .pager, #outcome, #hints, .puzzle-next) :is(a, button)",
  "#begin, #exercise, #skip-reading, button:has(+ .puzzle-hints)",
].join();
document.addEventListener(
  "click",
  (event) => {
    if (event.detail < 2 || !(event.target as Element).closest(changingControls)) return;
    event.preventDefault();
    event.stopPropagation();
  },
  { capture: true },
);

const deck = document.querySelector<HTMLElement>("[data-deck]");
enableContinue();
if (!deck) enablePaging();
enableGlossaryPopups();
recheckProgress();
onStoredChange(/^(work|progress\/(results|otherResults))\//, recheckProgress);
addEventListener("pageshow", ({ persisted }) => persisted && recheckProgress());
for (const input of document.querySelectorAll<HTMLInputElement>(".path-choice input"))
  input.addEventListener("change", () => updateProgress({ type: "path-chosen", choice: input.value }));
for (const link of document.querySelectorAll<HTMLElement>("a[data-path]")) {
  const choice = link.dataset.path ?? "";
  // In a handout, the path is the assignment.
  if (buildPath().kind === "assignment") link.replaceWith(`${link.textContent} in the full workbook`);
  else link.addEventListener("click", () => updateProgress({ type: "path-chosen", choice }));
}
// Reading online must work even if the cache doesn't.
const offlineSetup = enableOfflineUse().catch(console.warn);

// Hovering over "line 24" in the text highlights that line of the trace.
for (const [type, isHighlighted] of [
  ["pointerover", true],
  ["pointerout", false],
] as const)
  document.addEventListener(type, ({ target }) => {
    const link = target instanceof Element && target.closest<HTMLAnchorElement>("a.line");
    if (link) document.getElementById(link.hash.slice(1))?.classList.toggle("highlighted", isHighlighted);
  });

// Clicking it moves the trace's player to that event.
document.addEventListener("click", async (event) => {
  const link = (event.target as Element).closest<HTMLAnchorElement>("a.line");
  const figure = link && document.getElementById(link.hash.slice(1))?.closest<HTMLElement>("[data-trace]");
  if (!figure) return;
  event.preventDefault();
  figure.closest(".fold")?.setAttribute("open", "");
  await loadInto(figure, "The player", () => mountTrace(figure, Number(link.hash.split("-").at(-1))));
});

const editorButton = document.querySelector<HTMLButtonElement>("#write");
// While the editor is open, editor/layout.ts makes this button close it.
editorButton?.addEventListener("click", () => openEditor());
if (editorButton) restoreEditor();
enableSteps(openEditor);
enableCopyButtons();
enablePredictBoxes(editorButton?.dataset.chapter ?? "");
document.addEventListener("click", (event) => {
  const link = (event.target as Element).closest<HTMLElement>("a[data-editor]");
  if (!link) return;
  event.preventDefault();
  const { editor: name = "" } = link.dataset;
  openEditor(name.endsWith(".ts") ? { origin: link, file: name } : { origin: link, part: name });
});
// Turn mentions of exercise files into links that open the editor.
for (const code of document.querySelectorAll("article code")) {
  const [, chapter, file] = /^exercises\/([\w-]+)\/([\w-]+\.ts)$/.exec(code.textContent ?? "") ?? [];
  if (!file || chapter !== editorButton?.dataset.chapter || code.closest("a, pre")) continue;
  const link = createElement("a", { href: "#workspace", title: `Open ${code.textContent} in the editor` });
  link.dataset.editor = file;
  code.textContent = file;
  code.replaceWith(link);
  link.append(code);
}

async function mountTrace(figure: HTMLElement, event?: number): Promise<void> {
  await (await import("./runs.tsx")).mountTrace(figure, event);
}

/** Loads an element's content, or else says at its end that `subject` couldn't be loaded. */
function loadInto(element: HTMLElement, subject: string, load: () => Promise<unknown>): Promise<void> {
  element.querySelector(":scope > .retry-notice")?.remove();
  return loadOrOfferRetry(subject, load, (notice) => element.append(notice));
}

/** Calls `load` once for each matching element, shortly before it scrolls into view. */
function loadWhenNear(
  selector: string,
  subject: string,
  load: (element: HTMLElement) => Promise<void>,
): void {
  const observer = new IntersectionObserver(
    (entries) => {
      for (const { target, isIntersecting } of entries) {
        if (!isIntersecting) continue;
        observer.unobserve(target);
        loadInto(target as HTMLElement, subject, () => load(target as HTMLElement));
      }
    },
    { rootMargin: "600px" },
  );
  for (const element of document.querySelectorAll(selector)) observer.observe(element);
}

if (deck) {
  const open = () => offlineSetup.then(async () => (await import("../lectures/deck.ts")).openDeck(deck));
  loadOrOfferRetry("The slides", open, (notice) => deck.before(notice));
} else {
  loadWhenNear("[data-live]", "The live figure", async (element) => {
    const [{ mount }] = await Promise.all([import("../figures/mount.tsx"), offlineSetup]);
    await mount(element);
  });
  loadWhenNear("[data-trace]", "The player", mountTrace);
}
loadWhenNear(".quiz", "The quiz", startQuiz);
if (editorButton) trackReading(editorButton.dataset.chapter ?? "", isOffered);
enableSearch();
enableRecovery();
