/*
 * Scenes read data that the learner's code produced, so they may throw, or return things that their types rule out.
 * Call them through `attempt`, so that the generic scene takes over if they throw.
 */

import { type Chip, charWidth, ellipsis, getChipWidth, keepFirstRows, labelMessage } from "../chip.ts";
import type { ActorFace, SceneData, ScenePill } from "../scene.ts";
import { shorten } from "../summarize.ts";

/** An object in place of text would be rendered as a virtual DOM node. */
function toText(value: unknown): string {
  return typeof value === "object" && value !== null ? JSON.stringify(value) : String(value ?? "");
}

const cleanChip = (chip: Chip): Chip => ({ ...chip, text: toText(chip.text) });

/** Returns a face in which all text is a string. Throws if its rows are malformed. */
export function cleanFace(face: ActorFace | null | undefined): ActorFace | null | undefined {
  if (!face) return face === null ? null : undefined;
  return {
    ...face,
    role: toText(face.role) || undefined,
    status: face.status ? cleanChip(face.status) : undefined,
    memory: face.memory?.map((row) => row.map(cleanChip)),
    disk: face.disk?.map((row) => row.map(cleanChip)),
  };
}

/** Returns the chip for a message to which a scene has given this look. That of a dot has no text. */
export function toPillChip(message: SceneData, pill: ScenePill | null | undefined): Chip | null | undefined {
  if (!pill) return pill;
  const { isDot, enclosed = message, detail, ...style } = pill;
  const chip = labelMessage(enclosed, { ...style, detail: toText(detail) });
  return { ...chip, text: isDot ? "" : shorten(chip.text, 32) };
}

/** Returns the width of a row of chips, in pixels. */
export function getRowWidth(row: readonly Chip[]): number {
  return row.reduce((sum, chip) => sum + getChipWidth(chip) + 4, -4);
}

/** Shortens a chip's text until the chip fits into a width. */
export function fitChip(chip: Chip, width: number): Chip {
  const excess = Math.ceil((getChipWidth(chip) - width) / charWidth);
  if (excess <= 0) return chip;
  // In "nextTimestamp 100", the number matters more than the end of the name.
  const [value = ""] = / -?\d{1,5}$/.exec(chip.text) ?? [];
  const name = chip.text.slice(0, chip.text.length - value.length);
  return { ...chip, text: shorten(name, name.length - excess) + value };
}

/** Fits rows into a box, with an ellipsis wherever something is left out. */
export function fitRows(rows: ActorFace["memory"] = [], width: number, height: number): Chip[][] {
  return keepFirstRows(rows, Math.floor((height + 4) / 28)).map((row) => fitRow(row, width));
}

/** A row that is too long keeps its last chips, which in a log are the newest. */
function fitRow(row: readonly Chip[], width: number): Chip[] {
  const isEllipsis = (chip: Chip | undefined) => chip?.text === ellipsis.text;
  const chips = row.filter((chip) => !isEllipsis(chip));
  const after = isEllipsis(row.at(-1)) ? [ellipsis] : [];
  let before = isEllipsis(row[0]) && chips.length > 0 ? [ellipsis] : [];
  while (chips.length > 1 && getRowWidth([...before, ...chips, ...after]) > width) {
    chips.shift();
    before = [ellipsis];
  }
  const room = width - (before.length + after.length) * (getChipWidth(ellipsis) + 4);
  return [...before, ...chips.map((chip) => fitChip(chip, room)), ...after];
}
