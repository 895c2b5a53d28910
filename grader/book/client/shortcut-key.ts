/** Whether shortcuts use ⌘ instead of Ctrl. */
export const isApple = /Mac|iPhone|iPad/.test(navigator.platform);

/** Returns the key that was pressed with Ctrl or ⌘, in lowercase, such as "s" or "enter". Returns undefined for any other press. */
export function readShortcutKey({ key, code, ctrlKey, metaKey, altKey }: KeyboardEvent): string | undefined {
  if (altKey || !(isApple ? metaKey : ctrlKey)) return undefined;
  // On a keyboard without Latin letters, shortcuts go by the key's position.
  return (/^[ -~]+$/.test(key) ? key : code.replace(/^Key/, "")).toLowerCase();
}
