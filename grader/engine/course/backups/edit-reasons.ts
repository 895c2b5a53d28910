/** The labels of the backups that the book's editor makes, as opposed to a command that replaces a whole file. */
export const editReasons = {
  typing: "before you edited it in the book",
  undo: "before an undo",
  undoneTyping: "before you undid your typing",
} as const;

/** Returns whether a save with this label, or with none, comes from typing, Undo or Redo. */
export const isEditReason = (reason: string | undefined): boolean =>
  reason === undefined || Object.values<string>(editReasons).includes(reason);
