/* The content security policies of the book's pages, and of the frames that hold its isolated workers. */

/**
 * The only script of a frame. It starts one worker from the page's text, and hands it the page's ports. It takes no
 * messages from that worker, since a frame could be made to navigate, which a worker can't do.
 */
export const frameScript = `
onmessage = ({ source, data, ports: [errorPort, ...ports] }) => {
  if (source !== parent) return;
  onmessage = null;
  const url = URL.createObjectURL(new Blob([data.script], { type: "text/javascript" }));
  window.worker = new Worker(url, { name: data.name });
  worker.onerror = (event) => {
    event.preventDefault();
    errorPort.postMessage(event.message);
  };
  worker.postMessage(data.url, ports);
};`;

/** This allows no address that is on a network. A worker that starts from a blob inherits it. */
const framePolicy = "default-src 'none'; script-src 'unsafe-inline' 'unsafe-eval' blob:; worker-src blob:";

/** A frame's whole document. It can't be a file, because the service worker doesn't serve sandboxed frames. */
export const frameHtml = `<meta http-equiv="Content-Security-Policy" content="${framePolicy}"><script>${frameScript}</script>`;

/**
 * Returns the policy of a page, which keeps whatever it displays from contacting another site. Its frames inherit that
 * policy too, which is why it allows blobs and `eval`.
 *
 * @param scriptHashes The SHA-256 hashes, in base64, of the page's inline scripts and of `frameScript`.
 */
export function formatPagePolicy(scriptHashes: readonly string[]): string {
  return [
    "default-src 'self' data:",
    `script-src 'self' 'unsafe-eval' blob: ${scriptHashes.map((hash) => `'sha256-${hash}'`).join(" ")}`,
    "style-src 'self' 'unsafe-inline'",
    "worker-src 'self' blob:",
    "frame-src 'none'",
    "object-src 'none'",
    "base-uri 'none'",
    "form-action 'none'",
  ].join("; ");
}
