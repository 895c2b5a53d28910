import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, expect, test, vi } from "vitest";
import { chaptersRoot } from "../../course/paths.ts";
import { command } from "./check-history.ts";

const shelf = mkdtempSync(join(tmpdir(), "workbook-"));
const name = `check-${process.pid}.jsonl`;
const picture = join(chaptersRoot, ".workbook/traces", `${name}.html`);
afterAll(() => {
  rmSync(shelf, { recursive: true });
  rmSync(picture, { force: true });
});
afterEach(() => vi.restoreAllMocks());

const put = (value: number) => ({ type: "put", key: "x", value });
const get = { type: "get", key: "x" };
const w = (key: string, value: number) => ({ type: "write", key, value });
const r = (key: string, value: number) => ({ type: "read", key, value });

/** What the command prints of a log, and its exit status. */
async function checked(lines: readonly (object | string)[], ...args: string[]): Promise<[number, string]> {
  const path = join(shelf, name);
  writeFileSync(path, lines.map((it) => (typeof it === "string" ? it : JSON.stringify(it))).join("\n"));
  const printed: string[] = [];
  for (const way of ["log", "error"] as const)
    vi.spyOn(console, way).mockImplementation((text: unknown) => void printed.push(String(text)));
  const status = await command([path, ...args]);
  return [status, printed.join("\n")];
}

test("a stale read is told with its lines, and drawn", async () => {
  const since1970 = 1.7e12;
  const [status, text] = await checked([
    { client: "a", input: put(2), from: since1970 + 5, to: since1970 + 9.25 },
    { client: "a", input: put(1), from: since1970, to: since1970 + 4 },
    "",
    { client: "<b>", input: get, from: since1970 + 10, to: since1970 + 12, answer: 1 },
    { client: "c", input: put(3), from: since1970 + 1 },
  ]);
  expect(status).toBe(1);
  expect(text).toContain("<b> read x = 1 at 12 ms although a's write of x = 2 was acknowledged at 9.25 ms");
  expect(text).toContain(`lines    1, 2, 4 of ${name}`);
  const page = readFileSync(picture, "utf8");
  expect(page).toContain("4: get x → 1");
  expect(page).not.toContain("<b>b");
  expect(page).not.toContain("<b></b>");
});

test("a log whose answers fit is right, and what failed never happened", async () => {
  const lines = [
    { client: "a", input: put(1), from: 0, to: 4 },
    { client: "a", input: put(2), from: 5, to: 6, failed: true },
    { client: "b", input: get, from: 7, to: 8, answer: 1 },
  ];
  expect(await checked(lines)).toEqual([
    0,
    `Right: 3 operations in ${name} could have come from a linearizable store.`,
  ]);
});

test("transactions are held against the level that is asked for", async () => {
  const lines = [
    [w("x", 1), w("y", 1)],
    [r("x", 1), w("y", 2)],
    [r("y", 1), w("x", 2)],
  ].map((answer, i) => ({ client: `c${i}`, input: answer, from: i, to: 9, answer }));
  const [status, text] = await checked(lines);
  expect([status, text]).toEqual([1, expect.stringContaining("Write skew (G2): ")]);
  expect((await checked(lines, "--level", "consistent-view"))[0]).toBe(0);
  await expect(checked(lines, "--level", "perfect")).rejects.toThrow(
    'There is no level "perfect": there are read-com',
  );
});

const good = { client: "a", input: put(1), from: 0, to: 1 };

test.each([
  [[good, "{client: 1}"], ":2 is not JSON: write one operation a line, such as"],
  [[good, "[1, 2]"], ':2 has no client: name who asked, as in "client":"c1"'],
  [[{ ...good, input: "put x" }], ":1 has no input: say what was asked"],
  [[{ ...good, from: "noon" }], ':1 has no times: give "from" and "to" as numbers, in ms'],
  [[{ ...good, from: 2 }], ":1 ends at 1, before it begins at 2: swap the two"],
  [[{ ...good, input: get }], ':1 has no answer: add "answer" with what was returned'],
  [
    [good, { ...good, input: { type: "dequeue" } }],
    ':2 asks {"type":"dequeue"}, which does not fit. Known here are store: get key',
  ],
  [[], " is empty: write an operation a line"],
  [
    [w("x", 1), w("x", 1)].map((step) => ({ ...good, input: [step], answer: [step] })),
    " cannot be judged, where T1 is the transaction of line 1: 1 is written to x twice, in T1 and in T2",
  ],
])("a log that cannot be read is answered with file, line, and what to do: %j", async (lines, sentence) => {
  await expect(checked(lines)).rejects.toThrow(`${name}${sentence}`);
});

test("a file that is not there is named", async () => {
  await expect(command([join(shelf, "none")])).rejects.toThrow(/^There is no file .*none: give the path/);
});
