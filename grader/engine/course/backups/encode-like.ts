import { type ILCSResult, LCS } from "node-diff3";
import { decodeLosslessly, decodeText, encodeLosslessly, hasRawBytes } from "#support/decode-text.ts";

const splitLines = (text: string) => text.split(/(?<=\n)/);

/**
 * Encodes a new version of a file so that its unchanged lines keep their bytes, even those that aren't valid text. The
 * byte order mark stays, and a new line ends like the one before it.
 */
export function encodeLike(text: string, original: Buffer | undefined): Buffer {
  // The code of a pass or a skip comes from `decodeLosslessly`, unless the file really has such characters.
  const isLossless = hasRawBytes(text) && !(original && hasRawBytes(decodeText(original)));
  const encode = (piece: string) => (isLossless ? Buffer.from(encodeLosslessly(piece)) : Buffer.from(piece));
  if (!original) return encode(text);
  const oldText = isLossless ? decodeLosslessly(original) : decodeText(original);
  if (oldText === text) return original;
  const mark = Buffer.from(/^(fffe|feff|efbbbf)?/.exec(original.toString("hex", 0, 3))?.[0] ?? "", "hex");
  const isUtf16 = mark.length === 2;
  if (isUtf16 && isLossless) return encode(text);
  // A string in either of these encodings holds any bytes unchanged.
  const units = isUtf16 ? "utf16le" : "latin1";
  const swap = (bytes: Buffer) =>
    mark[0] === 0xfe ? Buffer.from(bytes.subarray(0, bytes.length & ~1)).swap16() : bytes;
  const oldLines = splitLines(swap(original.subarray(mark.length)).toString(units));
  const lines = splitLines(text);
  const kept: (string | undefined)[] = [];
  let match: ILCSResult | null = LCS(splitLines(oldText), lines);
  for (; match; match = match.chain) kept[match.buffer2index] = oldLines[match.buffer1index];
  let previous = oldLines[0] ?? "";
  const encoded = lines.map((line, i) => {
    const ended = previous.endsWith("\r\n") ? line.replace("\n", "\r\n") : line;
    previous = kept[i] ?? (isUtf16 ? ended : encode(ended).toString(units));
    return previous;
  });
  return Buffer.concat([mark, swap(Buffer.from(encoded.join(""), units))]);
}
