/* Picks the few characters that say the most about a value, since a chip has room for about twenty. */

/** Field names, from the most to the least informative. Other names rank just below these. */
const preferredNames = [
  /^(role|state|status|outcome|phase|op|sql|command)$/i,
  /^(key|account|counter|table|node|shard)$/i,
  /^(value|balance|amount|yes|ok|success)$|granted$/i,
  /term$|epoch$|ballot|version|round|leader$|commit|lsn$/i,
];
/** Names of bookkeeping, which rarely explains a run. */
const dullNames =
  /^(id|ref|seq|client|config|self|options|settings|incarnation|initialized)$|^next|(Id|Ms|At)$|timeout/;

/** Returns how informative a field with this name tends to be, from 0 to 5. */
export function rankName(name: string): number {
  const position = preferredNames.findIndex((pattern) => pattern.test(name));
  return position >= 0 ? preferredNames.length + 1 - position : Number(!dullNames.test(name));
}

/** Cuts text to a number of characters, with an ellipsis. */
export function shorten(text: string, maxLength: number): string {
  return text.length <= maxLength ? text : `${text.slice(0, Math.max(0, maxLength - 1)).trimEnd()}…`;
}

interface Leaf {
  readonly name: string;
  readonly value: unknown;
  readonly score: number;
}

function listLeaves(value: unknown, name: string, depth: number): Leaf[] {
  if (typeof value !== "object" || value === null) {
    // A nested type, as in `{ operation: { type: "Put" } }`, is a verb.
    return [{ name, value, score: (name === "type" ? 5 : rankName(name)) - depth / 10 }];
  }
  if (depth > 3) return [];
  if (Array.isArray(value)) return value.length > 0 ? listLeaves(value.at(-1), name, depth + 1) : [];
  const fields = Object.entries(value).slice(0, 12);
  return fields.flatMap(([field, item]) => listLeaves(item, field, depth + 1));
}

function formatLeaf({ name, value }: Leaf): string {
  if (typeof value === "boolean") return value ? name : name === "yes" ? "no" : `not ${name}`;
  const speaksForItself = name === "" || name === "type" || rankName(name) >= 3;
  return speaksForItself ? String(value) : `${name} ${value}`;
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** Describes a value in at most `maxLength` characters, using its most informative fields. */
export function summarize(value: unknown, maxLength: number): string {
  // Some nodes store serialized JSON.
  const parsed = typeof value === "string" && value.startsWith('{"') ? parseJson(value) : undefined;
  if (parsed) return summarize(parsed, maxLength);
  if (typeof value !== "object" || value === null) return shorten(String(value), maxLength);
  if (Array.isArray(value) && value.every((item) => item === null || typeof item !== "object")) {
    const text = `[${value.slice(0, maxLength).map(String).join(" ")}]`;
    return text.length <= maxLength ? text : `[${value.length} ${value.length === 1 ? "item" : "items"}]`;
  }
  const leaves = listLeaves(value, "", 0).filter((leaf) => leaf.value !== null || leaf.name === "value");
  const [best, ...others] = leaves.sort((a, b) => b.score - a.score);
  if (!best) return Array.isArray(value) ? "[]" : "{}";
  let text = formatLeaf(best);
  for (const leaf of others.slice(0, 2).filter((other) => other.value !== best.value)) {
    const longer = `${text} ${formatLeaf(leaf)}`;
    if (leaf.score > 0.5 && longer.length <= maxLength) text = longer;
  }
  return shorten(text, maxLength);
}

/** Describes a message as its type, followed by as many of its informative values as fit. */
export function summarizeMessage(
  { type, ...fields }: { readonly type?: unknown },
  maxLength: number,
): string {
  if (typeof type !== "string") return summarize(fields, maxLength);
  const room = maxLength - type.length - 1;
  const isInformative = listLeaves(fields, "", 0).some(({ score, value }) => score > 0.5 && value !== null);
  if (room < 3 || !isInformative) return shorten(type, maxLength);
  const details = summarize(fields, room);
  return details.endsWith("…") && room < 10 ? type : `${type} ${details}`;
}
