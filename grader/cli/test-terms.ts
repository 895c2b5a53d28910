/* Draws terms for test-platform.ts. Each way of changing an upload is a transformation with random arguments, and they combine. */

import type { Stream } from "#lib/random";
import {
  drawArchive,
  listDownloaded,
  type TestDownload,
  type TestStudent,
  type TestTerm,
  type TestUpload,
  type TestWorkFile,
  testWeeks,
  writeSource,
} from "./test-platform.ts";

type Files = { [path: string]: Buffer };

const givenNames = ["Ada", "José", "Wei", "Zoë", "Ivan", "Noor", "Kofi", "Mei", "Lars", "Priya"];
const surnames = ["Adler", "Muñoz", "Li", "Okoro", "Petrov", "Haddad", "Mensah", "Sato", "Lind", "Rao"];

/** Returns one of some items at random. */
export const drawItem = <Item>(random: Stream, items: readonly Item[]): Item =>
  items[random.int(items.length)] as Item;

const drawWord = (random: Stream) =>
  Array.from({ length: 1 + random.int(8) }, () => drawItem(random, [..."abcxyz0123456789"])).join("");

/** Returns items in a random order. */
export function drawOrder<Item>(random: Stream, items: readonly Item[]): Item[] {
  const keys = items.map((item) => ({ item, key: random.int(1e9) }));
  return keys.sort((a, b) => a.key - b.key).map(({ item }) => item);
}

/** Returns up to 100 students with different names. */
export function listTestStudents(count: number): TestStudent[] {
  return Array.from({ length: count }, (_, i) => ({
    login: `s${i}`,
    name: `${givenNames[i % 10]} ${surnames[(i + Math.floor(i / 10)) % 10]}`,
    id: 101 + i,
    extensionDays: [],
  }));
}

/** Returns some work on a week's chapters. */
export function drawWork(random: Stream, week: number): TestWorkFile[] {
  const chapters = testWeeks[week]?.chapters.filter((_, i) => i === 0 || random.int(4) > 0) ?? [];
  return chapters.flatMap((chapter) => [
    { chapter, name: "add" as const, points: drawItem(random, [3, 7, 10]) },
    { chapter, name: "counter" as const, points: drawItem(random, [0, 2, 5]) },
  ]);
}

/** Returns the files of some work, where `npm run pack` puts them. */
export function placeWork(work: readonly TestWorkFile[], salt: string): Files {
  const toEntry = (source: TestWorkFile) =>
    [
      `exercises/${source.chapter}-counter/${source.name}.ts`,
      Buffer.from(writeSource(source, salt)),
    ] as const;
  return Object.fromEntries(work.map(toEntry));
}

const pack = (random: Stream, files: Files): Files => Object.fromEntries([drawArchive(random, files)]);

function drawName(random: Stream, name: string): string {
  const [stem = "", ...endings] = name.split(".");
  const joint = drawItem(random, ["", "-", "_", " ", "."]);
  return drawItem(random, [
    [stem + joint + drawWord(random), ...endings].join("."),
    [drawWord(random) + joint + stem, ...endings].join("."),
    [drawWord(random), ...endings].join("."),
    `${name}${drawItem(random, ["~", ".txt", ".old", `.${drawWord(random)}`])}`,
    name.toUpperCase(),
    stem,
  ]);
}

function drawFolder(random: Stream): string {
  const names = ["src", "lib", "exercises", "solutions", "90-counter", "92-counter", "old", drawWord(random)];
  return Array.from({ length: random.int(3) }, () => `${drawItem(random, names)}/`).join("");
}

/** Moves, renames or nests some of the files, without losing any. */
function drawChange(random: Stream, files: Files): Files {
  const chosen = Object.keys(files).filter(() => random.int(2) === 0);
  const result = Object.fromEntries(Object.entries(files).filter(([path]) => !chosen.includes(path)));
  const select = Object.entries(files).filter(([path]) => chosen.includes(path));
  const kind = drawItem(random, ["move", "rename", "nest"]);
  const folder = drawFolder(random);
  const changed =
    kind === "nest"
      ? Object.entries(chosen.length > 0 ? pack(random, Object.fromEntries(select)) : {})
      : select.map(([path, bytes]) => {
          const name = path.slice(path.lastIndexOf("/") + 1);
          const moved =
            kind === "move" ? folder + name : path.slice(0, -name.length) + drawName(random, name);
          return [moved, bytes] as const;
        });
  const all = { ...result, ...Object.fromEntries(changed) };
  return Object.keys(all).length === Object.keys(result).length + changed.length ? all : files;
}

/** Flips one bit of an archive. */
function drawDamage(random: Stream, files: Files): Files {
  const [name, original] = drawItem(random, Object.entries(files));
  if (!/\.(zip|tgz)$/.test(name)) return files;
  const bytes = Buffer.from(original);
  const index = random.int(bytes.length);
  bytes.writeUInt8(bytes.readUInt8(index) ^ (1 << random.int(8)), index);
  return { ...files, [name]: bytes };
}

/** Returns the uploads that stand for an ordinary one, after any of the transformations. */
function drawTransformed(random: Stream, upload: TestUpload, salt: string): TestUpload[] {
  const happens = () => random.int(5) === 0;
  const shape = (work: readonly TestWorkFile[]) => {
    let files = placeWork(work, salt);
    while (random.int(2) === 0) files = drawChange(random, files);
    const isLoose = Object.keys(files).every((path) => !path.includes("/"));
    const packed = isLoose ? files : pack(random, files);
    return happens() ? drawDamage(random, packed) : packed;
  };
  const shownName = happens() ? `${drawItem(random, givenNames)}na ${drawWord(random)}son` : upload.shownName;
  const { work, day, week } = upload;
  const isMisplaced = week === 0 && day > 1 && !upload.isWaived && happens();
  const changed = { ...upload, shownName, week: isMisplaced ? 1 : week };
  if (work.length < 2 || !happens()) return [{ ...changed, files: shape(work) }];
  const shuffled = drawOrder(random, work);
  const cut = 1 + random.int(work.length - 1);
  return [shuffled.slice(0, cut), shuffled.slice(cut)].map((piece, index) => ({
    ...changed,
    day: day + (index - 1) / 8,
    work: piece,
    files: shape(piece),
  }));
}

/** Returns a term, and downloads that have all of its uploads, in the order in which they were taken. */
export function drawTerm(
  random: Stream,
  isTransformed: boolean,
): { term: TestTerm; downloads: TestDownload[] } {
  const platform = drawItem(random, ["folder", "canvas", "moodle"] as const);
  const students = listTestStudents(3).map((student) => ({
    ...student,
    extensionDays: testWeeks.map(() => drawItem(random, [0, 0, 0, 2])),
  }));
  const uploads = students.flatMap((student, index) =>
    testWeeks.flatMap(({ dueDay }, week) =>
      [-1, 0, 2, 3]
        // Somebody always hands in early, since a platform offers no empty download.
        .filter((days) => random.int(3) === 0 || (index === 0 && days === -1))
        .flatMap((days) => {
          const work = drawWork(random, week);
          const salt = random.int(2) === 0 ? student.login : "";
          const upload = {
            student,
            week,
            day: dueDay + days + 0.5,
            work,
            files: pack(random, placeWork(work, salt)),
            shownName: student.name,
            isWaived: platform === "canvas" && days > 0 && random.int(4) === 0,
          };
          return isTransformed ? drawTransformed(random, upload, salt) : upload;
        }),
    ),
  );
  const term = { platform, students, uploads };
  const downloads = testWeeks.flatMap(({ dueDay }, week) => {
    const days = uploads.filter((one) => one.week === week).map(({ day }) => day + 0.0625);
    return [...new Set([...days, dueDay + 1.25, dueDay + 6.25])].map((day) => ({ week, day }));
  });
  const taken = downloads.filter((one) => listDownloaded(term, one).length > 0);
  return { term, downloads: taken.sort((a, b) => a.day - b.day) };
}
