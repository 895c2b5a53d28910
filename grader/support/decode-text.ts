import { legacyHookDecode } from "@exodus/bytes/encoding-lite.js";

/**
 * Decodes a text file, and returns it with LF line endings and no byte order mark. Besides UTF-8, Windows tools write UTF-16
 * (`>` in Windows PowerShell 5.1) and Windows-1252 (Excel's plain CSV). It works in a browser too.
 */
export function decodeText(bytes: Uint8Array): string {
  // A byte order mark overrides the encoding. Statistical detectors are no use here, since they misread short lists of names.
  return legacyHookDecode(bytes, "utf-8").replaceAll("\r\n", "\n");
}
