import * as fc from "fast-check";
import { expect, test } from "vitest";
import { decodeLosslessly, decodeText } from "#support/decode-text.ts";
import { encodeLike } from "./encode-like.ts";

const lineBytes = fc.tuple(fc.uint8Array({ min: 0x20, maxLength: 12 }), fc.constantFrom("\n", "\r\n"));

test("an edit of one line leaves the bytes of all others alone, whatever they are", async () => {
  const property = fc.property(fc.array(lineBytes, { minLength: 1 }), fc.nat(), (pieces, choice) => {
    const lines = pieces.map(([bytes, end], i) =>
      Buffer.concat([Buffer.from(`// ${i} `), bytes, Buffer.from(end)]),
    );
    const original = Buffer.concat(lines);
    const at = choice % lines.length;
    const text = decodeText(original)
      .split("\n")
      .toSpliced(at + 1, 0, "τ → 🙂")
      .join("\n");
    const added = Buffer.from(`τ → 🙂${pieces[at]?.[1]}`);
    expect(encodeLike(text, original)).toEqual(Buffer.concat(lines.toSpliced(at + 1, 0, added)));
  });
  await fc.assert(property, { seed: 1 });
});

test("a text that hasn't changed keeps every byte", async () => {
  const property = fc.property(
    fc.constantFrom("", "fffe", "feff", "efbbbf"),
    fc.uint8Array(),
    (mark, rest) => {
      const original = Buffer.concat([Buffer.from(mark, "hex"), rest]);
      expect(encodeLike(decodeText(original), original)).toEqual(original);
    },
  );
  await fc.assert(property, { seed: 1 });
});

test.each([
  ["edited", Buffer.from("// Zoè\nf();\n", "latin1")],
  ["converted to UTF-8", Buffer.from("// Zoé\nf();\n")],
  ["converted to UTF-16", Buffer.from("\ufeff// Zoé\nf();\n", "utf16le")],
  ["deleted", undefined],
])("a version that isn't valid text gets its bytes back after the file was %s", (_, now) => {
  const version = Buffer.from("// Zoé\nf();\n", "latin1");
  expect(encodeLike(decodeLosslessly(version), now)).toEqual(version);
});

test("a private-use character that a file really has stays one", () => {
  expect(encodeLike("// \uf7e9!\n", Buffer.from("// \uf7e9\n")).toString()).toBe("// \uf7e9!\n");
});
