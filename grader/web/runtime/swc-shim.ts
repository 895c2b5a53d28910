/* The browser's replacement for compiler/swc.ts. It runs the same package, so that both compile a file identically. */
import { instantiate } from "virtual:swc";
import type { transformSync } from "@swc/wasm-typescript";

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

function decodeBase64(text: string): Uint8Array {
  const binary = atob(text);
  const bytes = new Uint8Array(binary.length);
  for (let i = 0; i < bytes.length; i++) bytes[i] = binary.charCodeAt(i);
  return bytes;
}
