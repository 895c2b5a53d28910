import { gzipSync } from "node:zlib";
import { unzipSync, zipSync } from "fflate";
import { expect, test } from "vitest";
import { unpackWork } from "#engine/course/work-archive.ts";
import { createTar, createZip } from "../write-archives.ts";
import { listArchive } from "./unpack.ts";

const chapter = "90-counter";
const texts = ["export const add = (a, b) => a + b;\n", "export class Counter {}\n"];
const work = { [`exercises/${chapter}/add.ts`]: texts[0]!, [`exercises/${chapter}/counter.ts`]: texts[1]! };
const deflated = createZip(work);
const stored = Buffer.from(zipSync(unzipSync(deflated), { level: 0 }));

async function readInClass(archive: Buffer) {
  const files = await listArchive(archive);
  return Object.fromEntries(
    await Promise.all(files.map(async (file) => [file.path, String(await file.read())])),
  );
}

/** Returns each distinct thing that a reader makes of an archive with one bit flipped, unless it refuses it. */
async function readFlipped(archive: Buffer, read: (archive: Buffer) => unknown): Promise<unknown[]> {
  const readings = new Map<string, unknown>();
  for (let bit = 0; bit < 8 * archive.length; bit++) {
    const damaged = Buffer.from(archive);
    damaged[bit >> 3]! ^= 1 << (bit & 7);
    const reading = await Promise.try(read, damaged).catch(() => undefined);
    if (reading) readings.set(JSON.stringify(reading), reading);
  }
  return [...readings.values()];
}

test.each([
  ["a deflated zip", deflated],
  ["a stored zip", stored],
  ["a tar.gz", gzipSync(createTar(work))],
])("a class reads %s with any one bit flipped as it was, or refuses it", async (_, archive) => {
  expect(await readFlipped(archive, readInClass)).toEqual([work]);
});

test.each([
  ["a deflated zip", deflated],
  ["a stored zip", stored],
])("a learner never unpacks changed text from %s with one bit flipped", async (_, archive) => {
  const read = (bytes: Buffer) =>
    [...unpackWork("a.zip", bytes, [chapter]).files.values()].map((text) => String(Buffer.from(text)));
  expect(new Set((await readFlipped(archive, read)).flat())).toEqual(new Set(texts));
});
