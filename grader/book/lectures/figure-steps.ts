/* Steps through a live figure by working its controls, so that a figure needs to know nothing about slides. */

/** Moves a slide's drawing one step forward or back, and returns false if it is at that end already. */
export type SlideStep = (direction: 1 | -1) => boolean;

interface FigureStepper {
  readonly step: SlideStep;
  /** Jumps as far as it can in a direction. */
  jump(direction: 1 | -1): void;
}

const maxSliderStops = 4;
const maxTimeStops = 24;

/** Loads a figure, which opens on the frame that makes its point. */
export async function loadFigure(figure: HTMLElement): Promise<void> {
  await (await import("../figures/mount.tsx")).mount(figure, figure.dataset.figure);
}

/** Returns the buttons that choose among a figure's alternatives, of which a slide shows one at a time. */
export function listAlternatives(figure: Element): HTMLElement[] {
  return [...figure.querySelectorAll<HTMLElement>(".alternative-switch button")];
}

/** Loads the figure on a slide, and rewinds it, since the frame that it opens on gives its point away. */
export async function startFigure(figure: HTMLElement): Promise<SlideStep> {
  await loadFigure(figure);
  const transports = [...figure.querySelectorAll(".card-footer:has([aria-label='Next step'])")];
  const runs = transports.map(stepThroughRun);
  for (const run of runs) run.jump(-1);
  return stepThroughAlternatives(figure, runs.length > 0 ? runs : [stepThrough(listStops(figure))]);
}

/** Hides the rows of a sequence diagram, and reveals one with each step. */
export function startSequence(rows: readonly Element[]): SlideStep {
  const reveal = (count: number) => {
    for (const [i, row] of rows.entries()) row.classList.toggle("is-hidden", i >= count);
  };
  reveal(0);
  return stepThrough(Array.from({ length: rows.length + 1 }, (_, count) => () => reveal(count))).step;
}

/** Goes through each alternative in turn. They either have a stepper each, or share one. */
function stepThroughAlternatives(figure: Element, steppers: readonly FigureStepper[]): SlideStep {
  const getStepper = (index: number) => steppers[index] ?? steppers[0];
  return (direction) => {
    const buttons = listAlternatives(figure);
    const index = buttons.findIndex(({ ariaPressed }) => ariaPressed === "true");
    if (getStepper(index)?.step(direction)) return true;
    const next = buttons[index + direction];
    if (!next) return false;
    next.click();
    getStepper(index + direction)?.jump(direction > 0 ? -1 : 1);
    return true;
  };
}

function stepThroughRun(transport: Element): FigureStepper {
  return {
    step: (direction) => moveTransport(transport, direction),
    jump(direction) {
      const slider = transport.querySelector<HTMLInputElement>("input[type=range]");
      setSlider(slider, direction > 0 ? Number(slider?.max) : 0);
    },
  };
}

function moveTransport(transport: Element, direction: 1 | -1): boolean {
  const slider = transport.querySelector<HTMLInputElement>("input[type=range]");
  // A player's slider measures seconds, so only its label has the step.
  const [, step, count] = /^Step (\d+) of (\d+)$/.exec(slider?.ariaValueText ?? "") ?? [];
  const isFirst = step ? step === "1" : slider?.value === slider?.min;
  const isLast = step ? step === count : slider?.value === slider?.max;
  if (direction > 0 ? isLast : isFirst) return false;
  transport.querySelector<HTMLElement>(`[aria-label="${direction > 0 ? "Next" : "Previous"} step"]`)?.click();
  return true;
}

/** Lists the states of a figure that has no steps of its own, starting with the current one, as functions that go there. */
function listStops(figure: HTMLElement): (() => void)[] {
  const puzzle = figure.querySelector(".puzzle");
  if (puzzle) {
    const par = Number(puzzle.querySelector(".gauge b")?.textContent);
    return Array.from({ length: par + 1 }, (_, detail) => () => {
      puzzle.dispatchEvent(new CustomEvent("show-solution", { detail }));
    });
  }
  const time = [...figure.querySelectorAll("input")].find(
    ({ previousSibling }) => previousSibling?.textContent === "Time",
  );
  if (time) {
    setSlider(time, 0);
    return listValues(time, maxTimeStops);
  }
  const control = figure.querySelector(".card-choices:not(.alternative-switch *), input[type=range]");
  const [stay = () => {}, ...settings] = control ? listSettings(control) : [];
  const findPlay = () => figure.querySelector<HTMLElement>("[aria-label=Play]");
  return findPlay() ? [stay, () => findPlay()?.click(), ...settings] : [stay, ...settings];
}

/** Lists a slider's values from the current one, or a set of choices in their order, and chooses the first. */
function listSettings(control: Element): (() => void)[] {
  if (control instanceof HTMLInputElement) return listValues(control, maxSliderStops);
  const buttons = [...control.querySelectorAll<HTMLElement>("[aria-pressed]")];
  buttons[0]?.click();
  return buttons.map((button) => () => button.click());
}

/** Lists a slider's current value, and then evenly spaced ones up to its maximum, or down to its minimum if it is there. */
function listValues(slider: HTMLInputElement, maxCount: number): (() => void)[] {
  const start = slider.valueAsNumber;
  const distance = Number(slider.value === slider.max ? slider.min : slider.max) - start;
  const count = Math.min(maxCount, Math.abs(distance));
  return Array.from({ length: count + 1 }, (_, i) => () => setSlider(slider, start + (distance * i) / count));
}

function stepThrough(stops: readonly (() => void)[]): FigureStepper {
  let index = 0;
  const goTo = (wanted: number) => {
    const stop = stops[wanted];
    if (!stop) return false;
    index = wanted;
    stop();
    return true;
  };
  return {
    step: (direction) => goTo(index + direction),
    jump: (direction) => goTo(direction > 0 ? stops.length - 1 : 0),
  };
}

function setSlider(slider: HTMLInputElement | null, value: number): void {
  if (!slider) return;
  slider.valueAsNumber = value;
  slider.dispatchEvent(new Event("input", { bubbles: true }));
}
