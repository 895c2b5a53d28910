const blockBytes = 512;
const encoder = new TextEncoder();
const decoder = new TextDecoder();

type Texts = { readonly [path: string]: string };

/** Files in one: `tar -xf` unpacks them, which every system has. */
export function tarOf(texts: Texts): Uint8Array {
  const blocks = Object.entries(texts).flatMap(([path, text]) => {
    const body = encoder.encode(text);
    const padded = new Uint8Array(Math.ceil(body.length / blockBytes) * blockBytes);
    padded.set(body);
    return [headOf(path, body.length), padded];
  });
  const whole = new Uint8Array(blocks.reduce((sum, { length }) => sum + length, 2 * blockBytes));
  let at = 0;
  for (const block of blocks) {
    whole.set(block, at);
    at += block.length;
  }
  return whole;
}

/** The fields that tar reads, at the places where it expects them. Numbers are octal. */
function headOf(path: string, bytes: number): Uint8Array {
  const head = new Uint8Array(blockBytes);
  const put = (at: number, text: string) => head.set(encoder.encode(text), at);
  const octal = (value: number, digits: number) => value.toString(8).padStart(digits, "0");
  put(0, path);
  put(100, "0000644\0");
  put(124, `${octal(bytes, 11)}\0`);
  put(136, `${octal(Math.floor(Date.now() / 1000), 11)}\0`);
  put(148, "        "); // The checksum counts its own field as spaces.
  put(156, "0");
  put(257, "ustar\x0000");
  const sum = head.reduce((total, byte) => total + byte, 0);
  put(148, `${octal(sum, 6)}\0 `);
  return head;
}

/** The files in a tar, by their paths. */
export function textsInTar(tar: Uint8Array): Texts {
  const texts: { [path: string]: string } = {};
  for (let at = 0; at < tar.length && tar[at] !== 0; ) {
    const field = (from: number, length: number) =>
      decoder.decode(tar.subarray(at + from, at + from + length)).split("\0")[0] ?? "";
    const bytes = Number.parseInt(field(124, 12), 8);
    const from = at + blockBytes;
    texts[field(0, 100)] = decoder.decode(tar.subarray(from, from + bytes));
    at = from + Math.ceil(bytes / blockBytes) * blockBytes;
  }
  return texts;
}
