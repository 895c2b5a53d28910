/*
 * The service worker that makes the book available offline after the first visit. Vite bundles this file as offline.js,
 * and ../vite-plugin.ts replaces `__BOOK__` with the book's version and file list.
 */

/** The service worker types are declared by hand, because TypeScript's "dom" and "webworker" libraries conflict. */
interface ExtendableEvent extends Event {
  waitUntil(task: Promise<unknown>): void;
}
interface FetchEvent extends Event {
  readonly request: Request;
  respondWith(response: Promise<Response>): void;
}
declare const registration: { readonly scope: string };
declare const __BOOK__: {
  readonly version: string;
  readonly files: readonly string[];
  readonly languageService: readonly string[];
};

/** Caches are shared by the whole origin, which may host other sites, so cache names include the scope. */
const prefix = `workbook ${registration.scope} `;
const { version, files, languageService } = __BOOK__;
const cacheName = prefix + version;

addEventListener("install", (event) => {
  const precache = async () => (await caches.open(cacheName)).addAll(files);
  (event as ExtendableEvent).waitUntil(precache());
});

addEventListener("activate", (event) => {
  const listStaleCaches = async () =>
    (await caches.keys()).filter((key) => key.startsWith(prefix) && key !== cacheName);
  (event as ExtendableEvent).waitUntil(
    listStaleCaches().then((names) => Promise.all(names.map((key) => caches.delete(key)))),
  );
});

// The language service is large and only the editor needs it, so it is cached once the editor has used it.
addEventListener("message", (event) => {
  if (event.data !== "cache-language-service") return;
  const addMissingFiles = async () => {
    const cache = await caches.open(cacheName);
    for (const file of languageService) if (!(await cache.match(file))) await cache.add(file);
  };
  (event as Event as ExtendableEvent).waitUntil(addMissingFiles());
});

addEventListener("fetch", (event) => {
  const { request, respondWith } = event as FetchEvent;
  if (request.method === "GET" && request.url.startsWith(registration.scope))
    respondWith.call(event, respond(request));
});

async function respond(request: Request): Promise<Response> {
  const cached = await (await caches.open(cacheName)).match(request, { ignoreSearch: true });
  // Asset names contain a content hash, so a cached asset is always current. Other files try the network first.
  if (cached && request.url.startsWith(`${registration.scope}assets/`)) return cached;
  try {
    return await fetch(request);
  } catch (error) {
    if (cached) return cached;
    throw error;
  }
}
