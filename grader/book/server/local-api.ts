import { existsSync, readdirSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { text } from "node:stream/consumers";
import type { Connect, Plugin, ViteDevServer } from "vite";
import { compileWhole } from "#engine/compiler/compile-folder.ts";
import type { Overlay } from "#engine/compiler/overlay.ts";
import {
  findBackup,
  readBackups,
  readBytes,
  readPasses,
  writeBackup,
  writePassedFile,
} from "#engine/course/backups/backup-store.ts";
import {
  readConflicts,
  readExercise,
  replaceFiles,
  saveFromBook,
  writeConflict,
} from "#engine/course/backups/learner-files.ts";
import { parsePassName } from "#engine/course/backups/passed-code.ts";
import { toExercisePath } from "#engine/course/layers.ts";
import { exercisePath, folders } from "#engine/course/paths.ts";
import { checkAllParts } from "#engine/progress/learner-progress.ts";
import { getProgressPath, readProgress, updateProgress } from "#engine/progress/progress-file.ts";
import { buildVariantOverlay } from "#engine/variants/variants.ts";
import { hashString } from "#lib/random";
import { attempt } from "#support/attempt.ts";
import { decodeLosslessly, isValidText } from "#support/decode-text.ts";
import { isFolder } from "#support/files.ts";
import { FolderWatcher } from "#support/watch-folders.ts";
import { toProjectPath } from "../module-paths.ts";
import { pageScriptPath } from "./page-script.ts";

/** Marks a page as served by `npm start`, gives it the progress, and subscribes it to the server's events. */
export function connectPage(root: string, html: string): string {
  const progress = JSON.stringify(readServedProgress(root)).replaceAll("<", "\\u003c");
  const scripts = [
    `<script type="module" src="/${pageScriptPath}"></script>`,
    `<script type="application/json" id="served-progress">${progress}</script>`,
  ];
  // In a replacement string, a "$" in the learner's text would have a meaning.
  return html
    .replace("<html ", "<html data-local ")
    .replace("<title>", (tag) => [...scripts, tag].join("\n"));
}

/** Returns the record, and the `CodeCheck` of each part. client/progress-store.ts reads both. */
function readServedProgress(root: string) {
  const progress = readProgress(root);
  try {
    return { progress, checks: checkAllParts(root, progress) };
  } catch {
    // The book must open even if an exercise can't be read. Its scores are then unverified, and grading reports the error.
    return { progress, checks: {} };
  }
}

/**
 * Creates the plugin that connects the book to the learner's checkout. It lets pages read and write exercises/, run the
 * code there, and react when another program saves a file.
 */
export function localApiPlugin(root: string): Plugin {
  let watcher: FolderWatcher | undefined;
  return {
    name: "workbook:local-api",
    apply: "serve",
    configureServer(server) {
      watcher = watchLearnerFiles(root, server);
      server.middlewares.use(rejectCrossOrigin);
      for (const middleware of createLocalApi(root)) server.middlewares.use(middleware);
    },
    closeBundle: () => watcher?.stop(),
  };
}

/** Creates the middlewares through which pages read and write the learner's files. */
export function createLocalApi(root: string): Connect.NextHandleFunction[] {
  return [serveFiles, serveBackups, serveConflicts, servePasses, serveNewTests].map((serve) =>
    serveJson(root, serve),
  );
}

/** Resolves to the response's value, or to undefined if the request is for another middleware. */
type JsonHandler = (root: string, request: Connect.IncomingMessage) => Promise<unknown>;

function serveJson(root: string, serve: JsonHandler): Connect.NextHandleFunction {
  return async (request, response, next) => {
    try {
      const value = await serve(root, request);
      if (value === undefined) return next();
      response.setHeader("content-type", "application/json");
      response.end(JSON.stringify(value));
    } catch (error) {
      next(error);
    }
  };
}

/** Tells the open pages when an exercise is saved, or progress is recorded. */
function watchLearnerFiles(root: string, { ws }: ViteDevServer): FolderWatcher {
  const record = getProgressPath(root);
  const exercises = exercisePath(root);
  return new FolderWatcher([exercises, dirname(record)], {
    includes: (path) =>
      path === record || (path.startsWith(exercises) && !/^(\.|node_modules$)/.test(basename(path))),
    onChange(paths) {
      for (const path of paths) {
        if (path === record) ws.send("workbook:report", { hash: hashProgress(root) });
        else ws.send("workbook:saved", { file: toProjectPath(root, path) });
      }
    },
  });
}

/** Identifies the record, so that a page which has it already needn't fetch it. */
function hashProgress(root: string): number | undefined {
  // If it is unreadable, the pages will ask for the record, and that request reports the error.
  return attempt(() => hashString(JSON.stringify(readProgress(root))));
}

/** Returns the host name under which GitHub Codespaces forwards a port, or undefined outside a codespace. */
export function getForwardedHost(port: number | undefined): string | undefined {
  const { CODESPACE_NAME: name, GITHUB_CODESPACES_PORT_FORWARDING_DOMAIN: domain } = process.env;
  return name && domain ? `${name}-${port}.${domain}` : undefined;
}

/**
 * Rejects cross-origin and DNS-rebinding requests, since any site that the reader visits can send requests here. Another
 * site may only link to the book. A server on another local port counts as the same site, but is no more trusted.
 */
export const rejectCrossOrigin: Connect.NextHandleFunction = (request, response, next) => {
  const {
    host = "",
    origin,
    "sec-fetch-site": site = "none",
    "sec-fetch-dest": destination,
  } = request.headers;
  const forwarded = getForwardedHost(request.socket?.localPort);
  const origins = [undefined, `http://${host}`, ...(forwarded ? [`https://${forwarded}`] : [])];
  const isLink = destination === "document" && request.method === "GET";
  response.setHeader("content-security-policy", "frame-ancestors 'none'");
  // Vite would open any file in the reader's editor, even for a link. It matches this path in any case.
  if (/\/__open-in-editor/i.test(request.url ?? "")) {
    response.statusCode = 403;
    return void response.end("The book doesn't open files in your editor.\n");
  }
  const isAllowed =
    (/^(127\.0\.0\.1|localhost)(:\d+)?$/.test(host) || host === forwarded) &&
    origins.includes(origin) &&
    (site === "none" || site === "same-origin" || isLink);
  if (isAllowed) return next();
  response.statusCode = 403;
  response.end(
    "Cross-origin requests are not allowed. Open the book at the address that npm start printed.\n",
  );
};

/**
 * Serves the learner's files and progress:
 *
 * - `GET /exercises/SLUG.json` and `PUT /exercises/SLUG/FILE.ts` read and write exercises for the editor. The body of
 *   a PUT is `{ text, expected, reason }`; see `saveFromBook`.
 * - `GET /compiled/SLUG/TARGET.json` returns compiled code for the figures. See `findOverlay` for the targets.
 * - `GET /progress.json` returns the progress, and `POST` first applies a list of `LearnerEvent`.
 */
async function serveFiles(root: string, request: Connect.IncomingMessage): Promise<unknown> {
  const { url = "", method } = request;
  if (url === "/progress.json") {
    if (method === "POST") await updateProgress(root, ...JSON.parse(await text(request)));
    return readServedProgress(root);
  }
  const [, compiledSlug = "", target = ""] = /^\/compiled\/([\w-]+)\/([\w/-]+)\.json$/.exec(url) ?? [];
  if (compiledSlug !== "") {
    const overlay = findOverlay(root, compiledSlug, target);
    return overlay ? compileWhole(compiledSlug, overlay) : null;
  }
  const [, slug = "", file] = /^\/exercises\/(\d\d-[\w-]+)(?:\.json|\/([\w-]+\.ts))$/.exec(url) ?? [];
  if (slug === "" || !existsSync(exercisePath(root, slug))) return undefined;
  if (file === undefined) return readExercises(root, slug);
  if (method !== "PUT" || request.headers.origin === undefined) return undefined;
  return compareAndWrite(root, toExercisePath(slug, file), JSON.parse(await text(request)));
}

/** Returns the text of each of a chapter's source files, by name, and the lossless reading of those that aren't valid text. */
function readExercises(root: string, slug: string): object {
  const names = readdirSync(exercisePath(root, slug)).filter((name) => /^[\w-]+\.ts$/.test(name));
  const texts = names.map((name) => [name, readExercise(root, toExercisePath(slug, name))]);
  const invalid = names.flatMap((name) => {
    const bytes = readBytes(exercisePath(root, slug, name));
    return bytes && !isValidText(bytes) ? [[name, decodeLosslessly(bytes)]] : [];
  });
  return { texts: Object.fromEntries(texts), invalid: Object.fromEntries(invalid) };
}

function compareAndWrite(
  root: string,
  path: string,
  { text, expected, reason }: { [field: string]: unknown },
): string {
  if (typeof text !== "string" || typeof expected !== "string")
    throw new Error(`A request to write ${path} must have the strings "text" and "expected".`);
  return saveFromBook(root, path, text, expected, typeof reason === "string" ? reason : undefined);
}

/**
 * Serves `GET /conflicts/SLUG.json`, which has each version that was replaced from elsewhere by its file's name, and `POST`,
 * which records `{ file, text }` or, without a text, removes that file's record.
 */
async function serveConflicts(root: string, request: Connect.IncomingMessage): Promise<unknown> {
  const [, slug] = /^\/conflicts\/(\d\d-[\w-]+)\.json$/.exec(request.url ?? "") ?? [];
  if (!slug || (request.method !== "GET" && request.headers.origin === undefined)) return undefined;
  if (request.method === "POST") {
    const conflict = JSON.parse(await text(request));
    if (!/^[\w-]+\.ts$/.test(conflict?.file) || typeof (conflict.text ?? "") !== "string")
      throw new Error('A request to record a conflict must name a "file", and its "text" must be a string.');
    writeConflict(root, toExercisePath(slug, conflict.file), conflict.text ?? undefined);
  }
  return readConflicts(root, slug);
}

/**
 * Serves `GET /backups/SLUG/FILE.ts`, which lists each `FileBackup`, and `POST`, which adds
 * `{ text, reason }`. For code that passed, the reason is the result of `formatPassName`. `PUT` restores the bytes that have
 * the `checksum` in `{ checksum, reason }`.
 */
async function serveBackups(root: string, request: Connect.IncomingMessage): Promise<unknown> {
  const [, slug, file] = /^\/backups\/(\d\d-[\w-]+)\/([\w-]+\.ts)$/.exec(request.url ?? "") ?? [];
  if (!slug || !file || (request.method !== "GET" && request.headers.origin === undefined)) return undefined;
  const path = toExercisePath(slug, file);
  // This backs up the book's last save, if another program has replaced it.
  readExercise(root, path);
  if (request.method === "POST") {
    const backup = JSON.parse(await text(request));
    if (typeof backup?.text !== "string" || typeof backup.reason !== "string")
      throw new Error(`A request to back up ${path} must have the strings "text" and "reason".`);
    const pass = parsePassName(backup.reason);
    if (pass) writePassedFile(root, path, backup.text, pass);
    else writeBackup(root, [[path, backup.text]], backup.reason);
  } else if (request.method === "PUT") {
    const { checksum, reason } = JSON.parse(await text(request));
    const bytes = findBackup(root, path, checksum);
    if (!bytes) throw new Error(`That version of ${path} is no longer in .workbook/backups.`);
    if (!readBytes(join(root, path))?.equals(bytes))
      replaceFiles(root, new Map([[path, bytes]]), String(reason));
  }
  return readBackups(root, path);
}

/** Serves `GET /passes/SLUG.json`, which lists each `PassBackup`. */
async function servePasses(root: string, request: Connect.IncomingMessage): Promise<unknown> {
  const [, slug] = /^\/passes\/(\d\d-[\w-]+)\.json$/.exec(request.url ?? "") ?? [];
  return slug && readPasses(root, slug);
}

/** Serves `POST /new-test/SLUG.json`, which saves `{ name, text }` and responds with the file's name. */
async function serveNewTests(root: string, request: Connect.IncomingMessage): Promise<unknown> {
  const [, slug] = /^\/new-test\/(\d\d-[\w-]+)\.json$/.exec(request.url ?? "") ?? [];
  if (!slug || request.method !== "POST" || request.headers.origin === undefined) return undefined;
  return createTestFile(exercisePath(root, slug), JSON.parse(await text(request)));
}

/** Writes NAME.test.ts or, if that exists, NAME-2.test.ts and so on. Returns the name of the new file. */
export function createTestFile(folder: string, { name, text }: { name: unknown; text: unknown }): string {
  if (typeof name !== "string" || !/^[a-z\d-]{1,100}$/.test(name) || typeof text !== "string")
    throw new Error(
      'A request to save a test must have a "name" of letters, digits and hyphens, and a "text".',
    );
  for (let count = 1; ; count++) {
    const file = `${name}${count === 1 ? "" : `-${count}`}.test.ts`;
    try {
      writeFileSync(join(folder, file), text, { flag: "wx" });
      return file;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw error;
    }
  }
}

/**
 * Returns the overlay for a target: `exercises`, `solutions` or `wrong/NAME`. Returns undefined if the target doesn't
 * exist, as in a handout, which has no solutions.
 */
export function findOverlay(root: string, slug: string, target: string): Overlay | undefined {
  const [kind = "", name] = target.split("/");
  if (!isFolder(join(root, name ? folders.solutions : kind, slug))) return undefined;
  return name ? buildVariantOverlay(root, slug, name) : [join(root, kind, slug)];
}
