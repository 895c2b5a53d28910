import { getBOMEncoding, legacyHookDecode } from "@exodus/bytes/encoding-lite.js";

/**
 * Decodes a text file as its byte order mark says, or else as UTF-8, and returns it with LF line endings. As in Node, a byte that
 * isn't valid becomes U+FFFD. It works in a browser too.
 */
export function decodeText(bytes: Uint8Array): string {
  return legacyHookDecode(bytes, "utf-8").replaceAll("\r\n", "\n");
}

/** Returns whether {@link decodeText} can read every byte of a file. */
export function isValidText(bytes: Uint8Array): boolean {
  try {
    new TextDecoder(getBOMEncoding(bytes) ?? "utf-8", { fatal: true }).decode(bytes);
    return true;
  } catch {
    return false;
  }
}

/**
 * Like {@link decodeText}, for comparing versions of a file. If the file isn't valid text, each byte beyond ASCII becomes a
 * private-use character of its own, so that different bytes never compare as equal. The result isn't for display.
 */
export function decodeLosslessly(bytes: Uint8Array): string {
  if (isValidText(bytes)) return decodeText(bytes);
  const content = getBOMEncoding(bytes) === "utf-8" ? bytes.subarray(3) : bytes;
  const characters = Array.from(content, (byte) => String.fromCharCode(byte < 0x80 ? byte : 0xf700 + byte));
  return characters.join("").replaceAll("\r\n", "\n");
}

/** Reverses {@link decodeLosslessly}, apart from line endings. Any other character is encoded as UTF-8. */
export function encodeLosslessly(text: string): Uint8Array {
  const encoder = new TextEncoder();
  const bytes = [...text].flatMap((character) =>
    hasRawBytes(character) ? character.charCodeAt(0) - 0xf700 : [...encoder.encode(character)],
  );
  return Uint8Array.from(bytes);
}

/** Returns whether a text has characters that stand for bytes in {@link decodeLosslessly}. */
export const hasRawBytes = (text: string): boolean => /[\uf780-\uf7ff]/.test(text);

/** Reads a file as releases up to 2.3 did. Their records of passes and skips have hashes of this text. */
export function decodeLikeRelease23(bytes: Uint8Array): string {
  return isValidText(bytes)
    ? decodeText(bytes)
    : legacyHookDecode(bytes, "windows-1252").replaceAll("\r\n", "\n");
}
