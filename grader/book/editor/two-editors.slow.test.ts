/* Edits one file on disk from the workbench's editor and from another, with the real history, saves and conflicts. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isolateHistory, redo, undo } from "@codemirror/commands";
import { EditorState, type Transaction, type TransactionSpec } from "@codemirror/state";
import * as fc from "fast-check";
import { expect, inject, test } from "vitest";
import {
  readConflicts,
  readExercise,
  saveFromBook,
  writeConflict,
} from "#engine/course/backups/learner-files.ts";
import { isOverwritten, parseConflict } from "#engine/course/backups/overwritten.ts";
import { writeFileAtomic } from "#support/files.ts";
import { createTestFolder } from "#support/test-folder.ts";
import { listTextChanges } from "./text-changes.ts";
import { applyOutsideText, undoHistory } from "./undo-history.ts";

const slug = "90-counter";
const path = `exercises/${slug}/add.ts`;
const stub = "// Adds.\nexport function add() {\n  start();\n}\n";
const options = { seed: inject("baseSeed"), numRuns: inject("tier") === "full" ? 1000 : 60 };

class Workbench {
  readonly root = createTestFolder();
  state = EditorState.create({ doc: stub, extensions: undoHistory });

  constructor() {
    writeFileAtomic(join(this.root, path), stub);
  }

  get disk(): string {
    return readFileSync(join(this.root, path), "utf8");
  }

  get isWarned(): boolean {
    const conflict = readConflicts(this.root, slug)["add.ts"];
    const isTrue = conflict !== undefined && isOverwritten(parseConflict(conflict), this.disk);
    // As `FileSaver` does.
    if (!isTrue) writeConflict(this.root, path, undefined);
    return isTrue;
  }

  dispatch(spec: TransactionSpec): void {
    this.state = this.state.update(spec).state;
  }

  save = ({ startState, state }: Transaction): void => {
    this.state = state;
    saveFromBook(this.root, path, state.doc.toString(), startState.doc.toString());
  };

  /** Types a line, either with Enter at the end of another or at the start of one. */
  type(line: string, choice: number, isEnterFirst: boolean): void {
    const { from, to } = this.state.doc.line(1 + (choice % (this.state.doc.lines - 1)));
    const changes = isEnterFirst ? { from: to, insert: `\n${line}` } : { from, insert: `${line}\n` };
    this.save(
      this.state.update({ changes, userEvent: "input.type", annotations: isolateHistory.of("full") }),
    );
  }

  run(command: typeof undo): boolean {
    return command({ state: this.state, dispatch: this.save });
  }

  saveElsewhere(text: string): void {
    writeFileSync(join(this.root, path), text);
    applyOutsideText(this, readExercise(this.root, path) ?? "");
    expect(this.state.doc.toString()).toBe(text);
  }
}

const word = fc.stringMatching(/^[a-z]{3,8}$/);
const forms = [
  (name: string, arg: string) => `  ${name}('${arg}', 10)`,
  (name: string, arg: string) => `  // ${name} ${arg}`,
  (name: string, arg: string) => `    const ${name} = ${arg}.length;`,
  (name: string) => `  return ${name};`,
];
const steps = <Kind extends string>(...kinds: Kind[]) =>
  fc.array(
    fc.record({
      kind: fc.constantFrom(...kinds),
      choice: fc.nat(50),
      form: fc.constantFrom(...forms),
      name: word,
      arg: word,
    }),
    { maxLength: 12, size: "max" },
  );

/** Changes the quotes and the indentation, adds semicolons, and wraps the calls. */
const format = (text: string) =>
  text
    .replace(/^ +(\w+)\('(\w+)', (\d+)\)$/gm, (_, name, arg, n) =>
      name.length > 10 ? `  ${name}(\n    "${arg}",\n    ${n},\n  );` : `  ${name}("${arg}", ${n});`,
    )
    .replace(/^ +const/gm, "  const");
const insertLine = (text: string, line: string, choice: number) => {
  const lines = text.split("\n");
  return lines.toSpliced(choice % lines.length, 0, line).join("\n");
};
const listLines = (text: string) =>
  format(text)
    .split("\n")
    .filter((line) => line.trim() !== "");
/** A line can't go into the middle of a wrapped call. */
const isWrapped = (text: string) => text.includes("(\n");

test("Undo takes back the typing from the file, newest first, and leaves every line of the other editor's", async () => {
  const property = fc.property(steps("type", "add", "format"), fc.boolean(), (session, isEnterFirst) => {
    const book = new Workbench();
    const typed: string[] = [];
    for (const [i, { kind, choice, form, name, arg }] of session.entries()) {
      if (kind === "format") book.saveElsewhere(format(book.disk));
      else if (isWrapped(book.disk)) continue;
      else if (kind === "add")
        book.saveElsewhere(insertLine(book.disk, form(`their${name}${i}`, arg), choice));
      else {
        typed.push(form(`my${name}${i}`, arg));
        book.type(typed.at(-1) as string, choice, isEnterFirst);
      }
      expect(book.isWarned).toBe(false);
    }
    const whole = book.disk;
    for (const line of typed.toReversed()) {
      const expected = listLines(book.disk)
        .join("\n")
        .concat("\n")
        .replace(`${format(line)}\n`, "");
      book.run(undo);
      expect(listLines(book.disk)).toEqual(listLines(expected));
    }
    expect(book.run(undo)).toBe(false);
    while (book.run(redo));
    expect(listLines(book.disk).sort()).toEqual(listLines(whole).sort());
  });
  await fc.assert(property, options);
});

test("the book warns while a stale buffer has dropped some typing, and never about an edit of the current file", async () => {
  const property = fc.property(steps("type", "add", "change", "format", "overwrite"), (session) => {
    const book = new Workbench();
    /** The versions that the other editor may have loaded since it last saved, apart from the current one. */
    let buffers: string[] = [];
    for (const [i, { kind, choice, form, name, arg }] of session.entries()) {
      const current = book.disk;
      const theirs = form(`their${name}${i}`, `t${arg}${i}`);
      if (kind === "type") {
        buffers.push(current);
        book.type(form(`my${name}${i}`, `m${arg}${i}`), choice, false);
        continue;
      }
      const stale = buffers[choice % buffers.length];
      if (kind === "overwrite" && stale !== undefined) {
        book.saveElsewhere(choice % 2 ? format(stale) : `${stale}note${i}();\n`);
        expect(book.isWarned).toBe(true);
        book.saveElsewhere(`${current}${theirs}\n`);
      } else if (kind === "format") book.saveElsewhere(format(current));
      else if (kind === "change")
        book.saveElsewhere(
          current
            .replaceAll(" 10", ` ${choice}`)
            .replaceAll(".length", ".size")
            .replaceAll("return ", "return not"),
        );
      else book.saveElsewhere(insertLine(current, theirs, choice));
      if (book.disk !== current) buffers = [];
      expect(book.isWarned).toBe(false);
    }
  });
  await fc.assert(property, options);
});

test("after a reset, Undo doesn't bring back the stub's line a second time", () => {
  const book = new Workbench();
  const from = stub.indexOf("start();");
  book.save(book.state.update({ changes: { from, to: from + 8, insert: "return count + 1;" } }));
  book.saveElsewhere(stub);
  book.run(undo);
  expect(book.disk).toBe(stub);
});

test.each(["count();", "(count);", "count,"])(
  "Undo of a later line leaves the %s that another editor made of an earlier one",
  (changed) => {
    const book = new Workbench();
    book.type("  const n = count;", 2, true);
    book.saveElsewhere(book.disk.replace("Adds.", "Adds one."));
    const expected = book.disk.replace("count;", changed);
    book.type("  later();", 3, true);
    book.saveElsewhere(book.disk.replace("count;", changed));
    book.run(undo);
    expect(book.disk).toBe(expected);
  },
);

test("Undo doesn't insert deleted text a second time once a save from elsewhere has brought it back", async () => {
  const offset = fc.nat(stub.length);
  const property = fc.property(offset, offset, fc.boolean(), (a, b, hasTyping) => {
    const changes = { from: Math.min(a, b), to: Math.max(a, b) };
    fc.pre(/\w/.test(stub.slice(changes.from, changes.to)));
    const book = new Workbench();
    if (hasTyping) book.save(book.state.update({ changes: { from: stub.length, insert: "mine();\n" } }));
    const whole = book.disk;
    book.save(book.state.update({ changes, annotations: isolateHistory.of("full") }));
    book.saveElsewhere(whole);
    book.run(undo);
    expect(book.disk).toBe(whole);
  });
  await fc.assert(property, options);
});

test("the changes between any two texts turn one into the other", async () => {
  const text = fc.string({ unit: fc.constantFrom(..."ab \n;'(=é🙂"), maxLength: 40, size: "max" });
  const property = fc.property(text, text, (before, after) => {
    expect(
      EditorState.create({ doc: before })
        .update({ changes: listTextChanges(before, after) })
        .newDoc.toString(),
    ).toBe(after);
  });
  await fc.assert(property, { ...options, numRuns: 2000 });
});
