/* Edits one file on disk from the workbench's editor and from another, with the real undo history, saver and server. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { isolateHistory, redo, undo } from "@codemirror/commands";
import { EditorState, type Transaction, type TransactionSpec } from "@codemirror/state";
import * as fc from "fast-check";
import { afterEach, beforeEach, expect, inject, test, vi } from "vitest";
import { createLocalApi } from "#book/server/local-api.ts";
import { writeFileAtomic } from "#support/files.ts";
import { createTestFolder } from "#support/test-folder.ts";
import { FileSaver } from "./storage/file-saver.ts";
import { createBrowserStorage, createFolderStorage } from "./storage/file-storage.ts";
import { arrangeHistory } from "./storage/history-rows.ts";
import { applyOutsideText, undoHistory } from "./undo-history.ts";

const slug = "90-counter";
const file = "add.ts";
const stub = "// Adds.\nexport function add() {\n  start();\n\n  sync();\n}\n";
const options = { seed: inject("baseSeed"), numRuns: inject("tier") === "full" ? 500 : 40 };

beforeEach(() => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  const stored = Object.create({
    getItem: (key: string) => stored[key] ?? null,
    setItem: (key: string, text: string) => Object.assign(stored, { [key]: text }),
    removeItem: (key: string) => delete stored[key],
  });
  vi.stubGlobal("localStorage", stored);
  vi.stubGlobal("document", { addEventListener() {} });
  for (const name of ["addEventListener", "dispatchEvent"]) vi.stubGlobal(name, () => true);
  vi.stubGlobal("reportError", (error: Error) => expect.soft(error).toBeUndefined());
});
afterEach(() => {
  vi.unstubAllGlobals();
  vi.useRealTimers();
});

class Workbench {
  readonly root = createTestFolder();
  readonly path = join(this.root, "exercises", slug, file);
  readonly storage = createFolderStorage(slug);
  state = EditorState.create({ extensions: undoHistory });
  saver!: FileSaver;
  /** Every text that either editor has displayed. */
  readonly seen = new Set<string>();
  #refresh = () => {};

  static async open(content: string | Buffer = stub): Promise<Workbench> {
    const book = new Workbench();
    writeFileAtomic(book.path, content);
    vi.stubGlobal("fetch", async (url: string, { method = "GET", body = "" } = {}) => {
      const request = Object.assign(Readable.from([body]), {
        url: url.slice(1),
        method,
        headers: { origin: "" },
      });
      let reply: string | undefined;
      const response = { setHeader() {}, end: (text: string) => (reply = text) };
      for (const middleware of createLocalApi(book.root))
        await middleware(request as never, response as never, (error) => expect.soft(error).toBeUndefined());
      return new Response(reply);
    });
    await book.reload();
    return book;
  }

  async reload(): Promise<void> {
    const show = () => {
      applyOutsideText(this, this.saver.texts[file] ?? "");
      this.seen.add(this.shown);
    };
    const storage = { ...this.storage, onChange: (listener: () => void) => (this.#refresh = listener) };
    this.saver = new FileSaver(slug, storage, (changed) => changed && show());
    await this.saver.start();
    show();
  }

  get disk(): string {
    return readFileSync(this.path, "utf8");
  }

  get shown(): string {
    return this.state.doc.toString();
  }

  dispatch(spec: TransactionSpec): void {
    this.state = this.state.update(spec).state;
  }

  #save(transaction: Transaction, isUndo: boolean): void {
    this.state = transaction.state;
    this.seen.add(this.shown);
    this.saver.edit(file, this.shown, isUndo);
  }

  type(insert: string, from: number, to = from): void {
    const changes = { from, to, insert };
    this.#save(this.state.update({ changes, annotations: isolateHistory.of("full") }), false);
  }

  run(command: typeof undo): boolean {
    return command({ state: this.state, dispatch: (transaction) => this.#save(transaction, true) });
  }

  async sync(): Promise<void> {
    this.#refresh();
    // A merge needs a second save.
    for (let i = 0; i < 2; i++) await this.saver.flush();
  }

  async saveElsewhere(content: string | Buffer): Promise<void> {
    writeFileSync(this.path, content);
    await this.sync();
  }
}

const actions = fc.array(
  fc.record({
    kind: fc.constantFrom("type", "type", "undo", "redo", "save elsewhere", "save a stale buffer", "wait"),
    at: fc.nat(200),
    length: fc.nat(6),
    text: fc.string({ unit: fc.constantFrom(..."ab1 /;\n'é"), minLength: 1, maxLength: 6 }),
  }),
  { maxLength: 16, size: "max" },
);

test("the file only ever has a version that was seen, Undo ends at a save from elsewhere, and what that replaced comes back", async () => {
  const property = fc.asyncProperty(actions, async (session) => {
    const book = await Workbench.open();
    const replaced = new Set<string>();
    /** What Undo and Redo may show: the last text from elsewhere, and what has been typed since. */
    let reachable = new Set([stub]);
    for (const { kind, at, length, text } of session) {
      const from = at % (book.shown.length + 1);
      if (kind === "type") {
        book.type(text, from, Math.min(book.shown.length, from + length));
        reachable.add(book.shown);
      } else if (kind === "undo" || kind === "redo") {
        book.run(kind === "undo" ? undo : redo);
        expect(reachable).toContain(book.shown);
      } else if (kind === "wait") await book.sync();
      else {
        const { disk, shown } = book;
        const buffer = kind === "save elsewhere" ? disk : ([...book.seen][at % book.seen.size] as string);
        const theirs = buffer.slice(0, from) + text + buffer.slice(from + length);
        if (theirs === disk || theirs === shown) continue;
        for (const version of [disk, shown, theirs]) replaced.add(version);
        book.seen.add(theirs);
        await book.saveElsewhere(theirs);
        expect([book.run(undo), book.run(redo)]).toEqual([false, false]);
        if (shown === disk) expect(book.disk).toBe(theirs);
        reachable = new Set([book.shown]);
      }
      expect(book.seen).toContain(book.disk);
    }
    await book.sync();
    expect(book.disk).toBe(book.shown);
    for (const version of replaced) {
      const backup = (await book.storage.listBackups(file)).find(({ text }) => text === version);
      if (backup) await book.saver.restore(file, backup, "before restoring a backup");
      expect([book.disk, book.shown]).toEqual([version, version]);
    }
  });
  await fc.assert(property, options);
});

test("Undo doesn't comment out a line that nobody touched, and works again for later typing", async () => {
  const book = await Workbench.open();
  book.type("log();\n  ", stub.indexOf("sync"));
  await book.sync();
  const theirs = book.disk.replace("log", "// log");
  await book.saveElsewhere(theirs);
  book.type("later();", 0);
  while (book.run(undo));
  await book.sync();
  expect(book.disk).toBe(theirs);
});

test("an Undo that meets an unnoticed save from elsewhere leaves that save as it is", async () => {
  const book = await Workbench.open();
  book.type("// Mine.\n", 0);
  await book.sync();
  book.run(undo);
  await book.saveElsewhere(`// Mine.\n${stub}// Theirs.\n`);
  expect(book.disk).toBe(`// Mine.\n${stub}// Theirs.\n`);
});

test("an Undo that a closed tab left unsaved isn't merged into a later save from elsewhere", async () => {
  const book = await Workbench.open();
  book.type("// Mine.\n", 0);
  await book.sync();
  book.run(undo);
  writeFileSync(book.path, `// Mine.\n${stub}// Theirs.\n`);
  await book.reload();
  await book.sync();
  expect([book.disk, book.saver.conflicts.get(file)]).toEqual([`// Mine.\n${stub}// Theirs.\n`, stub]);
});

test("unsaved typing stays in the file if the other editor changed other lines, and is offered otherwise", async () => {
  const book = await Workbench.open();
  book.type("// Mine.\n", 0);
  await book.saveElsewhere(`${stub}// Theirs.\n`);
  expect(book.disk).toBe(`// Mine.\n${stub}// Theirs.\n`);
  book.type("!", 3);
  const typed = book.shown;
  await book.saveElsewhere(stub);
  await book.reload();
  expect([book.disk, book.saver.conflicts.get(file)]).toEqual([stub, typed]);
});

test("any change from elsewhere is announced with the version before, until it is dismissed or that version is back", async () => {
  const book = await Workbench.open();
  await book.saveElsewhere(`${stub}// One.\n`);
  expect(book.saver.conflicts.get(file)).toBe(stub);
  book.type("// Mine.\n", 0);
  await book.sync();
  const typed = book.disk;
  await book.saveElsewhere(`${typed}// Two.\n`);
  await book.saveElsewhere(stub);
  await book.reload();
  expect(book.saver.conflicts.get(file)).toBe(typed);
  await book.saveElsewhere(typed);
  expect(book.saver.conflicts.size).toBe(0);
  await book.saveElsewhere(stub);
  book.saver.settle(file);
  await book.sync();
  expect(book.saver.conflicts.size).toBe(0);
});

test("in a hosted book, the version before is the one that was last typed in this tab", async () => {
  let refresh = () => {};
  const storage = createBrowserStorage(slug, { [file]: stub });
  const saver = new FileSaver(slug, { ...storage, onChange: (listener) => (refresh = listener) }, () => {});
  await saver.start();
  for (const round of [1, 2]) {
    saver.edit(file, `// Mine ${round}.`);
    await saver.flush();
    await storage.write(file, `// Theirs ${round}.`, `// Mine ${round}.`, "before typing");
    refresh();
    await saver.flush();
    expect(saver.conflicts.get(file)).toBe(`// Mine ${round}.`);
  }
});

test.each([
  ["2.3", "// Mine."],
  ["2.4", JSON.stringify({ base: stub, text: "// Mine.", stale: "", displacedBy: stub })],
])("a conflict that release %s stored still offers its version", async (_, stored) => {
  const book = await Workbench.open();
  writeFileAtomic(join(book.root, ".workbook/backups/conflicts/exercises", slug, file), stored);
  await book.reload();
  expect(book.saver.conflicts.get(file)).toBe("// Mine.");
});

test("a Windows-1252 file that release 2.3 saved last wasn't changed elsewhere", async () => {
  const book = await Workbench.open(Buffer.from("// é\r\n", "latin1"));
  writeFileAtomic(
    join(book.root, ".workbook/backups/last-saved-in-the-book/exercises", slug, file),
    "// é\n",
  );
  await book.reload();
  expect([book.saver.conflicts.size, await book.storage.listBackups(file)]).toEqual([0, []]);
});

test("the book's save is kept when another editor only changes its encoding", async () => {
  const book = await Workbench.open();
  book.type("// é\n", 0);
  for (let i = 0; i < 2; i++) await book.sync();
  await book.saveElsewhere(Buffer.from(book.disk, "latin1"));
  expect(book.saver.conflicts.get(file)).toBe(`// é\n${stub}`);
  expect((await book.storage.listBackups(file)).map(({ text }) => text)).toContain(`// é\n${stub}`);
});

test("a file that isn't valid text keeps its bytes, and a change of one accent leaves a version to restore", async () => {
  const [acute, grave] = ["é", "è"].map((letter) => Buffer.from(`// ${letter}\n${stub}`, "latin1")) as [
    Buffer,
    Buffer,
  ];
  const book = await Workbench.open(acute);
  expect(Object.keys(book.saver.invalid)).toEqual([file]);
  await book.saveElsewhere(grave);
  const [backup] = await book.storage.listBackups(file);
  await book.saver.restore(file, backup!, "before restoring a backup");
  expect(readFileSync(book.path)).toEqual(acute);
  book.type("x", 3);
  await book.sync();
  expect(readFileSync(book.path)).toEqual(acute);
  await book.saveElsewhere(`// é\n${stub}`);
  expect(book.saver.invalid).toEqual({});
});

test.each([
  ["changes an accent", Buffer.from("// è\n", "latin1")],
  ["destroys the accents", Buffer.from("// \ufffd\n")],
])("a save from elsewhere that only %s is announced until the bytes are back", async (_, theirs) => {
  const book = await Workbench.open(Buffer.from("// é\n", "latin1"));
  await book.saveElsewhere(theirs);
  const [backup] = await book.storage.listBackups(file);
  expect([...book.saver.conflicts]).toEqual([[file, backup?.exactText]]);
  await book.saver.restore(file, backup!, "from another tab or program");
  expect(book.saver.conflicts.size).toBe(0);
});

test("resetting a file that isn't valid text is no change from elsewhere", async () => {
  const book = await Workbench.open(Buffer.from("// é\n", "latin1"));
  book.saver.replace(file, stub, "before the reset");
  await book.sync();
  expect([book.disk, book.saver.conflicts.size]).toEqual([stub, 0]);
});

test("the history lists each design that passed with all of its files, even a deleted one, and folds what Undo replaced", async () => {
  const book = await Workbench.open();
  for (const fingerprint of [1, -2])
    await book.storage.addPass(
      { [file]: `// add.ts ${fingerprint}`, "helper.ts": `// helper.ts ${fingerprint}` },
      { part: "90.1", fingerprint },
    );
  await book.storage.addPass({ [file]: "// Step 1." }, { part: "90.1", step: 1 });
  for (const text of ["a", "b", "c"]) book.type(text, 0);
  do await book.sync();
  while (book.run(undo));
  const rows = arrangeHistory(
    file,
    stub,
    await book.storage.listBackups(file),
    await book.storage.listPasses(),
  );
  expect([rows.passes, rows.earlierSteps, rows.versions, rows.undone].map(({ length }) => length)).toEqual([
    2, 1, 0, 3,
  ]);
  const first = rows.passes.find(({ fingerprint }) => fingerprint === 1);
  for (const [name, backup] of Object.entries(first?.files ?? {}))
    await book.saver.restore(name, backup, "restoring");
  expect(book.saver.texts).toEqual({ [file]: "// add.ts 1", "helper.ts": "// helper.ts 1" });
  expect(book.saver.conflicts.size).toBe(0);
});

test("a text from elsewhere arrives exactly, whatever the editor had", async () => {
  const text = fc.string({ unit: fc.constantFrom(..."ab \n;'(=é🙂"), maxLength: 40, size: "max" });
  const property = fc.property(text, text, (doc, after) => {
    const editor = {
      state: EditorState.create({ doc, extensions: undoHistory }),
      dispatch(spec: TransactionSpec) {
        editor.state = editor.state.update(spec).state;
      },
    };
    applyOutsideText(editor, after);
    expect(editor.state.doc.toString()).toBe(after);
  });
  await fc.assert(property, { ...options, numRuns: 2000 });
});
