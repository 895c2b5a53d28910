type Terms = { readonly [id: string]: { readonly name: string; readonly meaning: string } };

const terms: Terms = JSON.parse(document.querySelector("#terms")?.textContent ?? "{}");

/** What a word means, beside its first mention: under the pointer, with the keyboard's focus, or after a touch. */
export function showCards(): void {
  const card = Object.assign(document.createElement("div"), { id: "card", hidden: true });
  card.role = "tooltip";
  document.body.append(card);
  let shown: HTMLAnchorElement | undefined;
  let timer: ReturnType<typeof setTimeout> | undefined;

  const hide = () => {
    clearTimeout(timer);
    card.hidden = true;
    shown?.removeAttribute("aria-describedby");
    shown = undefined;
  };
  const show = (link: HTMLAnchorElement) => {
    clearTimeout(timer);
    if (shown === link) return;
    const term = terms[decodeURIComponent(link.hash.slice(1))];
    if (!term) return;
    hide();
    // The meaning was made of the glossary when the page was made: it is no text of a reader's.
    card.innerHTML = `<b></b><p>${term.meaning}</p>`;
    (card.firstChild as HTMLElement).textContent = term.name;
    card.hidden = false;
    shown = link;
    link.setAttribute("aria-describedby", card.id);
    place(card, link);
  };
  const linkAt = ({ target }: Event) =>
    target instanceof Element ? target.closest<HTMLAnchorElement>("a[href*='glossary.html#']") : null;

  document.addEventListener("pointerover", (event) => {
    if (event.pointerType === "touch") return;
    const link = linkAt(event);
    clearTimeout(timer);
    if (link) timer = setTimeout(show, 120, link);
    else if (shown && !card.contains(event.target as Node)) timer = setTimeout(hide, 200);
  });
  document.addEventListener("focusin", (event) => {
    const link = linkAt(event);
    if (link?.matches(":focus-visible")) show(link);
    else hide();
  });
  document.addEventListener("keydown", ({ key }) => key === "Escape" && hide());
  // There is nothing to hover with on a phone: the first touch shows the card, and the second follows the link.
  document.addEventListener("click", (event) => {
    const link = linkAt(event);
    if (!link) return hide();
    if (link === shown || !matchMedia("(hover: none)").matches) return;
    event.preventDefault();
    show(link);
  });
}

/** Below the word, or above it where there is no room below, and never outside of the window. */
function place(card: HTMLElement, link: HTMLElement): void {
  const word = link.getClientRects()[0] ?? link.getBoundingClientRect();
  const { width, height } = card.getBoundingClientRect();
  const room = document.documentElement.clientWidth - width - 12;
  const isBelow = word.bottom + height + 16 < innerHeight;
  card.style.left = `${Math.max(12, Math.min(word.left - 12, room))}px`;
  card.style.top = `${scrollY + (isBelow ? word.bottom + 8 : word.top - height - 8)}px`;
}
