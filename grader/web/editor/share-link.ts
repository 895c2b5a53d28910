import { isLocalServer } from "../client/local-api.ts";

/** A failing run that somebody sent: their code, and what makes the run again. */
export interface SentRun {
  /** The files that differ from the stubs. */
  readonly texts: { readonly [file: string]: string };
  readonly replay: string;
  /** "05.5 Move" */
  readonly part: string;
  readonly test: string;
}

const start = "#run=";

/** The address of this page with the run in it. It stands behind the #, which no browser sends to a server. */
export async function linkTo(run: SentRun): Promise<string> {
  const packed = await through(
    new CompressionStream("deflate-raw"),
    new TextEncoder().encode(JSON.stringify(run)),
  );
  const text = btoa(Array.from(packed, (byte) => String.fromCharCode(byte)).join(""));
  const address = location.href.split("#")[0];
  return `${address}${start}${text.replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "")}`;
}

/** The run in this page's address, if there is one that can be read. */
export async function sentRun(): Promise<SentRun | undefined> {
  if (isLocalServer || !location.hash.startsWith(start)) return undefined;
  try {
    const text = atob(location.hash.slice(start.length).replaceAll("-", "+").replaceAll("_", "/"));
    const bytes = Uint8Array.from(text, (sign) => sign.charCodeAt(0));
    return JSON.parse(new TextDecoder().decode(await through(new DecompressionStream("deflate-raw"), bytes)));
  } catch {
    return undefined; // Mail programs cut long links.
  }
}

async function through(
  stream: CompressionStream | DecompressionStream,
  bytes: Uint8Array,
): Promise<Uint8Array> {
  const whole = new Response(new Blob([bytes as BlobPart]).stream().pipeThrough(stream));
  return new Uint8Array(await whole.arrayBuffer());
}
