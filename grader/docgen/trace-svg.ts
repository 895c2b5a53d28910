import { readFileSync } from "node:fs";
import { join } from "node:path";
import { escapeHtml } from "../course/escape-html.ts";
import { projectRoot } from "../course/paths.ts";
import { parseTraceText } from "../replay/trace-text.ts";
import { readThemeCss } from "../replay/viewer/assets.ts";
import {
  layOutLanes,
  layOutRows,
  measureLanes,
  renderRowMarks,
  splitIntoSpans,
  type TextSpan,
  type TraceLane,
  type TraceLayoutRow,
} from "./trace-layout.ts";

/** The diagram's width matches the width at which GitHub displays images. All lengths in this file are in pixels. */
const width = 880;
const margin = 14;
/** The lanes start at this x coordinate. The line number and the time are drawn to the left of them. */
const lanesFrom = 122;
const headHeight = 40;
const lineHeight = 18;
/** The character width is a conservative estimate, since the reader's font is unknown. */
const letterWidth = 7.1;

/** Renders the text of a trace as a standalone SVG diagram, in the same style as the book's traces. */
export function renderTraceSvg(text: string): string {
  const lines = parseTraceText(text);
  const lanes = layOutLanes(lines);
  const lanesWidth = Math.min(42 * measureLanes(lanes), 330);
  const textFrom = lanesFrom + lanesWidth + 10;
  const room = Math.floor((width - margin - textFrom) / letterWidth);
  const noted = lines.filter((line) => line?.note);
  const maxLength = (key: "what" | "note") => Math.max(0, ...noted.map((line) => line?.[key].length ?? 0));
  const noteAt = maxLength("what") + 3;
  const isBeside = noteAt + maxLength("note") <= room;
  let y = headHeight;
  const rows = layOutRows(lines).map((row) => {
    const textLines = layOutText(row, room, isBeside);
    const height = Math.max(26, 8 + lineHeight * textLines.length);
    const drawing = renderRow(row, lanes, { y, height, lanesWidth });
    const words = textLines.map((pieces, i) => renderText(pieces, textFrom, y + 17 + lineHeight * i));
    const note = isBeside && row.line?.note ? styleNote(row.line.note) : [];
    const noteSvg = note.length > 0 ? renderText(note, textFrom + noteAt * letterWidth, y + 17) : "";
    y += height;
    return [drawing, ...words, noteSvg].join("");
  });
  const heads = lanes.map(({ name, at }) => renderLaneHeading(name, lanesFrom + (at / 100) * lanesWidth));
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${y + 8}" width="${width}" height="${y + 8}">
<style>${buildStylesheet()}</style>
<rect class="paper" x=".5" y=".5" width="${width - 1}" height="${y + 7}" rx="10"/>
${heads.join("")}
${rows.join("\n")}
</svg>
`;
}

type Word = Omit<TextSpan, "kind"> & { readonly kind: TextSpan["kind"] | "note" | "fault" | "broken" };

/** Wraps a row's description into lines, followed by its note unless the note fits next to it. */
function layOutText({ line }: TraceLayoutRow, room: number, isBeside: boolean): Word[][] {
  if (!line) return [];
  const isFault = line.what.startsWith("✗");
  const kind = line.who === "" ? "broken" : "fault";
  const what = splitIntoSpans(line.what).map((piece) => (isFault ? { ...piece, kind } : piece) as Word);
  // A violation is set in bold, which takes more room.
  const fitting = line.who === "" ? 0.9 * room : room;
  return [
    ...wrapWords(what, fitting),
    ...(isBeside || !line.note ? [] : wrapWords(styleNote(line.note), room)),
  ];
}

function styleNote(note: string): Word[] {
  return [{ text: note, kind: note.startsWith("✗") ? "fault" : "note" }];
}

/** Wraps words into lines of at most `room` characters. */
function wrapWords(words: readonly Word[], room: number): Word[][] {
  const lines: Word[][] = [[]];
  let length = 0;
  for (const { text, kind } of words)
    for (const word of text.split(" ")) {
      if (length > 0 && length + word.length > room) {
        lines.push([]);
        length = 0;
      }
      lines.at(-1)?.push({ text: word, kind });
      length += word.length + 1;
    }
  return lines;
}

function renderText(words: readonly Word[], x: number, y: number): string {
  const spans = words.map(({ text, kind }) => `<tspan class="${kind}">${escapeHtml(text)}</tspan>`);
  return `<text x="${Math.round(x)}" y="${y}">${spans.join(" ")}</text>`;
}

function renderRow(
  row: TraceLayoutRow,
  lanes: readonly TraceLane[],
  at: { y: number; height: number; lanesWidth: number },
): string {
  const { y, height, lanesWidth } = at;
  const { line } = row;
  const isViolation = line?.who === "" && line.what.startsWith("✗");
  const back = isViolation
    ? `<rect class="falls" x="1" y="${y}" width="${width - 2}" height="${height}"/>`
    : "";
  const side = (x: number, text: string) => `<text class="side" x="${x}" y="${y + 17}">${text}</text>`;
  const sides = line ? side(36, String(line.number)) + side(106, `${line.ms} ms`) : side(36, "…");
  return `${back}${sides}<svg class="lanes" x="${lanesFrom}" y="${y}" width="${lanesWidth}" height="${height}">${renderRowMarks(row, lanes)}</svg>`;
}

function renderLaneHeading(name: string, x: number): string {
  const [node = "", isApp] = name.split("'s ");
  const app = isApp ? `<text class="head app" x="${x}" y="32">app</text>` : "";
  return `<text class="head" x="${x}" y="19">${escapeHtml(node)}</text>${app}`;
}

/** Builds the diagram's stylesheet from the book's CSS, including its light and dark colors. */
function buildStylesheet(): string {
  const run = readFileSync(join(projectRoot, "grader/web/client/trace.css"), "utf8").replace(/\s+/g, " ");
  const variables = readThemeCss();
  const signs = [...run.matchAll(/(?<=} )\.lanes [^{@]*{[^}]*}/g)].map(([rule]) => rule);
  const rules = [
    "text { font: 13px var(--sans); fill: var(--ink) }",
    ".paper { fill: var(--raised); stroke: var(--line) }",
    ".side { text-anchor: end; font-size: 12px; fill: var(--quiet) }",
    ".head { text-anchor: middle; font-weight: 600 }",
    ".head.app { font-weight: 400; font-size: 10.5px; fill: var(--quiet) }",
    ".name, .broken { font-weight: 600 }",
    ".label { fill: var(--quiet) } .note { fill: var(--green) } .fault { fill: var(--amber) } .broken { fill: var(--red) }",
    ".falls { fill: var(--red-paper) }",
    ...signs,
  ].join("\n");
  const names = new Set([...rules.matchAll(/var\((--[\w-]+)\)/g)].map(([, name = ""]) => name));
  const colors = [...names].map((name) => new RegExp(`${name}: [^;]*;`).exec(variables)?.[0] ?? "");
  return `svg { color-scheme: light dark; ${colors.join(" ")} }\n${rules}`;
}
