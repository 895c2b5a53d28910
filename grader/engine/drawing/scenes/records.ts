import type { Chip } from "../chip.ts";
import type { ActorState } from "../scene.ts";

/** A record on a disk. Its look is `"ghost"` until it is durable. */
export interface DiskRecord {
  readonly key: string;
  readonly value: unknown;
  readonly look: Chip["look"];
}

/** Lists the records whose keys start with a prefix, as the node would read them now, without that prefix. */
export function listRecords({ disk, unsynced }: ActorState, prefix = ""): DiskRecord[] {
  return Object.entries({ ...disk, ...unsynced })
    .filter(([key, value]) => key.startsWith(prefix) && value !== null)
    .map(([key, value]) => ({
      key: key.slice(prefix.length),
      value,
      look: Object.hasOwn(unsynced, key) ? "ghost" : undefined,
    }));
}

/** Returns a row that holds only a line of text. */
export function toTextRow(text: string): Chip[] {
  return [{ text, look: "plain" }];
}

/** Returns the number of items in an array or an object, or undefined for any other value. */
export function countItems(value: unknown): number | undefined {
  return typeof value === "object" && value !== null ? Object.keys(value).length : undefined;
}
