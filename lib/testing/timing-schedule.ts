import type { ResolvedSpec } from "./resolve-spec.ts";
import type { TimerUsage } from "./timer-usage.ts";
import { canRush, canStretch, canTear, getReachMs, scaleStep } from "./timing.ts";
import type { TearCounter } from "./torn-writes.ts";

/** The runs that a search has made with one timing. */
export interface TimingGroup {
  readonly scale: number;
  readonly isRushed: boolean;
  readonly isTearing: boolean;
  runs: number;
  eventCount: number;
  /** The number of events in the longest run. */
  maxRunEvents: number;
  /** The number of operations that completed. */
  completed: number;
  /** The number of crashes that tore writes. */
  tearCount: number;
}

/** A node may count ticks or compare clock readings, which no timer reveals. So timeouts up to this length are always tried. */
export const assumedTimeoutMs = 60_000;
/** This reaches timeouts of two days. It also ends the climb if a node's delays grow with the length of the run. */
const maxScale = 390_625;
/** A scale isn't tried if its runs would have more events than this, since the simulator stops a run at a million. */
const maxRunEvents = 400_000;
/** A stretched group waits while it has had more events than this for each run of the whole search, times its weight. */
const eventsPerRun = 500;
/** However long its runs are, a stretched group gets this share of them. */
const minShare = 0.02;
/** The number of runs that show whether a tearing group tears enough. */
const trialRuns = 10;

/** Chooses the timing of each run of a search, from what the earlier runs have shown about the nodes. */
export class TimingSchedule {
  readonly groups: TimingGroup[] = [createGroup(1)];
  readonly #spec: ResolvedSpec;
  readonly #timers: TimerUsage;
  readonly #tears: TearCounter;

  constructor(spec: ResolvedSpec, timers: TimerUsage, tears: TearCounter) {
    this.#spec = spec;
    this.#timers = timers;
    this.#tears = tears;
    if (canRush(spec)) this.groups.unshift({ ...createGroup(1), isRushed: true });
  }

  /** The group with the longest faults. */
  get longest(): TimingGroup {
    return this.groups.at(-1) as TimingGroup;
  }

  /** Whether stretching any further would exceed our own limits on a run. */
  get isAtLimit(): boolean {
    const { scale, maxRunEvents: eventCount } = this.longest;
    return eventCount * scaleStep > maxRunEvents || scale * scaleStep > maxScale;
  }

  /** Returns the group of the next run, to which the caller must add that run. */
  next(): TimingGroup {
    if (this.#shouldClimb()) this.groups.push(createGroup(this.longest.scale * scaleStep));
    if (this.#shouldStartTearing())
      this.groups.unshift({ ...createGroup(1), isRushed: true, isTearing: true });
    if (this.#shouldStretchTearing())
      this.groups.unshift({ ...createGroup(this.#first.scale * scaleStep), isTearing: true });
    const runs = this.groups.reduce((sum, group) => sum + group.runs, 0);
    const candidates = this.groups
      .map((group) => ({ group, weight: this.#weigh(group) }))
      .filter(
        ({ group, weight }) =>
          group.scale === 1 ||
          group.runs <= runs * minShare ||
          group.eventCount <= runs * eventsPerRun * weight,
      )
      .map(({ group, weight }) => ({ group, turn: group.runs / weight }));
    // Of two groups whose turn it is, the later one goes first, so that the first run is an ordinary one.
    return candidates.reduce((best, each) => (each.turn <= best.turn ? each : best)).group;
  }

  #shouldClimb(): boolean {
    const { scale, runs } = this.longest;
    const isNeeded =
      this.#timers.isTimeUsed && getReachMs(scale) < Math.max(assumedTimeoutMs, this.#timers.maxDelayMs);
    return isNeeded && runs > 0 && !this.isAtLimit && canStretch(this.#spec, scale * scaleStep);
  }

  #shouldStartTearing(): boolean {
    return this.#tears.isPossible && canTear(this.#spec) && !this.groups.some(({ isTearing }) => isTearing);
  }

  /** Nodes that write only after a long timeout, as in an election, have almost nothing to tear in a short run. */
  #shouldStretchTearing(): boolean {
    const { isTearing, runs, tearCount, scale } = this.#first;
    return isTearing && runs >= trialRuns && tearCount < runs && scale < this.longest.scale;
  }

  /** The first group, which is the newest tearing group once there is one. */
  get #first(): TimingGroup {
    return this.groups[0] as TimingGroup;
  }

  /** Returns the newest tearing group during its trial, and then the one that tears most often, since longer runs may tear less. */
  #findBestTearing(): TimingGroup {
    if (this.#first.runs < trialRuns) return this.#first;
    const getRate = ({ tearCount, runs }: TimingGroup) => tearCount / runs;
    return this.groups.reduce((best, each) =>
      each.isTearing && getRate(each) > getRate(best) ? each : best,
    );
  }

  /** Most runs go to the unstretched faults, which find races, and to the scales that just outlast some timer. */
  #weigh(group: TimingGroup): number {
    const { scale, isRushed, isTearing } = group;
    if (isTearing) return group === this.#findBestTearing() ? 3 : 0.5;
    if (scale === 1) return isRushed ? 3 : 4;
    const fits = (ms: number) => ms > getReachMs(scale / scaleStep) && ms <= getReachMs(scale);
    return this.#timers.records.some(({ maxSetMs }) => fits(maxSetMs)) ? 4 : 1;
  }
}

function createGroup(scale: number): TimingGroup {
  const counts = { runs: 0, eventCount: 0, maxRunEvents: 0, completed: 0, tearCount: 0 };
  return { scale, isRushed: false, isTearing: false, ...counts };
}
