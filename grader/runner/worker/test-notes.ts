let notes: string[] = [];

/** Adds a note about what the current test covered. If the test passes, the notes become its message in the report. */
export function addTestNote(note: string): void {
  notes.push(note);
}

/** Returns the notes added since the last call, one per line, and clears them. */
export function takeTestNotes(): string {
  const text = notes.join("\n");
  notes = [];
  return text;
}
