import { Dots } from "../charts/dots.tsx";
import { createComputedFigure } from "../computed-figure.tsx";
import { type Figure, Slider } from "../frame.tsx";
import type { LanesStyle } from "../lanes.tsx";
import { createRunFigure } from "../run-figure.tsx";
import { createLanesView } from "../run-views.tsx";
import type { Timeline } from "../timeline.ts";
import type { Calls } from "./01-first-node-compute.ts";

const face: LanesStyle = {
  lanes: ["c1", "s1"],
  message({ message: { type, amount, value } }) {
    if (type === "Add") return { text: Number(amount) < 0 ? `take ${-Number(amount)}` : `add ${amount}` };
    return { text: type === "Read" ? "how many?" : `${value} left` };
  },
};

/** What c1 was told, and how often s1 was asked. */
function seatsLeft({ run }: Timeline): string {
  const told = run.flights.findLast(({ to, isLost }) => to === "c1" && !isLost)?.message.value;
  const asked = run.flights.filter(
    ({ message }) => message.type === "Add" && Number(message.amount) < 0,
  ).length;
  return `c1 asked ${asked === 1 ? "once" : `${asked} times`} for two seats, and hears that ${told} are left.`;
}

const chain: LanesStyle = {
  lanes: ["c1", "f1", "b1"],
  message: ({ message: { type, outcome } }) => ({ text: type === "Ask" ? "two seats?" : String(outcome) }),
};

/** What c1 knows, and what b1 did. */
function bookingOf({ run }: Timeline): string {
  const told = run.flights.findLast(({ to, isLost }) => to === "c1" && !isLost)?.message.outcome;
  const isDone = run.flights.some(({ from }) => from === "b1");
  const heard = told === undefined ? "c1 hears nothing" : `c1 is told "${told}"`;
  return `${heard}, and b1 ${isDone ? "has sold the seats" : "has sold nothing"}.`;
}

const waits = [10, 15, 20, 30, 40, 60, 80, 120, 160, 240, 320];

/** Each dot is a call, and its place the moment at which it was answered. */
const patience = createComputedFigure<{ readonly baseMs: number }, Calls>({
  compute: "patience",
  initial: { baseMs: 10 },
  inputs: waits.map((baseMs) => ({ baseMs })),
  controls: ({ baseMs }, change) => (
    <Slider
      label="Ask again after about"
      value={baseMs}
      values={waits}
      text={`${baseMs} ms`}
      change={(it) => change({ baseMs: it })}
    />
  ),
  draw: ({ times, mostMs }) => (
    <Dots
      values={times}
      label={`When each of ${times.length} calls was answered`}
      ticks={[
        [0, "asked"],
        [250, "250 ms"],
        [500, "500 ms"],
        [750, "750 ms"],
        [mostMs, "no answer"],
      ]}
    />
  ),
  describe({ times, requestCount }) {
    const slowest = [...times].sort((a, b) => b - a)[2];
    return `${times.length} calls sent ${requestCount} requests. The slowest three took ${slowest} ms or more.`;
  },
});

export const figures: { readonly [name: string]: Figure } = {
  "lost-message": createRunFigure({
    runs: {
      "a server that adds": { replay: "01/seats:1:calm" },
      "a server that remembers": { replay: "01/seats-once:1:calm" },
    },
    untilMs: 400,
    describe: seatsLeft,
    view: createLanesView(face, ["lose"]),
  }),
  patience,
  "nobody-knows": createRunFigure({
    runs: { booking: { replay: "01/booking:1:calm" } },
    untilMs: 400,
    describe: bookingOf,
    view: createLanesView(chain, ["lose"]),
  }),
};
