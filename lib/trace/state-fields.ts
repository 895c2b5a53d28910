import { inspectState, listShownFields } from "#lib/sim";

/** The names of an object's fields, each with a copy of its value in the form that `inspectState` returns. */
export type InspectedFields = readonly (readonly [name: string, value: unknown])[];

/**
 * Returns a node's fields for display. `inspectState` expands an object only at its first occurrence, so each field is
 * inspected separately. Otherwise an array shared by two fields would show its value in only one of them.
 */
export function inspectFields(node: object | undefined): InspectedFields {
  if (node === undefined) return [];
  return listShownFields(node).map(([name, value]) => [name, inspectField(value)]);
}

/** Copies the value of one field for display. */
export function inspectField(value: unknown): unknown {
  return replaceAliases(inspectState({ value }, { repeatsSmallValues: true }).fields.value);
}

/** Replaces the remaining repeated references by a placeholder. They are cycles, or too large to repeat. */
function replaceAliases(value: unknown): unknown {
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map(replaceAliases);
  const fields = Object.entries(value);
  const isAlias = fields.length === 1 && typeof (value as { alias?: unknown }).alias === "number";
  if (isAlias) return "(the same object again)";
  return Object.fromEntries(fields.map(([field, item]) => [field, replaceAliases(item)]));
}
