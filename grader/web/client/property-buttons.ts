/** Puts a way to the reader's claims at the end of each part, if the chapter has claims: `open` gets "claim 12.1". */
export async function placeClaims(chapter: string, open: (wanted: string) => void): Promise<void> {
  if (!(await fetch(`./claims/${chapter}.json`)).ok) return;
  for (const heading of document.querySelectorAll<HTMLElement>("article > h2")) {
    const [part] = /^\d\d\.\d+/.exec(heading.textContent) ?? [];
    if (part === undefined) continue;
    let last: Element = heading;
    while (last.nextElementSibling && !last.nextElementSibling.matches("h2, section"))
      last = last.nextElementSibling;
    const place = document.createElement("p");
    place.className = "claim";
    const button = document.createElement("button");
    button.type = "button";
    button.className = "file";
    button.textContent = `Say what must hold in ${part}`;
    button.addEventListener("click", () => open(`claim ${part}`));
    place.append(button, ", and see how many wrong answers your claim catches.");
    last.after(place);
  }
}
