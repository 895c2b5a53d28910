/* Divides a page into the passages that it shows one at a time while the editor is open. */

/** A step of a lesson, what follows the last step, or a whole page that has no steps. Step 1 includes the introduction. */
export interface PagePassage {
  readonly page: HTMLElement;
  /** The ID of its first heading. */
  readonly id: string;
  readonly step: number | undefined;
  readonly blocks: readonly Element[];
}

/** Lists a page's passages, in order. Each of its blocks is in exactly one. */
export function listPassages(page: HTMLElement): PagePassage[] {
  const blocks = [...page.children];
  const steps = blocks.flatMap((block, i) => (block.matches(".lesson-step") ? i : []));
  const closing = blocks.findIndex((block, i) => i > (steps.at(-1) ?? Infinity) && block.matches("h2, h3"));
  const starts = [0, ...steps.slice(1), ...(closing < 0 ? [] : [closing])];
  const earlierSteps = page.matches("[data-continues]")
    ? findFirstPage(page).querySelectorAll(".lesson-step").length
    : 0;
  return starts.map((start, i) => {
    const heading =
      i === 0 ? page.querySelector("h1, h2") : (blocks[start]?.querySelector("h3") ?? blocks[start]);
    return {
      page,
      id: heading?.id ?? "",
      step: i < steps.length ? earlierSteps + i + 1 : undefined,
      blocks: blocks.slice(start, starts[i + 1]),
    };
  });
}

/** Lists the passages of the lesson that a page belongs to. A long lesson has two pages. */
export function listLessonPassages(page: HTMLElement): PagePassage[] {
  const first = findFirstPage(page);
  const second = first.nextElementSibling as HTMLElement | null;
  return [first, ...(second?.matches("[data-continues]") ? [second] : [])].flatMap(listPassages);
}

function findFirstPage(page: Element): HTMLElement {
  return (page.matches("[data-continues]") ? page.previousElementSibling : page) as HTMLElement;
}

/** Returns the part that a page teaches, such as "05.2", even if it is the second page of a long lesson. */
export function findPagePart(page: Element | null | undefined): string | undefined {
  return page ? findFirstPage(page).dataset.part : undefined;
}

/** Returns the ID of the heading that follows a lesson's steps. */
export function findClosingAnchor(page: HTMLElement): string | undefined {
  return listLessonPassages(page).find(({ step }, i) => i > 0 && step === undefined)?.id;
}
