/* The browser's replacement for compiler/swc.ts. It runs the same package, so that both compile a file identically. */
import { instantiate, wasmUrl } from "virtual:swc";
import type { transformSync } from "@swc/wasm-typescript";

const response = await fetch(wasmUrl);
if (!response.ok) throw new Error(`Could not download the compiler (HTTP ${response.status}).`);
const wasm = await response.arrayBuffer();

/** The parts of `node:util` and `node:buffer` that the package requires. It uses `Buffer` only for its binary. */
const nodeApis = { TextDecoder, TextEncoder, Buffer: { from: () => wasm } };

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
