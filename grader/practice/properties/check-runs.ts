import { ActionTracker, PropertyMonitor, type SafetyProperty, toInvariants } from "#lib/check";
import { run, type Scenario, shrink } from "#lib/nemesis";
import type { Invariant } from "#lib/sim";
import { buildFailureTrace, Trace } from "#lib/trace";
import { reportProgress } from "../../runner/worker/progress.ts";
import type { PropertyResult } from "./result.ts";

/** The scenarios in which properties are checked. */
export interface ChosenRuns {
  /** The scenarios that the tests of the parts use. */
  readonly own: readonly string[];
  /** Whether to run all of the chapter's scenarios, because some part has none of its own. */
  readonly all: boolean;
}

type Scenarios = { readonly [name: string]: Scenario<unknown> };
type Place = readonly [scenario: Scenario<unknown>, seed: number];

/** How many seeds a campaign of the part gets. If the part has none, each campaign of the chapter gets one. */
const ownSeeds = 8;
/** Where something never comes, a run would go on for long and show nothing new. So it ends after so many events. */
const mostEvents = 2_500;
/** How many events the search for a shorter story may have: half a second, or so. */
const mostSearched = 60_000;

/** Holds claims about all that nodes do against one design. If a right design breaks a claim, the shortest run that shows it is told. */
export function judgeRuns(
  claims: readonly SafetyProperty[],
  work: unknown,
  scenarios: Scenarios,
  runs: ChosenRuns,
  areRight: boolean,
): Omit<PropertyResult, "design">[] {
  const fallen = new Map<SafetyProperty, { readonly place: Place; readonly text: string }>();
  for (const place of placesIn(scenarios, runs)) {
    const open = claims.filter((claim) => !fallen.has(claim));
    if (open.length === 0) break;
    reportProgress(`the claims were held against ${place[0].name}`);
    try {
      for (const [claim, text] of brokenIn(place, work, open)) fallen.set(claim, { place, text });
    } catch (error) {
      // What a wrong answer sends may be too much for the clients of a run. With a right design, the claims are at fault.
      if (areRight) throw error;
    }
  }
  return claims.map((claim) => {
    const fall = fallen.get(claim);
    const came = fall ? "falls" : "holds";
    const told = fall && areRight ? storyOf(claim, work, fall.place) : { story: [] };
    return { claim: claim.name, came, sentence: fall?.text ?? "", ...told };
  });
}

/** First the part's own scenarios, and then the others. A story goes the same way with each seed. */
function placesIn(scenarios: Scenarios, { own, all }: ChosenRuns): Place[] {
  const seedsOf = (name: string, isCampaign: boolean) => {
    if (own.includes(name)) return isCampaign ? ownSeeds : 1;
    return all && isCampaign ? 1 : 0;
  };
  return Object.entries(scenarios)
    .sort(([a], [b]) => Number(own.includes(b)) - Number(own.includes(a)))
    .flatMap(([name, scenario]) => {
      const length = seedsOf(name, scenario.faults !== undefined);
      return Array.from({ length }, (_, i): Place => [scenario, i + 1]);
    });
}

/** Makes one run, and says why claims fall in it. */
function brokenIn(
  [scenario, seed]: Place,
  work: unknown,
  claims: readonly SafetyProperty[],
): Map<SafetyProperty, string> {
  const broken = new Map<SafetyProperty, string>();
  const deeds = new ActionTracker();
  const judges = new Map(claims.map((claim) => [claim, new PropertyMonitor(claim)]));
  const watch: Invariant = {
    name: "the claims",
    onEvent(event, sim) {
      for (const deed of deeds.track(event, sim)) {
        for (const [claim, judge] of judges) {
          const text = judge.observe(deed, event.index);
          if (text === undefined) continue;
          judges.delete(claim);
          broken.set(claim, text);
        }
      }
      return judges.size === 0 ? "All have fallen." : undefined;
    },
  };
  const watched = watchedBy(scenario, () => watch);
  run(watched, work, { seed });
  return broken;
}

/** The shortest run that breaks the claim. */
function storyOf(
  claim: SafetyProperty,
  work: unknown,
  [scenario, seed]: Place,
): { sentence: string; story: string[] } {
  const watched = watchedBy(scenario, () => toInvariants([claim])[0] as Invariant);
  const first = run(watched, work, { seed, recorder: new Trace() });
  const { injectedFaults: deviations = [] } = shrink(watched, work, first, {
    maxEvents: mostSearched,
  }).result;
  const trace = new Trace();
  const { failure } = run(watched, work, { seed, injectedFaults: deviations, recorder: trace });
  const { earlier } = failure ?? {};
  const told = buildFailureTrace(trace, { faults: deviations, maxLines: 12, ...(earlier && { earlier }) });
  return {
    sentence: failure?.message ?? "",
    story: [...told.faults.map((text) => `${text}.`), ...told.lines],
  };
}

/**
 * The scenario with another watch. The chapter's own promises end no run any more. But they still look on, because clients may go by what they
 * know.
 */
function watchedBy(scenario: Scenario<unknown>, watching: () => Invariant): Scenario<unknown> {
  return {
    ...scenario,
    build(setting) {
      const cluster = scenario.build(setting);
      let events = 0;
      const onlookers = (cluster.invariants ?? []).map((invariant): Invariant => {
        const onEvent: Invariant["onEvent"] = (event, sim) => {
          invariant.onEvent?.(event, sim);
          return undefined;
        };
        return { name: invariant.name, onEvent };
      });
      const watch = watching();
      const counted: Invariant = {
        name: watch.name,
        onEvent(event, sim) {
          events = event.index;
          return watch.onEvent?.(event, sim);
        },
      };
      const isOver = () => Object.values(cluster.eventually ?? {}).every((holds) => holds() === true);
      return {
        ...cluster,
        invariants: [counted, ...onlookers],
        eventually: { "the run ends": () => events > mostEvents || isOver() || "It goes on." },
      };
    },
  };
}
