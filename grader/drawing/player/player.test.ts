import { h } from "preact";
import { renderToString } from "preact-render-to-string";
import { expect, test } from "vitest";
import type { Scene } from "../scene.ts";
import { RunAnimation } from "./animation.ts";
import { listLinks } from "./auto-layout.ts";
import { chooseLayout, FloorPlan } from "./floor-plan.ts";
import { Player, type PlayerProps } from "./player.tsx";
import { countCollisions } from "./routes.ts";
import { fitChip, fitRows } from "./safe-scene.ts";
import { recordSampleRun } from "./sample-runs.ts";

const render = (props: PlayerProps) => renderToString(h(Player, { autoplay: false, ...props }));

test.each([
  [1, 1],
  [2, 0],
  [3, 2],
  [4, 4],
  [5, 2],
  [7, 3],
  [12, 9],
])("%i servers and %i clients fit into every width without overlapping", (serverCount, clientCount) => {
  const animation = new RunAnimation(recordSampleRun({ serverCount, clientCount }));
  for (const width of [330, 560, 1120]) {
    const layout = chooseLayout(animation, width);
    const boxes = [...new FloorPlan(animation, layout, width).actors.values()].map(
      ({ at: [x, y], side, above, below }) => ({
        left: x - side,
        right: x + side,
        top: y - above,
        bottom: y + below,
      }),
    );
    expect(boxes).toHaveLength(serverCount + clientCount);
    const isOutside = ({ left, right, top, bottom }: (typeof boxes)[number]) =>
      left < 0 || right > width || top < 0 || bottom > layout.height;
    expect(boxes.filter(isOutside), `at ${width} px`).toEqual([]);
    const overlapping = boxes.filter((a) =>
      boxes.some(
        (b) => a !== b && a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom,
      ),
    );
    expect(overlapping, `at ${width} px`).toEqual([]);
  }
});

test("a link bends around a server that is in its way", () => {
  const animation = new RunAnimation(recordSampleRun());
  const at = { n1: [100, 200], n2: [400, 200], n3: [700, 200], c1: [100, 40] } as const;
  const plan = new FloorPlan(animation, { height: 400, size: { width: 112, memory: 64, disk: 48 }, at }, 800);
  const collisions = listLinks(animation).map(([a, b]) =>
    countCollisions(plan.getRoute(a, b), [...plan.actors.values()]),
  );
  expect(collisions).toEqual([0, 0, 0]);
});

test("a partition is one tear, and a single link is torn by itself", () => {
  const renderCut = (faults: string) =>
    render({ recording: recordSampleRun({ faults }), initialKeyframe: ({ kind }) => kind === "cut" });
  expect(renderCut("cut.n3.5=50").match(/class="(link-)?tear"/g)).toEqual(['class="tear"']);
  expect(renderCut("cut.n1-from-n2.5=50").match(/class="(link-)?tear"/g)).toEqual(['class="link-tear"']);
});

test("a scene that throws everywhere looks like no scene at all", () => {
  const fail = () => {
    throw new TypeError("Cannot read properties of undefined");
  };
  const scene: Scene = { show: fail, pill: fail, say: fail, gauge: fail, place: fail };
  const recording = recordSampleRun();
  expect(render({ recording, scene, initialKeyframe: 4 })).toBe(render({ recording, initialKeyframe: 4 }));
  expect(render({ recording, initialKeyframe: 4 })).toContain(">Replicate 7<");
});

test("the learner's data is rendered as text, even if a scene passes it on unchecked", () => {
  const value = { type: "img", props: { src: "x" }, html: "<img src=x>" };
  const scene: Scene = {
    show: ({ received }) => ({ disk: [[{ text: received[0]?.value as string }]] }),
    say: ({ kind }) => kind === "sync" && "<img src=x>",
  };
  const html = render({ recording: recordSampleRun({ values: [value] }), scene, initialKeyframe: -1 });
  expect(html).toContain("&lt;img src=x>");
  expect(html).toContain("{&quot;type&quot;:&quot;img");
  expect(html).not.toContain("<img");
});

test("rows and chips that don't fit leave an ellipsis", () => {
  const row = ["1", "2", "3", "4"].map((text) => ({ text }));
  const fitted = fitRows([row, [{ text: "a" }], [{ text: "b" }]], 80, 56);
  expect(fitted.map((chips) => chips.map(({ text }) => text).join(" "))).toEqual(["… 3 4", "a …"]);
});

test("a detailed player names a moment only by the number of its event", () => {
  const html = render({ recording: recordSampleRun(), isDetailed: true, event: 1 });
  expect(html).toContain("event <b>1</b>");
  expect(html).not.toContain("</b> of ");
});

test("a chip that is too long keeps its number", () => {
  expect(fitChip({ text: "nextTimestamp 100" }, 110).text).toBe("nextTi… 100");
});

test("a failing run rests on its violation, and marks the actors that it concerns", () => {
  const run = recordSampleRun();
  const recording = {
    ...run,
    events: [
      ...run.events,
      { kind: "violation", ms: run.endMs, actor: "", note: "n2 and n3 differ" } as const,
    ],
    failure: {
      anomalyName: "Divergence",
      caption: "",
      message: "n2 and n3 differ",
      ms: run.endMs,
      actors: ["n2", "n3"],
    },
  };
  expect(render({ recording })).toContain("Divergence.");
  expect(render({ recording }).match(/class="culprit"/g)).toHaveLength(2);
  expect(render({ recording, event: 1 })).not.toContain("culprit");
});

test.each([
  ["rejected", 1],
  ["related", 0],
] as const)("a %s reply marks %i keyframes as the failure", (decisive, count) => {
  const run = recordSampleRun({ serverCount: 1 });
  const index = run.events.findLastIndex(({ kind }) => kind === "send");
  const { ms } = run.events[index]!;
  const { keyframes } = new RunAnimation({
    ...run,
    events: [
      ...run.events.slice(0, index),
      { ...run.events[index]!, decisive },
      { kind: "violation", ms, actor: "" },
    ],
    failure: { message: "", ms, actors: ["n1"] },
  });
  expect(keyframes.filter(({ caption }) => caption.includes("fails here"))).toHaveLength(count);
});
