/* The Web Worker that runs the language service. */

import { projectFiles } from "virtual:project-files";
import type { FileContents } from "../storage/file-storage.ts";
import { ChapterLanguageService } from "./service.ts";

/** The name of a method that the page can call. */
export type LanguageMethod = Exclude<keyof ChapterLanguageService, "update">;

/** A method call. It carries all of the chapter's files, so a restarted worker needs no other state. */
export interface LanguageRequest {
  readonly slug: string;
  readonly files: FileContents;
  readonly method: LanguageMethod;
  readonly argument: unknown;
}

let service: ChapterLanguageService | undefined;

// Each request gets one reply, in order. An exception reaches the page as the worker's error event.
addEventListener("message", ({ data }: MessageEvent<LanguageRequest>) => {
  service ??= new ChapterLanguageService(projectFiles, data.slug);
  service.update(data.files);
  postMessage({ result: service[data.method](data.argument as never) });
});
