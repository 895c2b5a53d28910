import type { ProbeKind } from "#engine/compiler/submission.ts";
import type { Suspect } from "#engine/runner/worker/journal.ts";
import { pluralize } from "#lib/text";
import { ClueFinder, clueWeights, type PartObservations, type ProbeClues } from "./clues.ts";
import type { MappedFunction, MappedProbe } from "./code-map.ts";

/** A function, and the estimated probability that it has the bug. */
export interface RankedFunction {
  readonly owner: MappedFunction;
  readonly probability: number;
  /** Its probes, likeliest first, each with its odds. */
  readonly probes: readonly {
    readonly probe: MappedProbe;
    readonly clues: ProbeClues;
    readonly odds: number;
  }[];
}

/** A smaller difference between failing and passing runs is too weak to single out a line, so only the function is named. */
const clearGap = 0.4;

type LineEvidence = [line: number, sentence: string];

/**
 * Ranks the functions that ran in a failing run. A probe's odds are the exponential of its weighted clues, and a
 * function has those of all its probes.
 */
export class SuspectRanking {
  /** The functions, likeliest first. */
  readonly functions: readonly RankedFunction[];
  readonly #observations: PartObservations;
  readonly #finder: ClueFinder;

  constructor(observations: PartObservations) {
    this.#observations = observations;
    this.#finder = new ClueFinder(observations);
    const weights = Object.entries(clueWeights) as [keyof ProbeClues, number][];
    const computeOdds = (clues: ProbeClues) =>
      Math.exp(weights.reduce((sum, [name, weight]) => sum + weight * clues[name], 0));
    const scored = [...new Set(this.#finder.probes.map(({ owner }) => owner))].map((owner) => {
      const probes = [...this.#finder.measure(owner)].map(([probe, clues]) => ({
        probe,
        clues,
        odds: computeOdds(clues),
      }));
      return {
        owner,
        probes: probes.sort((a, b) => b.odds - a.odds),
        odds: probes.reduce((sum, { odds }) => sum + odds, 0),
      };
    });
    const total = scored.reduce((sum, { odds }) => sum + odds, 0);
    this.functions = scored
      .sort((a, b) => b.odds - a.odds)
      .map(({ odds, ...rest }) => ({ ...rest, probability: odds / total }));
  }

  /**
   * Picks a line of a function, and words the most specific evidence against it. The result is undefined if all that can
   * be said would also be true of correct code, such as that the function ran.
   */
  describe(ranked: RankedFunction): Suspect | undefined {
    const { owner } = ranked;
    // Every failure passes through a dispatcher.
    if (owner.onlyForwards && this.functions.length > 1) return undefined;
    const unused = owner.unusedVariables.find((name) => !optionalParameters.includes(name));
    const remark = unused === undefined ? "" : ` The function never uses \`${unused}\`.`;
    const [line = owner.line, evidence = ""] =
      this.#describeEvidence(ranked) ?? this.#describeRole(ranked) ?? [];
    const reason = (evidence + remark).trim();
    if (!reason) return undefined;
    return { file: owner.file, line, function: owner.name, reason };
  }

  #describeEvidence(ranked: RankedFunction): LineEvidence | undefined {
    return this.#describeCoverage(ranked, clearGap) ?? this.#describeCoverage(ranked, 0.15);
  }

  /** Describes a probe whose share of the failing runs exceeds that of the passing ones by at least `minGap`. */
  #describeCoverage({ owner, probes }: RankedFunction, minGap: number): LineEvidence | undefined {
    const { runs } = this.#finder;
    const found = probes.find(
      ({ probe, clues }) =>
        probe.kind in events && runs.passing > 0 && clues.inFailingRuns - clues.inPassingRuns >= minGap,
    );
    if (!found) return undefined;
    const { id, kind, line } = found.probe;
    const failing = `${runs.countFailing(id)} of ${pluralize(runs.failing, "failing run")}`;
    const isClear = minGap >= clearGap;
    return [
      isClear ? line : owner.line,
      `${isClear ? events[kind] : "One case in this function came up"} in ${failing}, ` +
        `and in ${runs.countPassing(id)} of ${pluralize(runs.passing, "passing one")}.`,
    ];
  }

  #describeRole({ owner }: RankedFunction): LineEvidence | undefined {
    const { code, thrownAt } = this.#observations;
    if (thrownAt && code.findFunction(thrownAt) === owner)
      return [thrownAt.line, "This line threw the exception."];
    const called = this.functions.filter(
      (each) => !each.owner.onlyForwards && each.probes.some(({ clues }) => clues.inPrimaryRun),
    );
    // Elimination is a last resort.
    if (!called[0] || this.#describeEvidence(called[0])) return undefined;
    const others = called.filter((each) => each.owner !== owner).map((each) => `\`${each.owner.name}\``);
    if (others.length === called.length || others.length > 2) return undefined;
    const exceptions = others.length > 0 ? `, apart from ${others.join(" and ")}` : "";
    return [owner.line, `No other function of yours does any work in the failing run${exceptions}.`];
  }
}

/** The parameters that the stubs give to every handler, whether or not it needs them. */
const optionalParameters = ["ctx", "from", "raft", "message", "timer"];

/**
 * The words for hitting each kind of probe. A statement is never singled out: it runs as often as its neighbors do, and a
 * learner might delete it.
 */
const events: { readonly [kind in ProbeKind]?: string } = {
  entry: "It ran",
  block: "This block ran",
  true: "A condition here was true",
  false: "A condition here was false",
  tie: "This compared two equal values",
};
