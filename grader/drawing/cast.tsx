/* The shapes that every drawing is made of. Each is centered on `x` and `y`, which default to the origin. */

import type { ComponentChildren } from "preact";
import { type Chip, getChipWidth, type ServerFace, type ServerSize } from "./chip.ts";
import { clamp, type Point, roundPixel, toPath, toZigzag, translate } from "./geometry.ts";
import { toVisibleText } from "./visible-text.ts";

interface Positioned {
  readonly x?: number;
  readonly y?: number;
}

interface DrawingProps {
  readonly width: number;
  readonly height: number;
  /** A description for screen readers. */
  readonly label: string;
  /** Whether the drawing contains controls, which screen readers would skip inside an image. */
  readonly isInteractive?: boolean;
  readonly children: ComponentChildren;
}

/** Renders the SVG element that the other shapes must be in. One unit is one pixel, and text is centered by default. */
export function Drawing({ width, height, label, isInteractive, children }: DrawingProps) {
  return (
    <svg
      class="drawing"
      width={width}
      height={height}
      role={isInteractive ? "group" : "img"}
      aria-label={label}
    >
      {children}
    </svg>
  );
}

/** Draws a chip. With `isPill`, it has the round ends of a message. */
export function ChipView({ chip, isPill, x = 0, y = 0 }: Positioned & { chip: Chip; isPill?: boolean }) {
  const width = roundPixel(getChipWidth(chip) + (isPill ? 10 : 0));
  const height = isPill ? 28 : 24;
  const classes = ["chip", chip.tone ?? "ink", chip.look, isPill && "pill"];
  return (
    <g class={classes.filter(Boolean).join(" ")} transform={translate(x, y)}>
      <rect x={-width / 2} y={-height / 2} width={width} height={height} rx={isPill ? 14 : 5} />
      <text x={chip.locked ? 8 : 0}>{toVisibleText(chip.text)}</text>
      {chip.locked && (
        <path
          class="lock"
          transform={translate(13 - width / 2, 0)}
          d="M-4-1h8v6h-8zM-2.5-1v-2a2.5 2.5 0 0 1 5 0v2"
        />
      )}
    </g>
  );
}

const chipGap = 4;
const rowHeight = 28;

/** Draws centered rows of chips. */
export function ChipRows({ rows = [], x = 0, y = 0 }: Positioned & { rows?: ServerFace["memory"] }) {
  const chips = rows.flatMap((row, rowIndex) => {
    const rowY = y + (rowIndex - (rows.length - 1) / 2) * rowHeight;
    let left = x - (row.reduce((sum, chip) => sum + getChipWidth(chip) + chipGap, 0) - chipGap) / 2;
    return row.map((chip) => {
      const center = left + getChipWidth(chip) / 2;
      left += getChipWidth(chip) + chipGap;
      return <ChipView chip={chip} x={center} y={rowY} />;
    });
  });
  return <g>{chips}</g>;
}

/** Draws the mark of a lost message or a failure. */
export function Cross({ x = 0, y = 0 }: Positioned) {
  return (
    <g class="cross" transform={translate(x, y)}>
      <circle r={12} />
      <path d="M-4-4 4 4M4-4-4 4" />
    </g>
  );
}

/** Draws the mark of a success. */
export function Check({ x = 0, y = 0 }: Positioned) {
  return (
    <g class="check" transform={translate(x, y)}>
      <circle r={12} />
      <path d="M-5 0-1.5 4 5-4" />
    </g>
  );
}

/** Draws the mark of a crash. */
export function Bolt({ x = 0, y = 0 }: Positioned) {
  return <path class="bolt" transform={translate(x, y)} d="M3-12-7 2h6l-2 10L7-2H1z" />;
}

/** Draws a network partition along the line between two points. */
export function Tear({ from, to }: { from: Point; to: Point }) {
  const dx = to[0] - from[0];
  const dy = to[1] - from[1];
  const path = toZigzag(Math.hypot(dx, dy), 15, 5);
  return (
    <g
      class="tear"
      transform={`${translate(...from)} rotate(${roundPixel((Math.atan2(dy, dx) * 180) / Math.PI)})`}
    >
      <path class="gap" d={path} />
      <path class="rim" d={path} />
    </g>
  );
}

/** Draws the network link between two points. */
export function Link({ from, to, isSevered }: { from: Point; to: Point; isSevered?: boolean }) {
  return <path class={isSevered ? "link severed" : "link"} d={toPath(from, to)} />;
}

/** Draws a client. It extends 24 pixels above its position, and 44 below, or 72 with a status. */
export function Person({
  name,
  status,
  x = 0,
  y = 0,
}: Positioned & { name: string; status?: Chip | undefined }) {
  return (
    <g class="person" transform={translate(x, y)}>
      <path d="M-19 21v-3a19 17 0 0 1 38 0v3z" />
      <circle cy={-13} r={10.5} />
      <text class="role" y={35}>
        {toVisibleText(name)}
      </text>
      {status && <ChipView chip={status} y={60} />}
    </g>
  );
}

/** Draws a timer. `remaining` runs from 1, when it is set, to 0, when it fires. */
export function Stopwatch({ remaining, x = 0, y = 0 }: Positioned & { remaining: number }) {
  return (
    <g class="stopwatch" transform={translate(x, y)}>
      <path class="knob" d="M-4-21h8M0-21v5" />
      <circle class="case" r={16} />
      <circle class="spent" r={10} />
      <path
        class="remaining"
        pathLength={1}
        stroke-dasharray={`${clamp(remaining).toFixed(3)} 2`}
        d="M0-10a10 10 0 0 0 0 20a10 10 0 0 0 0-20"
      />
    </g>
  );
}

/** Returns path data for the side of a cylinder, from `top` down. */
export function toCylinderSide(rx: number, ry: number, top: number, height: number): string {
  const arc = `a${rx} ${ry} 0 0`;
  return `M${-rx} ${roundPixel(top)}v${roundPixel(height)}${arc} 0 ${2 * rx} 0v${-roundPixel(height)}${arc} 1 ${-2 * rx} 0z`;
}

/** Returns path data for the shaded strip on the right of a cylinder. */
function toShadedSide(rx: number, ry: number, top: number, height: number): string {
  // The point at 0.8 rx, 0.6 ry lies on the ellipse.
  const dx = roundPixel(0.2 * rx);
  const dy = roundPixel(0.6 * ry);
  const arc = `a${rx} ${ry} 0 0`;
  return `M${rx} ${top}v${height}${arc} 1 ${-dx} ${dy}v${-height}${arc} 0 ${dx} ${-dy}z`;
}

interface ServerProps extends Positioned {
  readonly name: string;
  readonly face?: ServerFace;
  readonly size?: ServerSize;
  /** Whether to label the halves "memory" and "disk", which takes 14 pixels of each. @default if wider than 140 pixels */
  readonly hasLabels?: boolean;
  /** Set if the server is down. Its memory drains as this goes from 0 to 1. */
  readonly wiped?: number | undefined;
  /** The fraction of its timer that remains, if the server should display one. */
  readonly timer?: number | undefined;
}

const defaultSize: ServerSize = { width: 112, memory: 64, disk: 48 };

/** Returns how far a server's elliptical lid and base extend beyond `size.memory + size.disk`, at each end. */
export function getLidRadius({ width }: ServerSize): number {
  return width > 140 ? 18 : width > 80 ? 15 : 11;
}

/** Draws a server as a cylinder, with its memory above and its disk below. Either half may have a height of 0. */
export function Server({ name, face = {}, size = defaultSize, x = 0, y = 0, ...props }: ServerProps) {
  const { wiped, timer, hasLabels = size.width > 140 } = props;
  const rx = size.width / 2;
  const ry = getLidRadius(size);
  const top = -(size.memory + size.disk) / 2;
  const seam = top + size.memory;
  const isDown = wiped !== undefined;
  const drained = clamp(wiped ?? 0);
  const rowsOffset = ry + (hasLabels ? 7 : 0) - 2;
  return (
    <g class={isDown ? "server down" : "server"} transform={translate(x, y)}>
      <ellipse class="shadow" cy={7 - top} rx={rx + 7} ry={ry + 1} />
      <path class="disk" d={toCylinderSide(rx, ry, seam, size.disk)} />
      <ellipse class="disk" cy={seam} rx={rx} ry={ry} />
      {isDown && (
        <g class="wiped">
          <path d={toCylinderSide(rx, ry, top, size.memory)} />
          <ellipse cy={top} rx={rx} ry={ry} />
        </g>
      )}
      {drained < 1 && (
        <g>
          <path
            class="memory"
            d={toCylinderSide(rx, ry, top + drained * size.memory, (1 - drained) * size.memory)}
          />
          <ellipse class={`lid ${face.tone ?? "bare"}`} cy={top + drained * size.memory} rx={rx} ry={ry} />
        </g>
      )}
      <path
        class="shadow"
        d={toShadedSide(rx, ry, isDown ? seam : top, size.disk + (isDown ? 0 : size.memory))}
      />
      {drained < 1 && (
        <g opacity={clamp(1 - 6 * drained)}>
          {hasLabels && size.memory > 0 && (
            <text class="overline" y={top + ry + 12}>
              memory
            </text>
          )}
          <ChipRows rows={face.memory} y={top + rowsOffset + size.memory / 2} />
        </g>
      )}
      {isDown && <MemoryLoss drained={drained} hasLabel={hasLabels} y={top + size.memory / 2} />}
      {hasLabels && size.disk > 0 && (
        <text class="overline" y={seam + ry + 12}>
          disk
        </text>
      )}
      <ChipRows rows={face.disk} y={seam + rowsOffset + size.disk / 2} />
      {timer !== undefined && <Stopwatch remaining={timer} x={rx - 10} y={top - 9} />}
      {face.crown && !isDown && (
        <path
          class={`crown ${face.tone ?? "bare"}`}
          transform={translate(0, top - ry - 3)}
          d="M-13 0l-3-18 9 7 7-12 7 12 9-7-3 18z"
        />
      )}
      <ServerName name={name} face={face} isDown={isDown} y={top} />
    </g>
  );
}

/** Draws the bolt that fades in as the last of a crashed server's memory drains. */
function MemoryLoss({ drained, hasLabel, y }: { drained: number; hasLabel: boolean; y: number }) {
  return (
    <g opacity={clamp(drained * 5 - 4)} transform={translate(0, y)}>
      <Bolt x={hasLabel ? -50 : 0} />
      {hasLabel && (
        <text class="memory-lost" x={10}>
          memory lost
        </text>
      )}
    </g>
  );
}

function ServerName({
  name,
  face,
  isDown,
  y,
}: {
  name: string;
  face: ServerFace;
  isDown: boolean;
  y: number;
}) {
  return (
    <text class={`server-name ${isDown ? "fault" : (face.tone ?? "bare")}`} y={y}>
      {toVisibleText(name)}
      {face.role && <tspan dx={7}>{toVisibleText(face.role)}</tspan>}
    </text>
  );
}
