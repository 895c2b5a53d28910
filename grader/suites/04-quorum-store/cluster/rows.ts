import type { NodeId } from "#lib/sim";
import type { ReplicaConfig, Row, Version } from "#protocol/04-quorum-store";

/** Three replicas, W = R = 2, and nothing but what 04.2 asks for. */
export const plain: ReplicaConfig = {
  replicas: ["n1", "n2", "n3"],
  w: 2,
  r: 2,
  retryMs: 50,
  timeoutMs: 400,
  readRepair: false,
  graceMs: null,
  spares: [],
  sloppy: false,
  handOffMs: 200,
  compareMs: null,
  writeBack: false,
};

export const five: ReplicaConfig = { ...plain, replicas: ["n1", "n2", "n3", "n4", "n5"], w: 3, r: 3 };

/** Any text is a key: a piece of another one, none at all, a number, a cell that a node may have for itself, what every object has. */
export const keys = ["xy", "a/x", "x", "", "0", "counter", "life", "constructor", "__proto__"];

/** Any text is a value. */
export const values = ["", "0", "null", "false", "tombstone", "a", "a", "a/b", " "];

export function version(counter: number, node: NodeId): Version {
  return { counter, node };
}

export function row(key: string, counter: number, node: NodeId, value: string | null): Row {
  return { key, version: { counter, node }, value };
}

export function versionText(it: Version | null | undefined): string {
  return it ? `(${it.counter}, ${it.node})` : "none";
}

export function rowText(it: Row | null | undefined): string {
  if (!it) return "no row";
  return it.value === null
    ? `a tombstone ${versionText(it.version)}`
    : `${textOf(it.value)} ${versionText(it.version)}`;
}

/** A text as it is, in quotes where one could take it for something else. */
export function textOf(text: string): string {
  return /^(null|false|tombstone|0|)$/.test(text.trim()) ? JSON.stringify(text) : text;
}

export function isBelow(a: Version | null | undefined, b: Version): boolean {
  if (!a) return true;
  return a.counter < b.counter || (a.counter === b.counter && a.node < b.node);
}

export function isEqual(a: Version | null | undefined, b: Version | null | undefined): boolean {
  return a?.counter === b?.counter && a?.node === b?.node;
}
