/*
 * The book's service worker: after the first visit, all of the book is there without a network. Vite makes offline.js of this file, and
 * ./plugin.ts writes into it which files there are.
 */

/** What a service worker has and a page has not: TypeScript knows the two only apart from each other. */
interface Lifetime extends Event {
  waitUntil(work: Promise<unknown>): void;
}
interface Asked extends Event {
  readonly request: Request;
  respondWith(answer: Promise<Response>): void;
}
declare const registration: { readonly scope: string };
declare const __BOOK__: { readonly version: string; readonly files: readonly string[] };

/** Other sites may share this address up to the first folder. */
const prefix = `workbook ${registration.scope} `;
const { version, files } = __BOOK__;
const name = prefix + version;

addEventListener("install", (event) => {
  const keep = async () => (await caches.open(name)).addAll(files);
  (event as Lifetime).waitUntil(keep());
});

addEventListener("activate", (event) => {
  const old = async () => (await caches.keys()).filter((one) => one.startsWith(prefix) && one !== name);
  (event as Lifetime).waitUntil(old().then((names) => Promise.all(names.map((one) => caches.delete(one)))));
});

addEventListener("fetch", (event) => {
  const { request, respondWith } = event as Asked;
  if (request.method === "GET" && request.url.startsWith(registration.scope))
    respondWith.call(event, answer(request));
});

async function answer(request: Request): Promise<Response> {
  const kept = await (await caches.open(name)).match(request, { ignoreSearch: true });
  // A script has another name when it changes. A page has not: the network may know a newer one.
  if (kept && request.url.startsWith(`${registration.scope}assets/`)) return kept;
  try {
    return await fetch(request);
  } catch (error) {
    if (kept) return kept;
    throw error;
  }
}
