/** A color. `v1` to `v4` stand for values or versions, `fault` for faults and violations, and `ink` for everything else. */
export type Tone = "v1" | "v2" | "v3" | "v4" | "fault" | "ink";

/** Returns the tone of a version, term or value that is numbered from 1. The four hues repeat. */
export function getTone(version: number): Tone {
  return `v${((Math.max(1, Math.floor(version) || 1) - 1) % 4) + 1}` as Tone;
}

/** A short piece of data in a box: a value, a log entry, a lock or a message. */
export interface Chip {
  readonly text: string;
  /** @default "ink" */
  readonly tone?: Tone | undefined;
  /**
   * A chip is solid, which means committed, unless it is `open` (not committed yet), `ghost` (written but not durable),
   * `slot` (an empty position) or `plain` (text without a box).
   */
  readonly look?: "open" | "ghost" | "slot" | "plain" | undefined;
  readonly locked?: boolean | undefined;
}

/** The details that a drawing adds to a message. Its name is always its `type`, so that the reader can find it in the code. */
export interface MessageLabel extends Omit<Chip, "text"> {
  /** The values of the fields that matter, which follow the name. */
  readonly detail?: string | undefined;
  /** This keeps a `Chip` from passing as a label. Convert one with {@link toLabel}. */
  readonly text?: never;
}

/** Returns the label of a message that carries the value on a chip. */
export function toLabel({ text, ...style }: Chip): MessageLabel {
  return { ...style, detail: text };
}

/** Returns a message's chip, such as "Vote yes". */
export function labelMessage(
  { type }: { readonly type?: unknown },
  { detail = "", ...style }: MessageLabel = {},
): Chip {
  return { ...style, text: `${typeof type === "string" ? type : "message"} ${detail}`.trimEnd() };
}

/** The width of one character of a chip, in pixels. The monospaced font lets drawings lay out text without measuring it. */
export const charWidth = 8.4;

/** Stands for the chips or rows that are left out. */
export const ellipsis: Chip = { text: "…", look: "plain" };

/** Returns a chip's width in pixels. */
export function getChipWidth({ text, locked, look }: Chip): number {
  if (text === ellipsis.text) return charWidth;
  return Math.max(24, text.length * charWidth + (look === "plain" ? 0 : 14) + (locked ? 16 : 0));
}

/** Returns the last `count` chips, after an ellipsis if there are more. */
export function keepLastChips(chips: readonly Chip[], count: number): Chip[] {
  return chips.length > count ? [ellipsis, ...chips.slice(-count)] : [...chips];
}

/** Returns the last `count` rows, which start with an ellipsis if there are more. */
export function keepLastRows(rows: readonly (readonly Chip[])[], count: number): Chip[][] {
  return rows.slice(-count).map((row, i) => (i === 0 && rows.length > count ? [ellipsis, ...row] : [...row]));
}

/** Returns the first `count` rows, which end with an ellipsis if there are more. */
export function keepFirstRows(rows: readonly (readonly Chip[])[], count: number): Chip[][] {
  const isLastShown = (i: number) => i === count - 1 && rows.length > count;
  return rows.slice(0, count).map((row, i) => (isLastShown(i) ? [...row, ellipsis] : [...row]));
}

/** What a server displays. `memory` and `disk` are rows of chips. */
export interface ServerFace {
  /** A word that follows the server's name on its lid. */
  readonly role?: string | undefined;
  /** The color of the lid. */
  readonly tone?: Tone | undefined;
  /** Whether the server considers itself the leader. */
  readonly crown?: boolean | undefined;
  readonly memory?: readonly (readonly Chip[])[] | undefined;
  readonly disk?: readonly (readonly Chip[])[] | undefined;
}

/** A server's width, and the heights of its two halves, in pixels. A row of chips takes 28. */
export interface ServerSize {
  readonly width: number;
  readonly memory: number;
  readonly disk: number;
}
