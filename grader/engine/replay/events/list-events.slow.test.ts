import { expect, test } from "vitest";
import { submissionConsole } from "#engine/runner/worker/console.ts";
import { type Context, Simulation } from "#lib/sim";
import { formatTraceLines, Trace } from "#lib/trace";
import { observeRun } from "../observe-run.ts";
import { PrintedOutput } from "../printed-output.ts";
import type { EventFilter } from "./select-events.ts";

/** Passes numbered messages back and forth, so that several are in flight wherever a piece ends. */
function simulate(recorder: Trace): Trace {
  const createNode = (peer: string) => () => ({
    onStart(ctx: Context<{ n: number }>) {
      for (let n = 0; n < 4; n++) ctx.send(peer, { n: n + (peer === "a" ? 4 : 0) });
    },
    onMessage(ctx: Context<{ n: number }>, from: string, { n }: { n: number }) {
      if (n === 800) submissionConsole.log("early");
      if (n % 5 === 0) ctx.log(`saw ${n}`);
      ctx.send(from, { n: n + 8 });
    },
  });
  const nodes = { a: createNode("b"), b: createNode("a") };
  const sim = new Simulation({ seed: 1, nodes, recorder, delayMs: 5 });
  sim.runUntil(1e9, () => recorder.length > 85_000);
  return recorder;
}

const whole = formatTraceLines(simulate(new Trace()));
const squeeze = (text: string) => text.trim().replace(/ +/g, " ");
const expected = whole.map(({ number, ms, who, what, note }) =>
  squeeze(`${number} ${ms} ms ${who} ${what} ${note}`),
);

async function replay(filter: EventFilter) {
  const { result, lines } = await observeRun(simulate, filter);
  return { trace: result, lines: lines.map(squeeze) };
}

test("a long run forgets its early events, but keeps what they printed and counts them", async () => {
  const { trace, lines } = await replay({});
  expect(trace.row(5000).payload ?? trace.row(5000).note).toBeUndefined();
  expect(lines.slice(0, 2)).toEqual([
    expected.find((line) => / n = 800 /.test(line)),
    expect.stringMatching(/early$/),
  ]);
  expect(lines.slice(2, 22)).toEqual(expected.slice(-20));
  expect(lines[23]).toContain(`These are 21 of ${whole.length.toLocaleString("en-US")} events`);
});

test("a range across the pieces of a long run has the lines and numbers of the whole trace", async () => {
  expect((await replay({ range: [9000, 19_000] })).lines).toEqual(expected.slice(8999, 19_000));
});

test("a forgotten event can be found by its words, and shown in detail", async () => {
  const line = expected[14_999] as string;
  const word = String(/n = (\d+)/.exec(line)?.[1]);
  expect((await replay({ about: [word] })).lines).toContain(line);
  const { lines } = await replay({ range: [15_000, 15_000] });
  expect(lines.slice(0, 3)).toEqual([line, "", "Event 15000:"]);
  expect(lines[3]).toContain(word);
});

/** Prints at the first and the last of the given number of timers, in a simulation that records itself. */
function tick(name: string, count: number): void {
  let ticks = 0;
  const createNode = () => ({
    onStart: (ctx: Context<never, string>) => ctx.setTimer("tick", 1),
    onMessage() {},
    onTimer(ctx: Context<never, string>) {
      if (++ticks === 1 || ticks === count) submissionConsole.log(`${name}${ticks}`);
      if (ticks < count) ctx.setTimer("tick", 1);
    },
  });
  new Simulation({ seed: 1, nodes: { a: createNode } }).runUntil(1e6);
}

const listPrinted = (lines: readonly string[]) =>
  lines.filter((line) => line.includes("»")).map((line) => squeeze(line).split(" ").at(-1));

test("what a long run printed is kept when the test starts another", async () => {
  const { lines } = await observeRun(() => {
    tick("long", 70_000);
    tick("short", 2);
  });
  expect(listPrinted(lines)).toEqual(["long1", "long70000", "short1", "short2"]);
});

test("what a long run printed is kept when its calls are listed instead", async () => {
  const { lines } = await observeRun(
    () => {
      tick("short", 2);
      tick("long", 70_000);
    },
    {},
    undefined,
    () => true,
  );
  expect(listPrinted(lines)).toEqual(["short1", "short2", "long1", "long70000"]);
});

test("output that is put back says so if its beginning is gone", async () => {
  const output = new PrintedOutput();
  let position = 0;
  await output.capture(
    () => String(position),
    () => {
      for (; position < 50_010; position++) submissionConsole.log(position);
    },
  );
  output.take();
  output.putBack();
  const printed = output.take().flatMap(([, lines]) => lines);
  expect(printed).toHaveLength(50_001);
  expect(printed.slice(0, 2)).toEqual([expect.stringContaining("left out"), expect.stringMatching(/ 10$/)]);
});
