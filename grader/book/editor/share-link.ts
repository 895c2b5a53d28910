import type { FailureCause } from "#engine/runner/worker/journal.ts";
import { isLocalServer } from "../client/local-api.ts";

/** A failing run encoded in a link: the sender's code and the replay string. */
export interface SharedRun {
  /** The files that differ from the stubs. */
  readonly texts: { readonly [file: string]: string };
  readonly replay: string;
  readonly replacedLayers?: readonly string[];
  /** The number and title of the part, such as "05.5 Live shard migration". */
  readonly part: string;
  readonly test: string;
  /** The cause that the sender's verdict stated. Finding it again would take the results of the whole part. */
  readonly cause?: FailureCause | undefined;
}

const hashPrefix = "#run=";

/** Returns this page's URL with the run compressed into the fragment, which browsers never send to the server. */
export async function createShareLink(run: SharedRun): Promise<string> {
  const compressed = await pipeBytes(
    new CompressionStream("deflate-raw"),
    new TextEncoder().encode(JSON.stringify(run)),
  );
  const text = btoa(Array.from(compressed, (byte) => String.fromCharCode(byte)).join(""));
  const address = location.href.split("#")[0];
  return `${address}${hashPrefix}${text.replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "")}`;
}

/** Decodes the run in this page's URL. Returns undefined if there is none, or if the local server is in use. */
export async function readSharedRun(): Promise<SharedRun | undefined> {
  if (isLocalServer || !location.hash.startsWith(hashPrefix)) return undefined;
  try {
    const text = atob(location.hash.slice(hashPrefix.length).replaceAll("-", "+").replaceAll("_", "/"));
    const bytes = Uint8Array.from(text, (character) => character.charCodeAt(0));
    return JSON.parse(
      new TextDecoder().decode(await pipeBytes(new DecompressionStream("deflate-raw"), bytes)),
    );
  } catch {
    return undefined; // Email clients sometimes truncate long links.
  }
}

async function pipeBytes(
  stream: CompressionStream | DecompressionStream,
  bytes: Uint8Array,
): Promise<Uint8Array> {
  const response = new Response(new Blob([bytes as BlobPart]).stream().pipeThrough(stream));
  return new Uint8Array(await response.arrayBuffer());
}
