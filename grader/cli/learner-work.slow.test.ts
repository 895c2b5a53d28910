/*
 * Mixes everything that changes a learner's file, at random, and checks after each action that no version and no pass is lost.
 * The page's own classes run here on a stand-in for localStorage, and reach the real server's API through a stand-in for fetch.
 */
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import * as fc from "fast-check";
import { afterEach, expect, test, vi } from "vitest";
import { FileSaver } from "#book/editor/storage/file-saver.ts";
import { createBrowserStorage, createFolderStorage } from "#book/editor/storage/file-storage.ts";
import { createLocalApi } from "#book/server/local-api.ts";
import { ChapterCode, fingerprintPart } from "#engine/compiler/part-code.ts";
import { readPristineStubs } from "#engine/course/chapters.ts";
import { formatArchiveName, packWork, unpackWork } from "#engine/course/work-archive.ts";
import { checkResults } from "#engine/progress/check-code.ts";
import type { LearnerEvent } from "#engine/progress/events.ts";
import { listCheckedScores } from "#engine/progress/learner-progress.ts";
import { findPartResults, getPartState, toScore } from "#engine/progress/part-state.ts";
import { updateProgress } from "#engine/progress/progress-file.ts";
import { planProgressImport } from "#engine/progress/transfer.ts";
import { createTestFolder } from "#support/test-folder.ts";
import { packEverything } from "./commands/pack.ts";
import { resetTarget } from "./commands/reset.ts";
import { unpackArchive } from "./commands/unpack.ts";

const fixture = join(import.meta.dirname, "../engine/runner/fixture");
const slug = "90-counter";
const file = "add.ts";
const path = `exercises/${slug}/${file}`;
const stubs = readPristineStubs(fixture, slug);
const stub = stubs[file] as string;

/** Each version of the code has a number, and passes if that is even. Comments make no difference. */
const getNumber = (text: string) => Number(/=> (\d+);/.exec(text)?.[1] ?? -1);
const setNumber = (text: string, n: number) =>
  text.replace(/^[\s\S]*?(\/\/ Notes\n|$)/, `export const add = () => ${n};\n\n// Notes\n`);
const toCode = (text: string) => new ChapterCode({ ...stubs, [file]: text }, stubs, slug);

afterEach(() => {
  vi.unstubAllGlobals();
  vi.useRealTimers();
});

function stubBrowser(): void {
  const entries: { [key: string]: string } = {};
  const methods = {
    getItem: (key) => entries[key] ?? null,
    setItem: (key, text) => Object.assign(entries, { [key]: text }),
    removeItem: (key) => delete entries[key],
  } satisfies Partial<Storage>;
  vi.stubGlobal("localStorage", Object.setPrototypeOf(entries, methods));
  vi.stubGlobal("document", { addEventListener() {} });
  for (const name of ["addEventListener", "dispatchEvent"]) vi.stubGlobal(name, () => true);
  vi.stubGlobal("navigator", {});
  vi.stubGlobal("reportError", (error: Error) => expect.soft(error).toBeUndefined());
}

/** A clone under `npm start`, in which the terminal grades, packs and resets. */
function createClone() {
  const root = createTestFolder();
  for (const name of ["exercises", `grader/suites/${slug}/stubs.json`])
    cpSync(join(fixture, name), join(root, name), { recursive: true });
  const server = { isRunning: true };
  vi.stubGlobal("fetch", async (url: string, { method = "GET", body = "" } = {}) => {
    if (!server.isRunning) throw new Error("The server is stopped.");
    const request = Object.assign(Readable.from([body]), {
      url: url.slice(1),
      method,
      headers: { origin: "" },
    });
    let reply: string | undefined;
    const response = { setHeader() {}, end: (text: string) => (reply = text) };
    for (const middleware of createLocalApi(root))
      await middleware(request as never, response as never, (error) => expect.soft(error).toBeUndefined());
    return new Response(reply);
  });
  let packCount = 0;
  return {
    server,
    createStorage: () => createFolderStorage(slug),
    read: () => readFileSync(join(root, path), "utf8"),
    writeElsewhere: async (text: string) => writeFileSync(join(root, path), text),
    record: (event: LearnerEvent) => updateProgress(root, event),
    hasTick: () => getPartState(listCheckedScores(root)[0]) === "passed",
    reset: (_saver: FileSaver) => resetTarget(root, { slug }, new Date()),
    pack() {
      const now = new Date(1000 * packCount++);
      packEverything(root, now);
      return readFileSync(join(root, formatArchiveName(now))) as Uint8Array;
    },
    async unpack(archive: Uint8Array, _saver: FileSaver) {
      writeFileSync(join(root, "brought.zip"), archive);
      await updateProgress(root);
      const snapshot = () =>
        [path, ".workbook/progress.json"].map((name) => readFileSync(join(root, name), "utf8"));
      const before = snapshot();
      const unpack = (answer: string) => unpackArchive(root, join(root, "brought.zip"), async () => answer);
      if (!(await unpack("n")).includes("Nothing was changed.")) return;
      expect(snapshot()).toEqual(before);
      await unpack("y");
    },
  };
}

const progressStore = await import("#book/client/progress-store.ts");

/** A hosted book, in which another tab stands in for the other program. */
function createHostedBook(): ReturnType<typeof createClone> {
  const createStorage = () => createBrowserStorage(slug, stubs);
  const read = () => JSON.parse(localStorage.getItem(`work/${slug}/${file}`) ?? "{}").text ?? stub;
  const readRecord = () => {
    progressStore.syncProgress();
    return progressStore.readProgress();
  };
  return {
    server: { isRunning: true },
    createStorage,
    read,
    async writeElsewhere(text) {
      const tab = new FileSaver(slug, createStorage(), () => {});
      await tab.start();
      tab.edit(file, text);
      await tab.flush();
    },
    record: async (event) => void progressStore.updateProgress(event),
    hasTick() {
      const results = findPartResults(readRecord(), "90.1");
      return getPartState(results && toScore(results, checkResults(toCode(read()), results))) === "passed";
    },
    reset: async (saver) => saver.replace(file, stub, "before the reset") ?? [],
    pack: () => packWork({ files: new Map([[path, read()]]), progress: readRecord() }),
    async unpack(archive, saver) {
      const { files, progress } = unpackWork("work.zip", archive, [slug]);
      const bytes = files.get(path);
      const text = Buffer.from(bytes ?? stub).toString();
      if (text !== stub) saver.replace(file, text, "before the import");
      progressStore.updateProgress(planProgressImport(progress, readRecord()).event);
    },
  };
}

/** Plays a learner, and remembers what must not be lost. */
class Learner {
  readonly place: ReturnType<typeof createClone>;
  readonly replaced = new Set<string>();
  readonly passed = new Set<number>();
  readonly archives: { bytes: Uint8Array; passed: number[] }[] = [];
  /** The editor's undo history, which ends with what it shows. */
  history: string[] = [];
  saver!: FileSaver;
  refresh = () => {};
  count = 0;
  /** The text that the other program last loaded. */
  staleBuffer = stub;

  constructor(place: ReturnType<typeof createClone>) {
    this.place = place;
  }

  get shown(): string {
    return this.saver.texts[file] as string;
  }

  async openPage(): Promise<void> {
    vi.clearAllTimers();
    const storage = {
      ...this.place.createStorage(),
      onChange: (listener: () => void) => (this.refresh = listener),
    };
    this.saver = new FileSaver(slug, storage, (changed) => changed && this.history.push(this.shown));
    await this.saver.start();
    this.history = [this.shown];
  }

  async sync(): Promise<void> {
    this.place.server.isRunning = true;
    this.refresh();
    // A merge needs a second save.
    for (let i = 0; i < 2; i++) await this.saver.flush();
    expect(this.shown).toBe(this.place.read());
  }

  type(): void {
    const text = setNumber(this.shown, ++this.count);
    this.saver.edit(file, text);
    this.history.push(text);
  }

  /** Does something other than typing, after which whatever was saved or on display must still be within reach. */
  async replace(action: () => unknown): Promise<void> {
    this.replaced.add(this.place.read());
    await action();
    if (this.history.at(-1) !== this.shown) this.history.push(this.shown);
  }

  async writeElsewhere(text: string): Promise<void> {
    // Only the book's own saves can be protected from another program.
    if (this.place.read() === this.savedByBook) this.replaced.add(this.place.read());
    await this.place.writeElsewhere(text);
  }

  savedByBook: string | undefined;

  async listVersions(): Promise<string[]> {
    const backups = await this.place.createStorage().listBackups(file);
    return [stub, this.place.read(), ...backups.map(({ text }) => text)];
  }

  async check(): Promise<void> {
    if (this.passed.has(getNumber(this.place.read()))) expect(this.place.hasTick()).toBe(true);
    else expect(this.place.hasTick()).toBe(false);
    if (this.place.server.isRunning)
      expect(await this.listVersions()).toEqual(expect.arrayContaining([...this.replaced]));
  }
}

const actions: { [name: string]: (learner: Learner, choice: number) => unknown } = {
  async type(learner) {
    await learner.sync();
    learner.type();
    await learner.sync();
    learner.savedByBook = learner.shown;
  },
  async "type, and go on at once"(learner) {
    learner.savedByBook = undefined;
    learner.type();
    if (learner.place.createStorage().saveDelayMs === 0) await learner.saver.flush();
  },
  async undo(learner) {
    await learner.sync();
    if (learner.history.length < 2) return;
    learner.history.pop();
    await learner.replace(() => learner.saver.edit(file, learner.history.at(-1) as string, true));
    await learner.sync();
  },
  async "append elsewhere"(learner) {
    await learner.sync();
    learner.staleBuffer = `${learner.place.read()}// Line ${++learner.count}.\n`;
    await learner.writeElsewhere(learner.staleBuffer);
    await learner.sync();
    expect(learner.saver.conflicts.has(file)).toBe(true);
  },
  "save a stale buffer": (learner) => learner.writeElsewhere(setNumber(learner.staleBuffer, ++learner.count)),
  async "type, and overwrite that while the book is closed"(learner) {
    await learner.sync();
    const buffer = learner.place.read();
    await actions.type?.(learner, 0);
    await learner.writeElsewhere(`${buffer}// Line ${++learner.count}.\n`);
    await learner.openPage();
    // Another tab always builds on the saved text.
    if (learner.place.createStorage().saveDelayMs > 0)
      expect(learner.saver.conflicts.get(file)).toBe(learner.savedByBook);
  },
  async "type over an unseen change"(learner) {
    await learner.sync();
    await learner.writeElsewhere(setNumber(learner.shown, ++learner.count));
    learner.type();
    const typed = learner.shown;
    learner.replaced.add(typed);
    await learner.sync();
    await learner.openPage();
    expect(learner.saver.conflicts.get(file)).toBe(typed);
  },
  async "settle a conflict"(learner, choice) {
    await learner.sync();
    const text = learner.saver.conflicts.get(file);
    if (text !== undefined && choice % 2)
      await learner.replace(() => learner.saver.replace(file, text, "from elsewhere"));
    learner.saver.settle(file);
    await learner.sync();
    await learner.openPage();
    expect(learner.saver.conflicts.size).toBe(0);
  },
  async reload(learner) {
    const typed = learner.saver.unsaved[file];
    const conflict = learner.saver.conflicts.get(file);
    learner.place.server.isRunning = true;
    await learner.openPage();
    await learner.sync();
    if (typed) expect((await learner.listVersions()).map(getNumber)).toContain(getNumber(typed));
    if (conflict) expect(await learner.listVersions()).toContain(conflict);
  },
  "stop the server": (learner) => Object.assign(learner.place.server, { isRunning: false }),
  async grade(learner) {
    const text = learner.place.read();
    const status = getNumber(text) % 2 === 0 ? "passed" : "failed";
    if (status === "passed") learner.passed.add(getNumber(text));
    const summary = { part: "90.1", status, code: fingerprintPart(toCode(text), "90.1", [file]) } as const;
    await learner.place.record({ type: "graded", summaries: [summary], timeMs: ++learner.count });
  },
  pack: (learner) => learner.archives.push({ bytes: learner.place.pack(), passed: [] }),
  async "pack on another computer"(learner, choice) {
    const text = setNumber("", ++learner.count);
    const passed = getNumber(text) % 2 === 0 ? [getNumber(text)] : [];
    const code = fingerprintPart(toCode(text), "90.1", [file]);
    const result = { status: passed.length > 0 ? "passed" : "failed", code, timeMs: 5 * choice };
    const bytes = packWork({ files: new Map([[path, text]]), progress: { results: { "90.1": result } } });
    learner.archives.push({ bytes, passed });
  },
  async unpack(learner, choice) {
    const archive = learner.archives[choice % learner.archives.length];
    if (!archive) return;
    const text = Buffer.from(
      unpackWork("work.zip", archive.bytes, [slug]).files.get(path) ?? stub,
    ).toString();
    const unpack = () => learner.place.unpack(archive.bytes, learner.saver);
    await ([stub, learner.place.read()].includes(text) ? unpack() : learner.replace(unpack));
    for (const n of archive.passed) learner.passed.add(n);
    await learner.sync();
  },
  async reset(learner) {
    await learner.replace(() => learner.place.reset(learner.saver));
    await learner.sync();
  },
  async restore(learner, choice) {
    await learner.sync();
    const versions = await learner.listVersions();
    await learner.replace(() =>
      learner.saver.replace(file, versions[choice % versions.length] as string, "before restoring"),
    );
    await learner.sync();
  },
};

const sessions = fc.array(fc.tuple(fc.constantFrom(...Object.keys(actions)), fc.nat(9)), {
  maxLength: 40,
  size: "max",
});

test.each([
  ["on disk", createClone, 15],
  ["in a browser", createHostedBook, 60],
])(
  "%s, every replaced version can be restored, and code that passed has its tick",
  async (_, createPlace, numRuns) => {
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    const property = fc.asyncProperty(sessions, async (session) => {
      stubBrowser();
      const learner = new Learner(createPlace());
      await learner.openPage();
      for (const [name, choice] of session) {
        await actions[name]?.(learner, choice);
        await learner.check();
      }
      await learner.sync();
      for (const text of new Set(await learner.listVersions())) {
        await learner.replace(() => learner.saver.replace(file, text, "before restoring"));
        await learner.sync();
        await learner.check();
      }
    });
    await fc.assert(property, {
      numRuns,
      seed: Number(process.env.WORKBOOK_BASE_SEED ?? 0),
    });
  },
);
