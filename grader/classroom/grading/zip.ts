import { inflateRawSync } from "node:zlib";

/** A file in an archive. Nothing is unpacked before `read` is called. */
export interface ZippedFile {
  readonly name: string;
  readonly isLink: boolean;
  /** Its content. It throws if that is longer than the archive says, or than `most` bytes. */
  read(most: number): Buffer;
}

const [endMark, entryMark, fileMark] = [0x06054b50, 0x02014b50, 0x04034b50];
const mostFiles = 20_000;

/** What the table at the end of an archive names. It throws a sentence if the archive is broken. */
export function filesInZip(archive: Buffer): ZippedFile[] {
  const end = archive.lastIndexOf(Buffer.from("PK\x05\x06", "latin1"));
  if (end < 0 || end + 22 > archive.length || archive.readUInt32LE(end) !== endMark)
    throw new Error("it is no zip archive");
  const count = archive.readUInt16LE(end + 10);
  if (count > mostFiles) throw new Error(`it has more than ${mostFiles} files`);
  const files: ZippedFile[] = [];
  let at = archive.readUInt32LE(end + 16);
  for (let i = 0; i < count; i++) {
    if (at + 46 > archive.length || archive.readUInt32LE(at) !== entryMark)
      throw new Error("its table of files is broken");
    const [nameLength, extraLength, noteLength] = [28, 30, 32].map((place) =>
      archive.readUInt16LE(at + place),
    ) as [number, number, number];
    files.push(fileAt(archive, at, archive.toString("utf8", at + 46, at + 46 + nameLength)));
    at += 46 + nameLength + extraLength + noteLength;
  }
  return files;
}

function fileAt(archive: Buffer, at: number, name: string): ZippedFile {
  const isEncrypted = (archive.readUInt16LE(at + 8) & 1) === 1;
  const method = archive.readUInt16LE(at + 10);
  const [packed, size] = [archive.readUInt32LE(at + 20), archive.readUInt32LE(at + 24)];
  // The kind of a file as Unix has it, in the upper half: 0o12 is a link.
  const isLink = archive.readUInt32LE(at + 38) >>> 28 === 0o12;
  const start = archive.readUInt32LE(at + 42);
  return {
    name,
    isLink,
    read(most) {
      if (isEncrypted) throw new Error("it is encrypted");
      if (size > most) throw new Error(`it has more than ${most} bytes`);
      if (start + 30 > archive.length || archive.readUInt32LE(start) !== fileMark)
        throw new Error("the archive is broken");
      const from = start + 30 + archive.readUInt16LE(start + 26) + archive.readUInt16LE(start + 28);
      const content = archive.subarray(from, from + packed);
      if (method === 0) return content;
      if (method !== 8) throw new Error("it is packed in a way that few programs know");
      // It ends when there is more than was announced.
      return inflateRawSync(content, { maxOutputLength: Math.max(1, size) });
    },
  };
}
