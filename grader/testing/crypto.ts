import { randomInt } from "node:crypto";
import { epochMs } from "./epoch.ts";
import type { Realm, RealmCallback } from "./realm.ts";

/** Creates the random functions of `node:crypto`, which draw from the node's seeded generator. */
export function createRandomFunctions(realm: Realm) {
  const { random } = realm.ctx;
  const randomFillSync = <T extends ArrayBufferView | ArrayBuffer>(
    target: T,
    offset = 0,
    size?: number,
  ): T => {
    realm.countStep("drew a random number");
    const bytes = ArrayBuffer.isView(target)
      ? new Uint8Array(target.buffer, target.byteOffset, target.byteLength)
      : new Uint8Array(target);
    const width: number = Object(target).BYTES_PER_ELEMENT ?? 1;
    const end = size === undefined ? bytes.length : (offset + size) * width;
    for (let i = offset * width; i < end; i++) bytes[i] = random.int(256);
    return target;
  };
  /** Lets a function take a callback as its last argument, in place of returning its result. */
  const allowCallback =
    <Args extends unknown[]>(draw: (...args: Args) => unknown) =>
    (...args: unknown[]) => {
      const callback = typeof args.at(-1) === "function" ? (args.pop() as RealmCallback) : undefined;
      const result = draw(...(args as Args));
      return callback ? realm.nextTick(callback, null, result) : result;
    };
  const randomBytes = allowCallback((size: number) => randomFillSync(Buffer.alloc(size)));
  const drawHex = () => randomFillSync(Buffer.alloc(16)).toString("hex");
  // The third group starts with the version, and the fourth with the variant (RFC 9562, section 4).
  const formatUuid = (version: number, hex: string) =>
    [
      hex.slice(0, 8),
      hex.slice(8, 12),
      version + hex.slice(13, 16),
      random.pick([..."89ab"]) + hex.slice(17, 20),
      hex.slice(20),
    ].join("-");
  return {
    randomBytes,
    pseudoRandomBytes: randomBytes,
    randomFillSync,
    randomFill: allowCallback(randomFillSync),
    getRandomValues: (target: ArrayBufferView) => randomFillSync(target),
    randomInt: allowCallback((first: number, max?: number) => {
      // The real function is called only so that it throws for a bad range.
      if (max === undefined) randomInt(first);
      else randomInt(first, max);
      return max === undefined ? random.int(first) : random.between(first, max - 1);
    }),
    randomUUID: () => formatUuid(4, drawHex()),
    randomUUIDv7: () =>
      formatUuid(
        7,
        (epochMs + Math.floor(realm.ctx.now)).toString(16).padStart(12, "0") + drawHex().slice(12),
      ),
  };
}
