/* The evidence that a probe is near the bug. README.md explains each clue. */
import type { EffectSource, SourceLine } from "#lib/sim";
import type { Trace } from "#lib/trace";
import type { CodeMap, MappedFunction, MappedProbe } from "./code-map.ts";
import { listFrames } from "./repairs.ts";
import type { DiagnosisRequest } from "./request.ts";
import { CoverageSpectrum } from "./spectrum.ts";
import type { TrialRun } from "./trials.ts";

/** The weight of each clue. README.md says how they were fitted. */
export const clueWeights = {
  suspiciousRuns: 2.2,
  suspiciousTests: 2.4,
  inFailingRuns: 2.5,
  inPassingRuns: -2.0,
  inPrimaryRun: 1.6,
  ranLate: 1.3,
  actedLast: 0.6,
  recovers: 1.6,
  ignoresVariable: 2.1,
  inPartFile: 1.1,
  inPart: 0.7,
} as const;

/** The strength of each clue for one probe, from 0 to 1. */
export type ProbeClues = { readonly [name in keyof typeof clueWeights]: number };

/** All that was observed of a failing part. */
export interface PartObservations {
  readonly request: Pick<DiagnosisRequest, "part" | "files" | "tests">;
  readonly code: CodeMap;
  /** The run that the verdict shows, and its events if it was recorded. */
  readonly primary: TrialRun;
  readonly trace: Trace | undefined;
  /** The line at which that run threw an exception. */
  readonly thrownAt: SourceLine | undefined;
  /** The other runs. */
  readonly trials: readonly TrialRun[];
}

/** The number of failing runs in which the order of the probes is compared. */
const maxOrderedRuns = 20;

/** Computes the clues for the probes that any failing run hit. */
export class ClueFinder {
  readonly probes: readonly MappedProbe[];
  /** The coverage of single runs. */
  readonly runs = new CoverageSpectrum();
  /** The last message or write of the failing run. */
  readonly lastEffect: EffectSource | undefined;
  readonly #observations: PartObservations;
  /** The coverage of whole tests. */
  readonly #tests = new CoverageSpectrum();
  /** For each of some failing runs, the number of other probes that were hit after each probe's last hit. */
  readonly #ages: readonly ReadonlyMap<MappedProbe, number>[];
  readonly #hasRestart: boolean;

  constructor(observations: PartObservations) {
    const { code, primary, trials, trace } = observations;
    this.#observations = observations;
    const all = [primary, ...trials];
    for (const { coverage, hasFailed } of all) this.runs.add([coverage], hasFailed);
    for (const test of new Set(all.map((trial) => trial.test))) {
      const ofTest = all.filter((trial) => trial.test === test);
      const failing = ofTest.filter(({ hasFailed }) => hasFailed);
      const coverages = (failing.length > 0 ? failing : ofTest).map(({ coverage }) => coverage);
      this.#tests.add(coverages, failing.length > 0);
    }
    this.probes = code.probes.filter(({ id }) => this.runs.countFailing(id) > 0);
    this.#ages = trials
      .filter(({ hasFailed }) => hasFailed)
      .slice(0, maxOrderedRuns)
      .map(({ coverage: { lastHits } }) => {
        const getLastHit = ({ id }: MappedProbe) => lastHits[id] ?? 0;
        const latestFirst = this.probes.filter(getLastHit).sort((a, b) => getLastHit(b) - getLastHit(a));
        return new Map(latestFirst.map((probe, age) => [probe, age]));
      });
    const rows = [...(trace?.rows() ?? [])];
    this.#hasRestart = rows.some(({ kind }) => kind === "restart");
    this.lastEffect = rows.findLast(
      ({ kind, source }) => source && (kind === "send" || kind === "write"),
    )?.source;
  }

  /** Returns the clues of each probe in a function. */
  measure(owner: MappedFunction): Map<MappedProbe, ProbeClues> {
    const { request, code, primary } = this.#observations;
    const { runs } = this;
    const probes = this.probes.filter((probe) => probe.owner === owner);
    const findMax = (measure: (probe: MappedProbe) => number) => Math.max(0, ...probes.map(measure));
    const ofFunction = {
      suspiciousRuns: findMax(({ id }) => runs.score(id)),
      actedLast: Number(listFrames(this.lastEffect).some((frame) => code.findFunction(frame) === owner)),
      recovers: Number(this.#hasRestart && owner.references.includes("disk")),
      ignoresVariable: Number(owner.unusedVariables.length > 0),
      inPartFile: Number(request.files.includes(owner.file)),
      inPart: Number(code.listParts(owner).has(request.part)),
    };
    const measureProbe = (probe: MappedProbe): ProbeClues => {
      const lateness = this.#ages.map(
        (ages) => 1 / Math.sqrt(1 + (ages.get(probe) ?? Number.POSITIVE_INFINITY)),
      );
      return {
        ...ofFunction,
        suspiciousTests: this.#tests.score(probe.id),
        inFailingRuns: runs.countFailing(probe.id) / runs.failing,
        inPassingRuns: runs.countPassing(probe.id) / Math.max(1, runs.passing),
        inPrimaryRun: Number(primary.coverage.counts[probe.id] !== 0),
        ranLate: lateness.reduce((sum, value) => sum + value, 0) / Math.max(1, lateness.length),
      };
    };
    return new Map(probes.map((probe) => [probe, measureProbe(probe)]));
  }
}
