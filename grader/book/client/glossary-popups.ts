type Terms = { readonly [id: string]: { readonly name: string; readonly definition: string } };

const terms: Terms = JSON.parse(document.querySelector("#terms")?.textContent ?? "{}");

/** Shows a term's definition in a popup when its glossary link is hovered, focused or tapped. */
export function enableGlossaryPopups(): void {
  const popup = Object.assign(document.createElement("div"), { id: "glossary-popup", hidden: true });
  popup.role = "tooltip";
  document.body.append(popup);
  let activeLink: HTMLAnchorElement | undefined;
  let timer: ReturnType<typeof setTimeout> | undefined;

  const hide = () => {
    clearTimeout(timer);
    popup.hidden = true;
    activeLink?.removeAttribute("aria-describedby");
    activeLink = undefined;
  };
  const show = (link: HTMLAnchorElement) => {
    clearTimeout(timer);
    if (activeLink === link) return;
    const term = terms[decodeURIComponent(link.hash.slice(1))];
    if (!term) return;
    hide();
    const name = Object.assign(document.createElement("b"), { textContent: term.name });
    // innerHTML is safe here: the definition was rendered from the glossary at build time, and isn't user input.
    const definition = Object.assign(document.createElement("p"), { innerHTML: term.definition });
    popup.replaceChildren(name, definition);
    popup.hidden = false;
    activeLink = link;
    link.setAttribute("aria-describedby", popup.id);
    positionPopup(popup, link);
  };
  const findLink = ({ target }: Event) =>
    target instanceof Element ? target.closest<HTMLAnchorElement>("a[href*='glossary.html#']") : null;

  document.addEventListener("pointerover", (event) => {
    if (event.pointerType === "touch") return;
    const link = findLink(event);
    clearTimeout(timer);
    if (link) timer = setTimeout(show, 120, link);
    else if (activeLink && !popup.contains(event.target as Node)) timer = setTimeout(hide, 200);
  });
  document.addEventListener("focusin", (event) => {
    const link = findLink(event);
    if (link?.matches(":focus-visible")) show(link);
    else hide();
  });
  document.addEventListener("keydown", ({ key }) => key === "Escape" && hide());
  // Touch screens can't hover, so the first tap shows the popup and the second follows the link.
  document.addEventListener("click", (event) => {
    const link = findLink(event);
    if (!link) return hide();
    if (link === activeLink || !matchMedia("(hover: none)").matches) return;
    event.preventDefault();
    show(link);
  });
}

/** Places the popup below the link, or above it if there is no room, and keeps it inside the viewport. */
function positionPopup(popup: HTMLElement, link: HTMLElement): void {
  const anchor = link.getClientRects()[0] ?? link.getBoundingClientRect();
  const { width, height } = popup.getBoundingClientRect();
  const maxLeft = document.documentElement.clientWidth - width - 12;
  const isBelow = anchor.bottom + height + 16 < innerHeight;
  popup.style.left = `${Math.max(12, Math.min(anchor.left - 12, maxLeft))}px`;
  popup.style.top = `${scrollY + (isBelow ? anchor.bottom + 8 : anchor.top - height - 8)}px`;
}
