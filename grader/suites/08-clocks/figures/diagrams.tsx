import { drawSequence } from "#book/diagrams/sequence.tsx";
import {
  arrow,
  cell,
  type DiagramSet,
  dot,
  host,
  label,
  layOut,
  line,
  move,
} from "#book/diagrams/shapes.tsx";
import type { Point } from "#drawing/geometry.ts";

/** The static diagrams of the chapter's text, by the names of their SVG files. */
export const diagrams: DiagramSet = {
  "08-clocks-lost-write": (context) =>
    drawSequence(
      context,
      [["c1"], ["n1", "100 ms ahead"], ["n2", ""], ["c2"]],
      [
        { from: 0, to: 1, text: "Write", detail: "draft", look: "v1" },
        { at: 1, text: "its clock reads 110" },
        { from: 1, to: 2, text: "Gossip", detail: "draft@110", look: "v1" },
        { from: 2, to: 3, text: "Value", detail: "draft@110", look: "v1" },
        { from: 3, to: 2, text: "Write", detail: "final", look: "v2" },
        { at: 2, text: "its clock reads 60\n✗ 60 < 110, so\nfinal is discarded" },
        { from: 2, to: 3, text: "Value", detail: "draft@110", look: "v1" },
      ],
    ),

  "08-clocks-cut"({ width }) {
    const at = (percent: number, y: number): Point => [70 + ((width - 70) * percent) / 100, y];
    return layOut(
      196,
      [50, 150].map((y, i) => [host([30, y], `n${i + 1}`), arrow([66, y], [width, y], "faint")]),
      line([at(16, 18), at(16, 112), at(56, 150), at(56, 178)], "dashed v1"),
      label(at(14, 84), "cut", "end v1"),
      [arrow(at(16, 50), at(55, 143)), label(at(35, 68), "marker", "halo")],
      [arrow(at(56, 150), at(97, 53)), label(at(87, 114), "marker", "halo")],
      arrow(at(4, 150), at(74, 53), "v2", "10", 0.76),
      [dot(at(16, 50), "v1"), label(at(16, 8), "saves 100", "v1")],
      [dot(at(56, 150), "v1"), label(at(56, 188), "saves 90", "v1")],
      label(at(74, 34), "records the 10", "v2"),
    );
  },

  "08-clocks-happens-before"({ width }) {
    const toX = (percent: number) => 70 + ((width - 70) * percent) / 100;
    const a = toX(24);
    const c = toX(10);
    const d = toX(46);
    const e = toX(80);
    const b = toX(68);
    const events = [
      ["a", a, 26],
      ["c", c, 106],
      ["d", d, 106],
      ["b", b, 26],
      ["e", e, 106],
    ] as const;
    const looks = { a: "v1", c: "v1", d: "v1", b: "neutral", e: "ink" };
    return layOut(
      170,
      [26, 106].map((y, i) => [host([30, y], `n${i + 1}`), arrow([66, y], [width, y], "faint")]),
      [
        arrow([a, 26], [d - 10, 92], "v1"),
        arrow([c, 106], [d - 15, 106], "v1"),
        arrow([d, 106], [e - 15, 106], "v1"),
      ],
      label([(a + d) / 2 + 10, 58], "message", "aside start"),
      events.map(([name, x, y]) => cell([x, y], name, `pill ${looks[name]}`)),
      move(width / 2 - 162, 160, cell([12, 0], "", "v1 pill"), label([30, 0], "happens before e", "start")),
      move(
        width / 2 + 8,
        160,
        cell([7, 0], "", "neutral pill", 24),
        label([26, 0], "concurrent with e", "start"),
      ),
    );
  },
};
