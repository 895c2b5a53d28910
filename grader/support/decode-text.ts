import { legacyHookDecode } from "@exodus/bytes/encoding-lite.js";

/**
 * Decodes a text file as its byte order mark says, or else as UTF-8, and returns it with LF line endings. As in Node, a byte that
 * isn't valid becomes U+FFFD. It works in a browser too.
 */
export function decodeText(bytes: Uint8Array): string {
  return legacyHookDecode(bytes, "utf-8").replaceAll("\r\n", "\n");
}
