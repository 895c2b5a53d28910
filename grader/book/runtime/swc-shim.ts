/*
 * The browser's replacement for engine/compiler/swc.ts. It runs the same CommonJS package, unmodified, so that both compile a
 * file identically. SWC's own browser build is released less often, and can't be restarted after a crash.
 */

import type { transformSync } from "@swc/wasm-typescript";
import packageUrl from "@swc/wasm-typescript?url";

const response = await fetch(packageUrl);
if (!response.ok) throw new Error(`Could not download the compiler (HTTP ${response.status}).`);
const instantiate = new Function("module", "require", await response.text());

/** Each worker decodes 3 MB, and a loop takes a fraction of the time of `map`. Older browsers lack `fromBase64`. */
function decodeBase64(text: string): Uint8Array {
  const binary = atob(text);
  const bytes = new Uint8Array(binary.length);
  for (let i = 0; i < bytes.length; i++) bytes[i] = binary.charCodeAt(i);
  return bytes;
}

/** The parts of `node:util` and `node:buffer` that the package requires. */
const nodeApis = { TextDecoder, TextEncoder, Buffer: { from: decodeBase64 } };

let instance: typeof transformSync | undefined;

export function loadSwc(): typeof transformSync {
  if (instance) return instance;
  const module = { exports: {} as { transformSync: typeof transformSync } };
  instantiate(module, () => nodeApis);
  instance = module.exports.transformSync;
  return instance;
}

export function discardSwc(): void {
  instance = undefined;
}
