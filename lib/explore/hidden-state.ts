/**
 * Signals that a class's visible fields don't determine its behavior. `explore` catches it and restarts the search,
 * distinguishing that class's states by their event history instead.
 */
export class HiddenStateError extends Error {
  override readonly name = "HiddenStateError";
  readonly className: string;
  constructor(className: string, message: string) {
    super(message);
    this.className = className;
  }
}
