/* Loads SWC's WebAssembly build in Node. The book replaces this module with book/runtime/swc-shim.ts. */
import { createRequire } from "node:module";
import type { transformSync } from "@swc/wasm-typescript";

const packageName = "@swc/wasm-typescript";

/** Returns SWC's compiler. It is loaded on first use, because that takes 60 ms and many commands compile nothing. */
export function loadSwc(): typeof transformSync {
  return createRequire(import.meta.url)(packageName).transformSync;
}

/** Makes the next `loadSwc` start a new instance. One that has crashed may have corrupted its memory. */
export function discardSwc(): void {
  const require = createRequire(import.meta.url);
  delete require.cache[require.resolve(packageName)];
}
