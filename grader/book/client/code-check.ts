/* Connects a page to code-check-worker.ts. Pages load this module only when there is code to check. */
import { listLayerSlugs, toLayerFiles } from "#engine/course/layers.ts";
import { joinStubLines, type StubLines } from "#engine/course/stub-file.ts";
import { createBrowserStorage, type FileContents } from "../editor/storage/file-storage.ts";
import type { CodeCheckReply, CodeCheckRequest } from "./code-check-worker.ts";
import { recoverFromRebuild } from "./loading.ts";
import { WorkerWatchdog } from "./worker-watchdog.ts";

const stubFiles = import.meta.glob<StubLines>("../../suites/[0-9][0-9]-*/stubs.json", { import: "default" });

/** Downloads a chapter's stubs. It has none if it is a layer that a handout omits. */
export const loadStubs = async (slug: string): Promise<FileContents> =>
  joinStubLines((await stubFiles[`../../suites/${slug}/stubs.json`]?.()) ?? {});

/** Reads the code that this browser has saved for a chapter and its layers. */
export async function readSavedCode(slug: string): Promise<FileContents> {
  const read = async (chapter: string) =>
    (await createBrowserStorage(chapter, await loadStubs(chapter)).read()).texts;
  const layers = listLayerSlugs(slug).map(async (layer) => toLayerFiles(layer, await read(layer)));
  return Object.assign({}, ...(await Promise.all([read(slug), ...layers])));
}

let worker: Worker | undefined;
let lastReply: Promise<CodeCheckReply> = Promise.resolve({});

/** Fingerprints or compares the code of some parts, at least one. It never rejects: after a failure, the reply is empty. */
export function checkCode(request: Omit<CodeCheckRequest, "stubs">): Promise<CodeCheckReply> {
  lastReply = lastReply
    .then(async () => await askWorker({ ...request, stubs: await loadStubs(request.slug) }))
    .catch(() => {
      recoverFromRebuild();
      worker?.terminate();
      worker = undefined;
      return {};
    });
  return lastReply;
}

function askWorker(request: CodeCheckRequest): Promise<CodeCheckReply> {
  const watchdog = new WorkerWatchdog();
  return new Promise<CodeCheckReply>((resolve, reject) => {
    watchdog.expectMessage(reject);
    worker ??= new Worker(new URL("./code-check-worker.ts", import.meta.url), { type: "module" });
    worker.onerror = reject;
    worker.onmessage = ({ data }) => (Object.keys(data).length > 0 ? resolve(data) : reject());
    worker.postMessage(request);
  }).finally(() => watchdog.stop());
}
