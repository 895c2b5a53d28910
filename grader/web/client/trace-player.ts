/** A message's animation lasts this many ms. `readingMs` gives the pause that follows it. */
const flightMs = 550;
const readingMs = (text: string) => 350 + Math.min(1600, 14 * text.length);

/** Adds controls to each trace in the container for playing it line by line. */
export function addTracePlayers(place: ParentNode): void {
  for (const figure of place.querySelectorAll<HTMLElement>("figure.run")) new Player(figure);
}

class Player {
  readonly #figure: HTMLElement;
  readonly #rows: HTMLElement[];
  readonly #play = button("Play", () => (this.#timer === undefined ? this.#go(1) : this.#pause()));
  /** This field holds the index of the current row, or −1 when the player is idle and the whole trace is visible. */
  #at = -1;
  #timer: ReturnType<typeof setTimeout> | undefined;
  /** Finishes the current arrow's animation immediately. */
  #land = () => {};

  constructor(figure: HTMLElement) {
    this.#figure = figure;
    this.#rows = [...figure.querySelectorAll<HTMLElement>("li[id]")];
    const controls = document.createElement("div");
    controls.className = "player";
    const [back, next] = [button("‹", () => this.#step(-1)), button("›", () => this.#step(1))];
    back.ariaLabel = "Previous line";
    next.ariaLabel = "Next line";
    controls.append(back, next, this.#play);
    figure.prepend(controls);
  }

  /** Moves by `way` rows and continues playback from there. */
  #go(way: number): void {
    this.#show(this.#at + way);
    const row = this.#rows[this.#at];
    if (row) this.#timer = setTimeout(() => this.#go(1), flightMs + readingMs(row.textContent));
    this.#play.textContent = row ? "Pause" : "Play";
  }

  #pause(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#play.textContent = "Play";
  }

  #step(way: number): void {
    this.#pause();
    this.#show(this.#at < 0 && way < 0 ? this.#rows.length - 1 : this.#at + way);
  }

  #show(at: number): void {
    this.#at = at < this.#rows.length ? at : -1;
    if (this.#at < 0) this.#pause();
    this.#figure.classList.toggle("playing", this.#at >= 0);
    const row = this.#rows[this.#at];
    let isPlayed = true;
    for (const line of this.#figure.querySelectorAll("li")) {
      line.classList.toggle("played", isPlayed);
      line.ariaCurrent = line === row ? "step" : null;
      if (line === row) isPlayed = false;
    }
    row?.scrollIntoView({ block: "nearest" });
    this.#land();
    if (row) this.#fly(row);
  }

  /** Animates a row's arrow from sender to receiver. */
  #fly(row: HTMLElement): void {
    const arrow = row.querySelector("line.arrow");
    const tip = arrow?.nextElementSibling;
    const [from = 0, to = 0] = ["x1", "x2"].map((name) => Number.parseFloat(arrow?.getAttribute(name) ?? ""));
    const draw = (share: number) => {
      arrow?.setAttribute("x2", `${from + (to - from) * share}%`);
      tip?.setAttribute("x", `${from + (to - from) * share}%`);
      row.classList.toggle("flying", share < 1);
    };
    if (!arrow || matchMedia("(prefers-reduced-motion: reduce)").matches) return;
    const start = performance.now();
    let frame = 0;
    const go = (now: number) => {
      const share = Math.min(1, Math.max(0, (now - start) / flightMs));
      draw(share);
      if (share < 1) frame = requestAnimationFrame(go);
    };
    go(start);
    this.#land = () => {
      cancelAnimationFrame(frame);
      draw(1);
    };
  }
}

function button(text: string, onClick: () => void): HTMLButtonElement {
  const made = document.createElement("button");
  made.type = "button";
  made.textContent = text;
  made.addEventListener("click", onClick);
  return made;
}
