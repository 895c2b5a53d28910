import { Stream } from "#lib/random";

/** One decision that wasn't calm: its kind, the node or link, its number, and its value (1 if it can only be yes or no). */
export interface InjectedFault {
  readonly kind: string;
  readonly entity: string;
  readonly count: number;
  readonly value: number;
}

/** The kind for operations that a process leaves out. In a calm run, it does them all. */
const skip = "skip";

/** Whether a deviation is an operation that is left out, and not a fault. */
export function isSkip({ kind }: InjectedFault): boolean {
  return kind === skip;
}

/** Which share of the faults happens, and which mixture of them. Each number gives another mixture. */
export interface FaultSampling {
  readonly fraction: number;
  readonly sampleIndex: number;
}

/**
 * Makes every decision of a run. With a seed alone, it accepts what the caller proposes from the decision's own stream. With deviations,
 * only these happen, and everything else is calm.
 */
export class FaultDecisions {
  readonly seed: number;
  /** The decisions so far that weren't calm, in their order. Only kept if deviations were given, or if the run is recorded. */
  readonly injected: InjectedFault[] = [];
  /** The operations that each process began, by their numbers. */
  readonly issued = new Map<string, Set<number>>();
  readonly #given: Given | undefined;
  readonly #keeps: boolean;
  readonly #thinned: { readonly fraction: number; readonly stream: Stream } | undefined;
  #proposedCount = 0;
  readonly #streams = new Map<string, Stream>();
  readonly #skipped = new Set<string>();

  constructor(seed: number, given?: readonly InjectedFault[], keeps = false, thinned?: FaultSampling) {
    this.seed = seed;
    this.#keeps = keeps || given !== undefined || thinned !== undefined;
    this.#thinned = thinned && { ...thinned, stream: new Stream(seed, "thinned", thinned.sampleIndex) };
    this.#given = given && byName(given);
  }

  /** True if deviations were given, so that no proposals are needed. */
  get isReplay(): boolean {
    return this.#given !== undefined;
  }

  /** The decision's value: the given one or, if no deviations were given, the proposed one. */
  decide(kind: string, entity: string, count: number, calm: number, proposed: number): number {
    const value = this.#given
      ? (this.#given.get(kind)?.get(entity)?.get(count) ?? calm)
      : this.#spares(calm !== proposed)
        ? calm
        : proposed;
    if (value !== calm && this.#keeps) this.injected.push({ kind, entity, count, value });
    return value;
  }

  /** The faults of a kind that is never random: the nodes, the time, and the duration in ms. */
  listTimedFaults(kind: string): { readonly entity: string; readonly ms: number; readonly forMs: number }[] {
    return [...(this.#given?.get(kind) ?? [])].flatMap(([entity, times]) =>
      [...times.keys()].map((ms) => ({ entity, ms, forMs: this.decide(kind, entity, ms, 0, 0) })),
    );
  }

  /** Whether this fault is left out of the mixture. */
  #spares(isFault: boolean): boolean {
    if (!this.#thinned || !isFault) return false;
    return this.#thinned.stream.at(this.#proposedCount++) >= this.#thinned.fraction;
  }

  /** Whether a process does its index-th operation. Only given deviations and `oneIn` leave out operations, never chance. */
  shouldIssue(process: string, index: number, oneIn = 1): boolean {
    if (index % oneIn === 0 && this.#given?.get(skip)?.get(process)?.get(index) === undefined) {
      const asked = this.issued.get(process) ?? new Set<number>();
      this.issued.set(process, asked.add(index));
      return true;
    }
    const name = `${process} ${index}`;
    if (!this.#skipped.has(name)) this.injected.push({ kind: skip, entity: process, count: index, value: 1 });
    this.#skipped.add(name);
    return false;
  }

  /** The stream of one kind of decision about one entity. Ask it for `at(count)`. */
  stream(kind: string, entity: string): Stream {
    const name = `${kind} ${entity}`;
    let stream = this.#streams.get(name);
    if (!stream) {
      stream = new Stream(this.seed, "nemesis", kind, entity);
      this.#streams.set(name, stream);
    }
    return stream;
  }
}

/** Values by kind, entity and count. Most kinds are missing, which one look shows. */
type Given = ReadonlyMap<string, ReadonlyMap<string, ReadonlyMap<number, number>>>;

function byName(deviations: readonly InjectedFault[]): Given {
  const given = new Map<string, Map<string, Map<number, number>>>();
  for (const { kind, entity, count, value } of deviations) {
    const ofKind = given.get(kind) ?? new Map<string, Map<number, number>>();
    const ofEntity = ofKind.get(entity) ?? new Map<number, number>();
    given.set(kind, ofKind.set(entity, ofEntity.set(count, value)));
  }
  return given;
}
