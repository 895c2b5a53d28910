import { afterEach, expect, test } from "vitest";
import { historyInvariant } from "#lib/check";
import { maxLoopIterations, throwRunaway } from "#lib/exercise";
import { type FaultKind, faultKinds, parseReplay, run, scenario } from "#lib/nemesis";
import { Stream } from "#lib/random";
import { type AnyNode, type Violation, violationOf } from "#lib/sim";
import { commonAnomalies } from "../course/rules.ts";
import { AssertionFailure } from "./assert.ts";
import { setInstanceSource } from "./context/module-instances.ts";
import { defaultRuns, defaultSeed, setSettings } from "./context/settings.ts";
import { fuzz, runGeneratedScenario, runScenario } from "./fuzz.ts";

afterEach(() => setSettings({ seed: defaultSeed, runs: defaultRuns }));

class Echo {
  onMessage(): void {}
}
const submission = { Echo: Echo as new () => AnyNode };
setInstanceSource("00", {
  instantiate: () => submission,
  withMeteredInstance: async (use) => use(submission),
});

/** Creates a scenario with one client that issues up to eight requests, and an invariant on how many it issued. */
function createScenario(check: (issued: number) => Violation | undefined) {
  return scenario<typeof submission>({
    name: "00/requests",
    faultsMs: 0,
    healMs: 100,
    build({ shouldIssue }) {
      const issued = [0, 1, 2, 3, 4, 5, 6, 7].filter((index) => shouldIssue("c1", index));
      return {
        nodes: { n1: ({ Echo: Node }) => new Node() },
        applications: {
          c1: {
            onStart: (ctx) => issued.map((index) => ctx.send("n1", index)).length,
            onMessage: () => {},
          },
        },
        invariants: [{ anomaly: violationOf("all is well"), onEnd: () => check(issued.length) }],
        completed: () => issued.length,
      };
    },
  });
}

const undecided = { text: "The search was too large.", isUndecided: true };

test("retries an undecided run with fewer operations", () => {
  expect(
    runScenario(
      createScenario((count) => (count > 4 ? undecided : undefined)),
      submission,
    ).completed,
  ).toBe(4);
  expect(
    runScenario(
      createScenario((count) => (count > 2 ? undecided : undefined)),
      submission,
    ).completed,
  ).toBe(2);
});

test("fails, without citing an invariant, if no retry reaches a verdict", () => {
  expect(() =>
    runScenario(
      createScenario(() => undecided),
      submission,
    ),
  ).toThrow(
    expect.objectContaining({
      name: "AssertionFailure",
      anomaly: commonAnomalies.undecidedHistory,
      message: expect.stringMatching(/^The checker gave up/),
    }),
  );
});

test("includes the skipped operations in the replay string of a failing retry", () => {
  const failing = createScenario((count) => (count > 4 ? undecided : "The check failed."));
  const thrown = (() => {
    try {
      return runScenario(failing, submission);
    } catch (error) {
      return error;
    }
  })() as AssertionFailure;
  expect(thrown).toBeInstanceOf(AssertionFailure);
  expect(thrown.details.replay).toBe("00/requests:1:skip.c1.1+skip.c1.3+skip.c1.5+skip.c1.7");
  const { seed, injectedFaults = [] } = parseReplay(thrown.details.replay ?? "");
  expect(run(failing, submission, { seed, injectedFaults }).failure?.message).toBe("The check failed.");
});

test("reports nondeterminism if a failure doesn't reproduce", () => {
  let runs = 0;
  const failing = createScenario(() => (runs++ === 0 ? "The check failed." : undefined));
  expect(() => runScenario(failing, submission)).toThrow(/failed the first time, but not the second time/);
});

/** Creates a scenario whose runs never finish, and whose history is invalid under the given seed. */
function createStuckScenario(unsafeSeed: number) {
  const stuck = {
    ...commonAnomalies.tooFewOperations,
    rule: { id: "live", class: "progress", statement: "it ends" },
  } as const;
  const base = createScenario(() => undefined);
  return scenario<typeof submission>({
    ...base,
    build: (context) => ({
      ...base.build(context),
      invariants: [
        historyInvariant(violationOf("no write is lost"), () =>
          context.seed === unsafeSeed
            ? { ok: false, witness: { text: "Lost write.", operations: [] } }
            : { ok: "unknown", reason: "" },
        ),
      ],
      eventually: [{ anomaly: stuck, check: () => `run ${context.seed} is stuck` }],
    }),
  });
}

test("a safety violation is reported even if the run is stuck, and earlier runs failed for a lesser reason", async () => {
  await expect(fuzz(createStuckScenario(5), submission)).rejects.toThrow("Lost write.");
  await expect(fuzz(createStuckScenario(-1), submission)).rejects.toThrow("run 1 is stuck");
});

/** Creates a scenario in which a client sends a node `messageCount` messages. */
function createFaultyScenario(faults: readonly FaultKind[], messageCount: number) {
  return scenario<typeof submission>({
    name: "00/faults",
    faults,
    faultsMs: 1000,
    healMs: 100,
    build: () => ({
      nodes: { n1: ({ Echo: Node }) => new Node() },
      applications: {
        c1: {
          onStart(ctx) {
            for (let i = 0; i < messageCount; i++) ctx.send("n1", i);
          },
          onMessage: () => {},
        },
      },
      completed: () => 1,
    }),
  });
}

test.each([1, 4, 8])(
  "a series of %i runs injects every listed kind of fault, under any seed",
  async (runs) => {
    // The node never writes, so it gives a disk fault no chance.
    const expected = faultKinds.filter((kind) => kind !== "disk").sort();
    for (let seed = 0; seed < 10; seed++) {
      setSettings({ seed, runs: defaultRuns });
      const { runsByFault } = await fuzz(createFaultyScenario(faultKinds, 40), submission, { runs });
      expect([...runsByFault.keys()].sort()).toEqual(expected);
    }
  },
);

test("a long series runs consecutive seeds", async () => {
  const faulty = createFaultyScenario(faultKinds, 5);
  const { hashes } = await fuzz(faulty, submission);
  expect(hashes).toEqual(hashes.map((_, i) => run(faulty, submission, { seed: i + 1 }).hash));
});

test("a short series fails if its scenario can't inject a listed kind of fault", async () => {
  await expect(fuzz(createFaultyScenario(["loss", "skew"], 0), submission, { runs: 4 })).rejects.toThrow(
    "never injected in 200 runs: loss.",
  );
});

/** Creates a scenario whose node draws one random number, late in the wait, which decides whether it meets the deadline. */
function createGamble(isLate: (draw: number) => boolean) {
  return scenario<typeof submission>({
    name: "00/gamble",
    faultsMs: 0,
    healMs: 100,
    build() {
      let isDone = false;
      const node: AnyNode = {
        onStart: (ctx) => ctx.setTimer("draw", 90),
        onTimer(ctx) {
          isDone = !isLate(ctx.random.next());
        },
        onMessage() {},
      };
      return {
        nodes: { n1: () => node },
        eventually: [{ anomaly: commonAnomalies.tooFewOperations, check: () => isDone || "n1 was late." }],
        completed: () => Number(isDone),
      };
    },
  });
}

test("no way of running a scenario counts a deadline that was missed by bad luck", async () => {
  const unlucky = createGamble((draw) => draw === new Stream(1, "random", "n1", 1).next());
  expect(run(unlucky, submission, { seed: 1 }).failure).toBeDefined();
  expect(runScenario(unlucky, submission).completed).toBe(1);
  expect(runGeneratedScenario(unlucky, submission, { seed: 1 }).failure).toBeUndefined();
  expect((await fuzz(unlucky, submission)).completed).toBe(defaultRuns);
});

test("a design that is sometimes late fails, with the replay string of a late run", async () => {
  const slow = createGamble((draw) => draw < 0.05);
  const { details }: AssertionFailure = await fuzz(slow, submission).catch((error) => error);
  expect(run(slow, submission, parseReplay(details.replay ?? "")).failure?.message).toContain("n1 was late");
});

test("a miss that doesn't reproduce is nondeterminism, and not bad luck", () => {
  let runs = 0;
  expect(() =>
    runScenario(
      createGamble(() => runs++ === 0),
      submission,
    ),
  ).toThrow("but not the second time");
});

test("a loop that reaches the step limit is excused only once a long pause has ended", () => {
  const catchingUp = scenario<typeof submission>({
    name: "00/catching-up",
    faultsMs: 0,
    healMs: 100,
    build: () => ({
      nodes: {
        n1: () => ({
          onStart: (ctx) => ctx.setTimer("tick", 50),
          onTimer: () => throwRunaway("wheel.ts:1", maxLoopIterations),
          onMessage() {},
        }),
      },
      eventually: [{ anomaly: violationOf("it ends"), check: () => "It goes on." }],
      completed: () => 0,
    }),
  });
  expect(runScenario(catchingUp, submission, { longPauseEndMs: 50 }).failure?.ms).toBe(50);
  expect(() => runScenario(catchingUp, submission, { longPauseEndMs: 60 })).toThrow("wheel.ts:1");
});
