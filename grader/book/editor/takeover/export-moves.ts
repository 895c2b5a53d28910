/* Turns a run that was played by hand into a link or a test. Neither contains any of the reader's code. */
import { formatMoveReplay, type MoveReplay, parseMoveReplay } from "#engine/replay/move-replay.ts";
import { describeMove, formatMoves } from "#lib/harness";
import { hashString } from "#lib/random";

/** The contents of a link, or the reason that it is refused. */
export type LinkedMoves =
  | { readonly played: MoveReplay; readonly setupHash: string; readonly part: string | undefined }
  | { readonly refusal: string };

/** Every fragment that starts with "#run=" opens the workbench. */
const prefix = "#run=moves:";

/** Returns the short hash by which a link identifies a run's setup, and detects damage to itself. */
export function hashForLink(text: string): string {
  return (hashString(text) >>> 0).toString(36);
}

/** Returns the fragment of a link to some moves. It names their part, since several parts may share a scenario. */
export function formatMoveLink(played: MoveReplay, setup: string, part?: string): string {
  const body = `${formatMoveReplay(played)}~${hashForLink(setup)}${part ? `~${part}` : ""}`;
  return `${prefix}${body}~${hashForLink(body)}`;
}

/** Parses a URL's fragment, or returns undefined if it isn't a link to a run. */
export function parseMoveLink(fragment: string): LinkedMoves | undefined {
  // Some programs escape a link's punctuation.
  const text = fragment.replace(/%([0-7][\da-f])/gi, (_, code) =>
    String.fromCharCode(Number.parseInt(code, 16)),
  );
  if (!text.startsWith("#run=")) return undefined;
  if (!text.startsWith(prefix))
    return {
      refusal:
        "The book no longer opens links that carry code, so ask the sender for the run's replay string or a link to their moves.",
    };
  const fields = text.slice(prefix.length).split("~");
  const checksum = fields.pop();
  const [replay = "", setupHash = "", part] = fields;
  if (checksum !== hashForLink(fields.join("~")))
    return {
      refusal: "This link is damaged: part of it is missing or was changed. Ask its sender to copy it again.",
    };
  // Anyone can compute the checksum, and the replay string ends up in a command for the reader's shell.
  if (/[^\w./:+=-]/.test(replay))
    return { refusal: "This link has characters that no replay string has, so it wasn't made by the book." };
  if (fields.length > 3 || (part !== undefined && !/^\d\d\.\d+$/.test(part)))
    return { refusal: "This link names no valid part, so it wasn't made by the book." };
  try {
    const played = parseMoveReplay(replay);
    if (!played) return { refusal: "This link has no point of takeover." };
    return { played, setupHash, part };
  } catch (error) {
    return { refusal: `This link is from another edition of the book. ${(error as Error).message}.` };
  }
}

/** Returns the name, without an extension, and the text of a Vitest file that plays the moves. */
export function formatMoveTest({ replay, eventCount, moves }: MoveReplay, anomalyName: string | undefined) {
  const run = replay.split(":")[0];
  const place = moves.length > 0 ? `after these moves in ${run}` : `in this run of ${run}`;
  const title = anomalyName ? `${anomalyName} doesn't occur ${place}` : `nothing fails ${place}`;
  const comment =
    moves.length > 0
      ? [
          "// Replays the start of the run, plays the moves that still apply, lets the",
          "// simulator finish without faults, and checks the invariants.",
        ]
      : ["// Repeats the whole run, with all of its checks."];
  const lines = moves.map((move) => {
    const text = formatMoves([move]);
    // Escapes are hard to read.
    const comment = text.includes("_") ? ` // ${describeMove(move).replace(/\s/g, " ")}` : "";
    return `      "${text}",${comment}`;
  });
  const text = [
    'import { test } from "vitest";',
    'import { checkMoves } from "#engine/replay/check-moves.ts";',
    'import * as work from "./index.ts";',
    "",
    ...comment,
    `test(${JSON.stringify(title)}, () =>`,
    "  checkMoves(work, {",
    `    replay: ${JSON.stringify(replay)},`,
    `    eventCount: ${eventCount},`,
    ...(lines.length > 0 ? ["    moves: [", ...lines, "    ],"] : ["    moves: [],"]),
    "  }));",
    "",
  ].join("\n");
  return {
    name:
      anomalyName
        ?.toLowerCase()
        .match(/[a-z\d]+/g)
        ?.join("-") ?? "moves",
    text,
  };
}
