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
  return starts.map((start, i) => {
    const heading =
      i === 0 ? page.querySelector("h1, h2") : (blocks[start]?.querySelector("h3") ?? blocks[start]);
    return {
      page,
      id: heading?.id ?? "",
      step: i < steps.length ? i + 1 : undefined,
      blocks: blocks.slice(start, starts[i + 1]),
    };
  });
}

/** Returns the part that a page teaches, such as "05.2", even if it is the second page of a long lesson. */
export function findPagePart(page: Element | null | undefined): string | undefined {
  const first = page?.matches("[data-continues]") ? page.previousElementSibling : page;
  return first?.getAttribute("data-part") ?? undefined;
}

/** Returns the ID of the heading that follows a lesson's steps, which a long lesson has on a second page. */
export function findClosingAnchor(page: HTMLElement): string | undefined {
  const next = page.nextElementSibling;
  if (next?.matches("[data-continues]")) return next.querySelector("h2")?.id;
  return listPassages(page).find(({ step }, i) => i > 0 && step === undefined)?.id;
}
