/** An isolated worker's request for one of the book's files. */
export interface DownloadRequest {
  readonly id: number;
  readonly url: string;
}

/** The page answers with the response's head, any number of chunks, and then the end. A failure can come at any point. */
export type DownloadEvent =
  | { readonly type: "head"; readonly status: number; readonly contentType: string }
  | { readonly type: "chunk"; readonly bytes: Uint8Array }
  | { readonly type: "end" | "failure" };

/*
 * The functions below run in the worker, which gets them as source text, so they can use nothing else of this module.
 * They are conveniences, and play no part in security: the code that they load can undo whatever they do.
 */

/** Returns a `fetch` that asks the page for each file. */
function createFetch(port: MessagePort, baseUrl: string) {
  const listeners = new Map<number, (event: DownloadEvent) => void>();
  let lastId = 0;
  port.onmessage = ({ data }) => listeners.get(data.id)?.(data);
  return (path: string | URL) =>
    new Promise<Response>((resolve, reject) => {
      const id = ++lastId;
      const url = new URL(path, baseUrl).href;
      const body = new ReadableStream({
        start: (stream) =>
          listeners.set(id, (event) => {
            if (event.type === "chunk") return stream.enqueue(event.bytes);
            if (event.type === "head")
              return resolve(
                new Response(body, { status: event.status, headers: { "content-type": event.contentType } }),
              );
            listeners.delete(id);
            if (event.type === "end") return stream.close();
            const error = new TypeError(`Failed to fetch ${url}`);
            stream.error(error);
            reject(error);
          }),
      });
      port.postMessage({ id, url } satisfies DownloadRequest);
    });
}

/** Returns a function that downloads a chunk and its imports, as vite-plugin.ts marked them, and gives its blob's URL. */
function createLinker(baseUrl: string) {
  const linked = new Map<string, Promise<string>>();
  const download = async (url: string) => {
    const response = await fetch(url);
    if (!response.ok) throw new TypeError(`Failed to fetch ${url}`);
    // The names of the imports are at the odd indexes.
    const pieces = (await response.text()).split(/isolated-chunk:([\w.-]+)/);
    const texts = await Promise.all(pieces.map((piece, i) => (i % 2 === 0 ? piece : link(piece))));
    return URL.createObjectURL(
      new Blob([texts.join(""), "\n//# sourceURL=", url], { type: "text/javascript" }),
    );
  };
  const link = (specifier: string): Promise<string> => {
    const url = new URL(specifier, baseUrl).href;
    const blobUrl = linked.get(url) ?? download(url);
    linked.set(url, blobUrl);
    return blobUrl;
  };
  return link;
}

/** The script with which an isolated worker starts. The page's messages wait in their port until the bundle has loaded. */
export const bootstrapScript = `
onmessage = ({ data: url, ports: [filePort, port] }) => {
  onmessage = null;
  const link = (${createLinker})(url);
  self.fetch = (${createFetch})(filePort, url);
  self.postMessage = (message) => port.postMessage(message);
  self.isolatedMeta = { url };
  self.isolatedImport = async (specifier) => import(await link(specifier));
  isolatedImport(url).then(
    () => (port.onmessage = ({ data }) => dispatchEvent(new MessageEvent("message", { data }))),
    (error) => reportError(error),
  );
};`;
