/** Marks the right choice and the reader's, in a list of choices of a Predict box or of the quiz, and disables them all. */
export function markChoices(buttons: readonly HTMLElement[], chosen: number, right: number): void {
  for (const [i, button] of buttons.entries()) {
    // Unlike `disabled`, this keeps the choices legible and reachable by keyboard.
    button.ariaDisabled = "true";
    if (i === right) {
      button.dataset.state = "right";
      const mark = { textContent: "✓", role: "img", ariaLabel: "Right answer:" };
      button.querySelector("i")?.replaceWith(Object.assign(document.createElement("i"), mark));
    } else if (i === chosen) button.dataset.state = "wrong";
    if (i === chosen)
      button.append(Object.assign(document.createElement("small"), { textContent: "Your answer" }));
  }
}
