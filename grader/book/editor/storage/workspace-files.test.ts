/* Opens a chapter under a stand-in for `npm start`, with one file that is saved as Windows-1252. */
import { unzipSync } from "fflate";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { hashString } from "#lib/random";
import { decodeLosslessly, decodeText } from "#support/decode-text.ts";
import { exportWork } from "./transfer.ts";
import { WorkspaceFiles } from "./workspace-files.ts";

vi.mock("#book/client/local-api.ts", () => ({ isLocalServer: true, onFileSaved() {} }));
vi.mock("#book/client/course-path.ts", () => ({ course: {} }));
vi.mock("#book/client/create-element.ts", () => ({ createElement: () => ({ click() {} }) }));
vi.mock("#book/client/progress-store.ts", () => ({ readProgress: () => ({}) }));
vi.mock("#book/client/progress.ts", () => ({
  waitForScores: async () => [{ part: "90.1", status: "passed", code: { files: ["add.ts"] } }],
}));
vi.mock("#book/client/code-check.ts", () => ({
  loadStubs: async () => ({ "add.ts": "" }),
  checkCode: async ({ texts }: { texts: { "add.ts": string } }) => ({
    "90.1": { code: { fingerprint: hashString(texts["add.ts"].replace(/ \/\/.*/, "")) } },
  }),
}));

const slug = "90-counter";
const bytes = Buffer.from('add("é");', "latin1");

beforeEach(() => {
  const files = { texts: { "add.ts": decodeText(bytes) }, invalid: { "add.ts": decodeLosslessly(bytes) } };
  vi.stubGlobal("fetch", async (url: string) => Response.json(url.startsWith("./exercises") ? files : {}));
  vi.stubGlobal("reportError", (error: Error) => expect.soft(error).toBeUndefined());
  vi.stubGlobal("localStorage", {});
  vi.stubGlobal("document", { addEventListener() {} });
  vi.stubGlobal("addEventListener", () => {});
});
afterEach(() => {
  vi.unstubAllGlobals();
  vi.restoreAllMocks();
});

test("a download keeps the accents of a file that isn't valid text", async () => {
  await WorkspaceFiles.open(slug);
  const createUrl = vi.spyOn(URL, "createObjectURL");
  await exportWork();
  const archive = unzipSync(await (createUrl.mock.lastCall![0] as Blob).bytes());
  expect(archive[`exercises/${slug}/add.ts`]).toEqual(new Uint8Array(bytes));
});

test.each([
  ['add("é"); // A comment.', 0],
  ['add("è");', 1],
])("restoring %s warns about the pass only if its code differs", async (code, warnings) => {
  const confirm = vi.fn(() => false);
  vi.stubGlobal("confirm", confirm);
  const version = Buffer.from(code, "latin1");
  const backup = {
    text: decodeText(version),
    exactText: decodeLosslessly(version),
    checksum: 1,
    time: 1,
    reason: "",
  };
  await (await WorkspaceFiles.open(slug)).replace("add.ts", backup, "before restoring a backup");
  expect(confirm).toHaveBeenCalledTimes(warnings);
});
